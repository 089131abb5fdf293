//! The data that is backed up. Version 0 of a source is written anew, and each later one changes it.

use std::fs;
use std::io::Write;
use std::path::Path;
use std::process::Command;

use rand::rngs::SmallRng;
use rand::{Rng, RngCore, SeedableRng};

use crate::{MB, Result, succeed};

/// A stopped PostgreSQL at pgbench's scale 300. A change is 12,000 transactions: a minute at 200 a second.
pub(crate) fn postgres(source: &Path, version: u64) -> Result {
    const SCRIPT: &str = r#"
        PATH=$(ls -d /usr/lib/postgresql/*/bin | tail -n 1):$PATH
        [ -e PG_VERSION ] || initdb -D .
        pg_ctl -D . -l /dev/null -o "-k $PWD -c listen_addresses= -c fsync=off" start
        trap 'pg_ctl -D . stop' EXIT
        pgbench -h "$PWD" $0 postgres
    "#;
    fs::create_dir_all(source)?;
    succeed(Command::new("chown").arg("nobody").args(source.ancestors().take(2)))?;
    let work = if version == 0 { "-i -q -s 300" } else { "-t 12000" };
    succeed(
        Command::new("runuser").args(["-u", "nobody", "--", "sh", "-ec", SCRIPT, work]).current_dir(source),
    )?;
    Ok(())
}

/// 400 MB of noise like photos, 300 MB of tables, 260 MB of logs and 10,000 small files. A change replaces 3% of the
/// noise and of the small files, and writes 3 MB into each of three tables and three logs, which must be read whole.
pub(crate) fn mixed(source: &Path, version: u64) -> Result {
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
pub(crate) fn small_files(source: &Path, count: usize, per_directory: usize, version: u64) -> Result {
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
