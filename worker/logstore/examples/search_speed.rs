//! Searches kept logs beside `zgrep`, and fails if that takes more than twice as long, or memory grows with the data.
//!
//!     cargo run --release -p skep-logstore --example search_speed [MEGABYTES]

#![expect(clippy::disallowed_methods, reason = "never simulated")]

use std::error::Error;
use std::fs;
use std::io::{Write, stdout};
use std::path::Path;
use std::process::Command;
use std::sync::Arc;
use std::time::Instant;

use skep_keeper::log::{Stream, write_line};
use skep_logstore::{ContainerLog, LogLimits, LogQuery, LogStore, Pattern, Progress, Search};
use skep_model::{ServiceId, TaskId};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

const SERVICE: ServiceId = ServiceId::new(1);
const SEGMENT_BYTES: usize = 16_000_000;
const WANTED: &str = "connection refused";
const GROWTH_KIB_MAX: u64 = 4096;

fn main() -> Result<()> {
    let megabytes: usize = std::env::args().nth(1).map_or(Ok(1000), |text| text.parse())?;
    let home = tempfile::tempdir()?;
    let limits = LogLimits { bytes: u64::MAX, ..LogLimits::default() };
    let store = Arc::new(LogStore::new(home.path().join("logs"), limits));
    let began = Instant::now();
    for task in 0..(megabytes * 1_000_000).div_ceil(SEGMENT_BYTES) {
        keep_task(&store, home.path(), task as u64)?;
    }
    let (written, kept) = (began.elapsed(), store.usage().1 / 1_000_000);
    writeln!(stdout(), "{megabytes} MB were written and compressed to {kept} MB in {written:.1?}")?;
    for ignores_case in [false, true] {
        compare(&store, ignores_case)?;
    }
    Ok(())
}

/// An access log with random fields. One line in 10,000 has the wanted text.
fn keep_task(store: &LogStore, home: &Path, task: u64) -> Result<()> {
    let (mut text, mut random) = (Vec::new(), task + 1);
    for line in 0_u64.. {
        random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        let (client, item, time) = (random >> 56, random >> 40 & 0xffff, random >> 30 & 0x3ff);
        let end = if line % 10_000 == 0 { WANTED } else { "200 OK" };
        let request =
            format!("10.0.3.{client} GET /shop/items/{item} id={:08x} {time} ms {end}", random >> 32);
        write_line(
            task * 1_000_000_000_000 + line * 1_234_567,
            Stream::Stdout,
            request.as_bytes(),
            false,
            &mut text,
        );
        if text.len() >= SEGMENT_BYTES {
            break;
        }
    }
    let (task, path) = (TaskId::new(task.into()), home.join("container.log"));
    let log =
        ContainerLog { service: SERVICE, service_name: "web".into(), task, slot: 1, path, has_ended: true };
    fs::write(&log.path, text)?;
    store.keep(&log)?;
    fs::remove_file(&log.path)?;
    Ok(store.tidy()?)
}

fn compare(store: &Arc<LogStore>, ignores_case: bool) -> Result<()> {
    // Resets the peak of resident memory; see proc(5).
    fs::write("/proc/self/clear_refs", "5")?;
    let (before, began) = (peak_kib()?, Instant::now());
    let query = LogQuery { pattern: Some(Pattern::new(WANTED, ignores_case)), ..LogQuery::all(SERVICE) };
    let (mut search, mut found) = (Search::new(Arc::clone(store), query, Box::new(|| Ok(Vec::new()))), 0);
    loop {
        let (lines, progress) = search.step()?;
        found += lines.len();
        if progress == Progress::Ended {
            break;
        }
    }
    let (own, growth) = (began.elapsed(), peak_kib()?.saturating_sub(before));

    let (began, flags) = (Instant::now(), if ignores_case { "-hFi" } else { "-hF" });
    let script = format!("LC_ALL=C zgrep {flags} '{WANTED}' */*.gz");
    let output = Command::new("sh").args(["-c", &script]).current_dir(store.root()).output()?;
    let (theirs, expected) = (began.elapsed(), String::from_utf8(output.stdout)?.lines().count());
    writeln!(
        stdout(),
        "{found} lines in {own:.2?} with {growth} KiB more memory; zgrep {flags}: {expected} in {theirs:.2?}"
    )?;
    if found != expected || own > theirs * 2 || growth > GROWTH_KIB_MAX {
        return Err("the search is wrong, too slow, or needs too much memory".into());
    }
    Ok(())
}

fn peak_kib() -> Result<u64> {
    let status = fs::read_to_string("/proc/self/status")?;
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")?.split_whitespace().next());
    Ok(peak.ok_or("the kernel does not tell the peak of memory")?.parse()?)
}
