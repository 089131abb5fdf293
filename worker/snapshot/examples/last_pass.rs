//! Measures the last passes of a move and of a point in time: two files of 1 GiB with 4,000 scattered changes of 8 KiB.
//! Then the same for many small files, of which one changes.
//!
//!     cargo run --profile dist -p skep-snapshot --example last_pass [DIRECTORY]
//!
//! Sender and receiver are threads with a Unix socket between them, on the same disk. It needs 7 GiB there.
#![expect(clippy::disallowed_methods, reason = "never simulated")]
#![expect(clippy::unwrap_used, clippy::print_stdout, reason = "it is a measurement that people run")]

use std::fs::{self, File};
use std::os::unix::fs::FileExt;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::time::Instant;

use rand::rngs::SmallRng;
use rand::{Rng, RngCore, SeedableRng};
use skep_snapshot::{Mirror, Offer, Progress, Replica, Roots, Stop, send};

const FILE_BYTES: u64 = 1 << 30;
const PAGE_BYTES: u64 = 8 << 10;

fn main() {
    let home =
        tempfile::tempdir_in(std::env::args().nth(1).map_or_else(std::env::temp_dir, PathBuf::from)).unwrap();
    let (data, replica) = (home.path().join("data"), home.path().join("replica"));
    fs::create_dir(&data).unwrap();
    let (mut random, mut bytes) = (SmallRng::seed_from_u64(1), vec![0; 1 << 20]);
    let files = ["0", "1"].map(|name| File::create(data.join(name)).unwrap());
    for (file, offset) in
        files.iter().flat_map(|file| (0..FILE_BYTES).step_by(1 << 20).map(move |at| (file, at)))
    {
        random.fill_bytes(&mut bytes);
        file.write_all_at(&bytes, offset).unwrap();
    }
    let mut change = || {
        for file in &files {
            for _ in 0..2000 {
                let page = &mut bytes[..PAGE_BYTES as usize];
                random.fill_bytes(page);
                file.write_all_at(page, random.random_range(0..FILE_BYTES / PAGE_BYTES) * PAGE_BYTES)
                    .unwrap();
            }
            // As a database does when it stops.
            file.sync_all().unwrap();
        }
    };
    let (sources, stop) = (Roots::from([("data".to_owned(), data)]), Stop::default());
    transfer("move, first pass", &sources, &replica, None);
    for _ in 0..5 {
        change();
        transfer("move, last pass", &sources, &replica, Some("last"));
    }
    let mut mirror = Mirror::open(&home.path().join("mirror")).unwrap();
    for _ in 0..5 {
        mirror.refresh(&sources, &stop).unwrap();
        change();
        let began = Instant::now();
        mirror
            .capture(&sources, &stop, || {
                println!("point in time, frozen: {} ms", began.elapsed().as_millis())
            })
            .unwrap();
    }
    small_files(home.path(), 10_000);
    small_files(home.path(), 100_000);
}

fn small_files(home: &Path, count: usize) {
    let home = home.join(count.to_string());
    for number in 0..count {
        let directory = home.join(format!("data/{}", number / 100));
        fs::create_dir_all(&directory)
            .and_then(|()| fs::write(directory.join(number.to_string()), "1"))
            .unwrap();
    }
    std::thread::sleep(std::time::Duration::from_secs(1));
    let (sources, stop) = (Roots::from([("data".to_owned(), home.join("data"))]), Stop::default());
    let (mut mirror, began) = (Mirror::open(&home.join("mirror")).unwrap(), Instant::now());
    mirror.refresh(&sources, &stop).unwrap();
    println!("{count} files, first mirror: {} ms", began.elapsed().as_millis());
    transfer(&format!("{count} files, first pass"), &sources, &home.join("replica"), None);
    fs::write(home.join("data/0/0"), "2").unwrap();
    transfer(&format!("{count} files, last pass"), &sources, &home.join("replica"), Some("last"));
    let began = Instant::now();
    mirror
        .capture(&sources, &stop, || println!("{count} files, frozen: {} ms", began.elapsed().as_millis()))
        .unwrap();
}

fn transfer(name: &str, sources: &Roots, replica: &Path, label: Option<&str>) {
    let ((ours, theirs), stop, began) = (UnixStream::pair().unwrap(), Stop::default(), Instant::now());
    std::thread::scope(|scope| {
        scope.spawn(|| Replica::receive(replica, &["data".into()], theirs, &stop, |_| Ok(())).unwrap());
        let sent = send(Offer { sources, label, note: b"" }, ours, &Progress::default(), &stop).unwrap();
        println!("{name}: {} ms, {} MiB sent", began.elapsed().as_millis(), sent.sent_bytes >> 20);
    });
}
