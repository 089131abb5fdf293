//! Archives: layers of images, uploads and build contexts, and the archives of `docker save`. Any bytes are unpacked or
//! refused. Nothing appears outside the directory, and what was unpacked gives the same archive again.
#![expect(clippy::disallowed_methods, reason = "never simulated")]
#![cfg_attr(feature = "libfuzzer", no_main)]

use std::fs::{self, File};
use std::io::Read;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use skep_archive::{UnpackOptions, find, pack};
use skep_fuzz::fuzz_target;
use skep_image::{ImageStore, fuzzing};

const BLOCK: usize = 512;
/// Where the checksum is in a header.
const SUM: std::ops::Range<usize> = 148..156;
/// Most bytes that are decompressed.
const PLAIN_BYTES: u64 = 64 << 20;

/// An empty directory of this process, and an image store beside it.
static PLACE: LazyLock<(PathBuf, ImageStore)> = LazyLock::new(|| {
    let target = std::env::var_os("CARGO_TARGET_DIR")
        .unwrap_or_else(|| concat!(env!("CARGO_MANIFEST_DIR"), "/../../target/fuzz").into());
    let place = Path::new(&target).join("unpacked");
    let _ = fs::remove_dir_all(&place);
    fs::create_dir_all(place.join("files")).expect("target/fuzz can be written");
    let store = ImageStore::open(&place.join("images")).expect("target/fuzz can be written");
    (place.join("files"), store)
});

fuzz_target!(|bytes: &[u8]| {
    let bytes = with_sums(bytes);
    let mut plain = Vec::new();
    let is_whole = skep_compression::open(&bytes[..])
        .and_then(|stream| stream.take(PLAIN_BYTES).read_to_end(&mut plain))
        .is_ok_and(|length| (length as u64) < PLAIN_BYTES);
    if !is_whole {
        return;
    }
    let (place, store) = &*PLACE;
    if let Ok(Some(restored)) = fuzzing::layer(store, &bytes[..]) {
        assert!(restored == plain, "another archive than the unpacked one");
    }
    let _ = fuzzing::images(store, &bytes[..]);
    copy(place, &bytes);
});

/// Unpacks an archive into a directory, and copies that with another archive.
fn copy(place: &Path, bytes: &[u8]) {
    let (first, second) = (place.join("first"), place.join("second"));
    for dir in [first.join("in"), second.clone()] {
        fs::create_dir_all(dir).expect("the directory was empty");
    }
    let root = File::open(&first).expect("it was made");
    let into = UnpackOptions { below: vec!["in".into()], keeps_kinds: true, ..UnpackOptions::default() };
    let unpacked = skep_image::unpack_archive(&root, bytes, into).is_ok();
    if let Some(archive) = unpacked.then(|| packed(&root)).flatten() {
        let root = File::open(&second).expect("it was made");
        skep_image::unpack_archive(&root, &archive[..], UnpackOptions::default())
            .expect("it was packed here");
        assert!(packed(&root).as_ref() == Some(&archive), "the copy differs");
    }
    assert_eq!(fs::read_dir(place).expect("it was made").count(), 2, "a file outside the directory");
    for dir in [first, second] {
        fs::remove_dir_all(dir).expect("all of it can be removed");
    }
}

/// None if the directories are too deep.
fn packed(root: &File) -> Option<Vec<u8>> {
    let mut archive = Vec::new();
    let found = find(root, "in".as_ref()).expect("it was made");
    pack(found, "in".as_ref(), &mut archive).is_ok().then_some(archive)
}

/// The same blocks with right checksums wherever one may be a header: a changed one would always be refused otherwise.
fn with_sums(bytes: &[u8]) -> Vec<u8> {
    let mut bytes = bytes.to_vec();
    for block in bytes.chunks_exact_mut(BLOCK).filter(|block| block[SUM.end - 1] == b' ') {
        block[SUM].fill(b' ');
        let sum: u32 = block.iter().map(|byte| u32::from(*byte)).sum();
        block[SUM].copy_from_slice(format!("{sum:06o}\0 ").as_bytes());
    }
    bytes
}
