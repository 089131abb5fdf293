//! A fingerprint notices every change to trees, and nothing else.

use std::time::Duration;

use rand::SeedableRng;
use rand::rngs::SmallRng;
use skep_snapshot::{Fingerprint, Stop};

use crate::disk::Disk;
use crate::mutations::mutate;
use crate::world::{World, describe};

#[test]
fn reading_keeps_a_fingerprint_and_any_change_breaks_it() {
    let disk = Disk::new("ext4", 600);
    let (world, stop, mut random) =
        (World::within(&disk.path()), Stop::default(), SmallRng::seed_from_u64(1));
    mutate(&world.sources, &mut random, 30);
    let mut changes = 0;
    while changes < 40 {
        // The last change may be in the present tick of the kernel's clock.
        std::thread::sleep(Duration::from_millis(20));
        let Some(fingerprint) = Fingerprint::take(&world.sources, &stop).unwrap() else { continue };
        let before = describe(&world.sources);
        assert!(fingerprint.matches(&world.sources, &stop).unwrap());
        mutate(&world.sources, &mut random, 1);
        if describe(&world.sources) != before {
            changes += 1;
            assert!(!fingerprint.matches(&world.sources, &stop).unwrap(), "change {changes}");
        }
    }
}
