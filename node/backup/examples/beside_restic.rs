//! Measures backups to a directory beside restic, in one run.
//!
//!     cargo run --profile dist -p skep-backup --example beside_restic [-- mixed|files|flat ...]
//!
//! It needs restic from `tests/prepare --all`, and 4 GB in the temporary directory. Each backup is a process of its own, with
//! the source in the page cache. Both programs use a repository with Skep's cheap key file, so restic's usual half
//! second of scrypt is not counted. restic has its default settings and its cache.

#![expect(clippy::print_stdout, reason = "it prints a table")]

use std::error::Error;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::time::Instant;
use std::{env, fs};

use nix::sys::resource::{UsageWho, getrusage};
use rand::rngs::SmallRng;
use rand::{Rng, RngCore, SeedableRng};
use skep_backup::{DirectoryStorage, Progress, Repository, SnapshotMetadata, TargetKey};

type Result<T = ()> = std::result::Result<T, Box<dyn Error>>;

const ROUNDS: usize = 3;
const PROGRAMS: [&str; 2] = ["skep", "restic"];
/// The daemon's settings (node/src/daemon/process.rs).
const ALLOCATOR: [(&str, &str); 2] = [("MALLOC_MMAP_THRESHOLD_", "65536"), ("MALLOC_ARENA_MAX", "2")];
const MB: usize = 1_000_000;

fn main() -> Result {
    let arguments: Vec<String> = env::args().skip(1).collect();
    match arguments.iter().map(String::as_str).collect::<Vec<_>>().as_slice() {
        ["--backup", directory] => backup(Path::new(directory)),
        ["--measure", program, directory] => measure(program, Path::new(directory)),
        [] => run(&["mixed", "files", "flat"]),
        names => run(names),
    }
}

fn run(names: &[&str]) -> Result {
    println!("Median of {ROUNDS} rounds; for memory the highest.\n");
    println!(
        "| source | backup | program | wall s | CPU s | peak MiB | repository MB |\n|---|---|---|---|---|---|---|"
    );
    for name in names {
        match *name {
            "mixed" => compare("1 GB mixed", &mixed)?,
            "files" => {
                compare("10,000 files", &|source, version| small_files(source, 10_000, 100, version))?;
                compare("100,000 files", &|source, version| small_files(source, 100_000, 100, version))?;
            }
            "flat" => compare("100,000 in one directory", &|source, version| {
                small_files(source, 100_000, 100_000, version)
            })?,
            _ => return Err(format!("there is no source {name}").into()),
        }
    }
    Ok(())
}

/// `make` writes version 0 of a source; for each later version it changes a few percent.
fn compare(name: &str, make: &dyn Fn(&Path, u64) -> Result) -> Result {
    let directory = tempfile::tempdir()?;
    let (top, key) = (directory.path(), TargetKey::generate());
    fs::write(top.join("key"), key.to_string())?;
    make(&top.join("source"), 0)?;
    let mut results: [[Vec<Vec<f64>>; 2]; 2] = Default::default();
    for round in 1..=ROUNDS {
        skep_files::remove(top.join("target"))?;
        fs::create_dir(top.join("target"))?;
        fs::write(top.join("target/skep-target.json"), "")?;
        for (step, results) in results.iter_mut().enumerate() {
            if step == 1 {
                make(&top.join("source"), round as u64)?;
            }
            for (program, results) in PROGRAMS.iter().zip(results) {
                open(top, program)?;
                rustix::fs::sync();
                let output =
                    succeed(Command::new(env::current_exe()?).args(["--measure", program]).arg(top))?;
                results.push(output.split_whitespace().flat_map(str::parse).collect());
            }
        }
    }
    succeed(restic(top, "skep").args(["check", "--read-data"]))?;
    for (step, results) in ["first", "second"].iter().zip(&results) {
        for (program, rounds) in PROGRAMS.iter().zip(results) {
            let ranked = |column: usize, rank: usize| {
                let mut values: Vec<f64> = rounds.iter().map(|round| round[column]).collect();
                values.sort_by(f64::total_cmp);
                values[rank]
            };
            let ([wall, cpu, size], peak) =
                ([0, 1, 3].map(|column| ranked(column, ROUNDS / 2)), ranked(2, ROUNDS - 1));
            println!("| {name} | {step} | {program} | {wall:.2} | {cpu:.2} | {peak:.0} | {size:.0} |");
        }
    }
    Ok(())
}

/// Runs one backup as this process's only child, and prints what it took.
fn measure(program: &str, top: &Path) -> Result {
    let start = Instant::now();
    match program {
        "restic" => succeed(restic(top, program).args(["backup", "--quiet"]).arg(top.join("source")))?,
        _ => succeed(Command::new(env::current_exe()?).envs(ALLOCATOR).arg("--backup").arg(top))?,
    };
    let (wall, usage) = (start.elapsed().as_secs_f64(), getrusage(UsageWho::RUSAGE_CHILDREN)?);
    let cpu = usage.user_time() + usage.system_time();
    let cpu = cpu.tv_sec() as f64 + cpu.tv_usec() as f64 / 1e6;
    let size = skep_files::size_bytes(&top.join("target").join(program)) / MB as u64;
    println!("{wall} {cpu} {} {size}", usage.max_rss() / 1024);
    Ok(())
}

fn open(top: &Path, path: &str) -> Result<Repository> {
    let key: TargetKey = fs::read_to_string(top.join("key"))?.parse()?;
    Ok(Repository::open_or_create(
        Arc::new(DirectoryStorage::new(top.join("target"), path)),
        &key.repository(path),
    )?)
}

fn backup(top: &Path) -> Result {
    let about = SnapshotMetadata {
        time: jiff::Timestamp::now(),
        hostname: "bench".into(),
        name: "source".into(),
        tags: vec![],
    };
    open(top, "skep")?.backup(&top.join("source"), &about, &Progress::default())?;
    Ok(())
}

fn restic(top: &Path, path: &str) -> Command {
    let mut command =
        Command::new(PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../target/backup-tools/bin/restic"));
    command
        .env_clear()
        .env("RESTIC_PASSWORD_FILE", top.join("key"))
        .env("RESTIC_CACHE_DIR", top.join("target/cache"));
    command.arg("-r").arg(top.join("target").join(path));
    command
}

fn succeed(command: &mut Command) -> Result<String> {
    let output = command.output()?;
    if !output.status.success() {
        return Err(format!("{command:?}: {}", String::from_utf8_lossy(&output.stderr)).into());
    }
    Ok(String::from_utf8(output.stdout)?)
}

/// 400 MB of noise like photos, 300 MB of tables, 260 MB of logs and 10,000 small files. A change replaces 3% of the
/// noise and of the small files, and writes 3 MB into each of three tables and three logs, which must be read whole.
fn mixed(source: &Path, version: u64) -> Result {
    let rng = &mut SmallRng::seed_from_u64(version);
    small_files(&source.join("small"), 10_000, 100, version)?;
    for number in 0..if version == 0 { 100 } else { 3 } {
        let mut bytes = vec![0; 4 * MB];
        rng.fill_bytes(&mut bytes);
        fs::write(source.join(format!("photo{number}")), bytes)?;
    }
    for number in 0..if version == 0 { 10 } else { 3 } {
        let sizes = if version == 0 { [30 * MB, 26 * MB] } else { [3 * MB; 2] };
        for (name, bytes) in [("table", table(rng, sizes[0])), ("log", text(rng, sizes[1]))] {
            let path = source.join(format!("{name}{number}"));
            fs::OpenOptions::new().write(true).create(true).truncate(false).open(path)?.write_all(&bytes)?;
        }
    }
    Ok(())
}

/// Of up to 8 kB. A change rewrites 3% of them.
fn small_files(source: &Path, count: usize, per_directory: usize, version: u64) -> Result {
    let rng = &mut SmallRng::seed_from_u64(version);
    for number in (0..count).step_by(if version == 0 { 1 } else { 33 }) {
        let (directory, length) =
            (source.join((number / per_directory).to_string()), rng.random_range(100..8000));
        fs::create_dir_all(&directory)?;
        fs::write(directory.join(format!("file{number}")), text(rng, length))?;
    }
    Ok(())
}

/// Rows with a counter, a few numbers, a random key and padding.
fn table(rng: &mut SmallRng, length: usize) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(length + 128);
    for row in 0..length as u64 / 128 {
        bytes.extend(
            [row, 700, row / 61, rng.random_range(0..10_000), rng.random()]
                .map(u64::to_le_bytes)
                .as_flattened(),
        );
        bytes.extend([b' '; 88]);
    }
    bytes
}

fn text(rng: &mut SmallRng, length: usize) -> Vec<u8> {
    const WORDS: [&str; 8] =
        ["orders", "customers", "search", "static/images", "api/v2/items", "login", "cart", "health"];
    let mut text = String::with_capacity(length + 200);
    while text.len() < length {
        let [a, b, c, d] = rng.random::<[u8; 4]>();
        let (one, other, time) =
            (WORDS[usize::from(c) % 8], WORDS[usize::from(d) % 8], 1_800_000_000 + text.len() / 900);
        text += &format!(
            "{time} 10.0.{a}.{b} GET /{one}/{} from /{other} status=200 bytes={c}{d}\n",
            rng.random::<u16>()
        );
    }
    text.into_bytes()
}
