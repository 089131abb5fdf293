//! Measures backups to a directory and restores from it, beside restic, in one run.
//!
//!     cargo run --profile dist -p skep-backup --example beside_restic [-- postgres|files|mixed|flat ...]
//!
//! It needs restic from `tests/prepare --all`, and 14 GB in the temporary directory; `postgres` also needs root and that server.
//! Each step is a process of its own, with the source in the page cache. Both programs use a repository with Skep's cheap key
//! file, so restic's usual half second of scrypt is not counted. restic has its default settings and its cache. A restore counts
//! until its files are on the disk, which restic itself does not wait for.

#![expect(clippy::disallowed_methods, reason = "never simulated")]
#![expect(clippy::print_stdout, reason = "it prints a table")]

mod sources;

use std::error::Error;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::time::Instant;
use std::{env, fs};

use nix::sys::resource::{UsageWho, getrusage};
use skep_backup::{DirectoryStorage, Progress, Repository, SnapshotMetadata, TargetKey};

use sources::{mixed, postgres, small_files};

type Result<T = ()> = std::result::Result<T, Box<dyn Error>>;

const ROUNDS: usize = 3;
const STEPS: [&str; 3] = ["first backup", "next backup", "restore"];
const PROGRAMS: [&str; 2] = ["skep", "restic"];
/// The daemon's settings (node/src/daemon/process.rs).
const ALLOCATOR: [(&str, &str); 2] = [("MALLOC_MMAP_THRESHOLD_", "65536"), ("MALLOC_ARENA_MAX", "2")];
const MB: usize = 1_000_000;

fn main() -> Result {
    let arguments: Vec<String> = env::args().skip(1).collect();
    match arguments.iter().map(String::as_str).collect::<Vec<_>>().as_slice() {
        ["--backup", directory] => backup(Path::new(directory)),
        ["--restore", directory] => restore(Path::new(directory)),
        ["--measure", program, step, directory] => measure(program, step, Path::new(directory)),
        [] => run(&["postgres", "files", "mixed", "flat"]),
        names => run(names),
    }
}

fn run(names: &[&str]) -> Result {
    println!("Median of {ROUNDS} rounds; for memory the highest.\n");
    println!(
        "| source | step | program | wall s | CPU s | peak MiB | repository MB |\n|---|---|---|---|---|---|---|"
    );
    for name in names {
        match *name {
            "mixed" => compare("1 GB mixed", &mixed)?,
            "postgres" => compare("PostgreSQL", &postgres)?,
            "files" => {
                compare("200,000 files", &|source, version| small_files(source, 200_000, 100, version))?
            }
            "flat" => compare("100,000 in one directory", &|source, version| {
                small_files(source, 100_000, 100_000, version)
            })?,
            _ => return Err(format!("there is no source {name}").into()),
        }
    }
    Ok(())
}

fn compare(name: &str, make: &dyn Fn(&Path, u64) -> Result) -> Result {
    let directory = tempfile::tempdir()?;
    let (top, key) = (directory.path(), TargetKey::generate());
    fs::write(top.join("key"), key.to_string())?;
    make(&top.join("source"), 0)?;
    let mut results: [[Vec<Vec<f64>>; 2]; 3] = Default::default();
    for round in 1..=ROUNDS {
        skep_files::remove(top.join("target"))?;
        fs::create_dir(top.join("target"))?;
        fs::write(top.join("target/skep-target.json"), "")?;
        for (step, results) in STEPS.into_iter().zip(&mut results) {
            if step == "next backup" {
                make(&top.join("source"), round as u64)?;
            }
            for (program, results) in PROGRAMS.iter().zip(results) {
                open(top, program)?;
                skep_files::remove(top.join("restored"))?;
                fs::create_dir(top.join("restored"))?;
                rustix::fs::sync();
                let output =
                    succeed(Command::new(env::current_exe()?).args(["--measure", program, step]).arg(top))?;
                results.push(output.split_whitespace().flat_map(str::parse).collect());
            }
        }
    }
    succeed(restic(top, "skep").args(["check", "--read-data"]))?;
    for (step, results) in STEPS.iter().zip(&results) {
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

/// Runs one step as this process's only child, and prints what it took.
fn measure(program: &str, step: &str, top: &Path) -> Result {
    let (start, mut skep) = (Instant::now(), Command::new(env::current_exe()?));
    skep.envs(ALLOCATOR);
    match (program, step) {
        ("restic", "restore") => succeed(
            restic(top, program).args(["restore", "--quiet", "latest", "--target"]).arg(top.join("restored")),
        )?,
        ("restic", _) => succeed(restic(top, program).args(["backup", "--quiet"]).arg(top.join("source")))?,
        (_, "restore") => succeed(skep.arg("--restore").arg(top))?,
        _ => succeed(skep.arg("--backup").arg(top))?,
    };
    skep_files::sync_file_system(top)?;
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

fn restore(top: &Path) -> Result {
    let repository = open(top, "skep")?;
    let newest = repository.snapshots()?.pop().ok_or("there is no backup")?;
    Ok(repository.restore(&newest.id, &top.join("restored"), &Progress::default())?)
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
