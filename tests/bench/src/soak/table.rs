//! Prints and writes the samples.

#![expect(clippy::print_stdout, reason = "it prints its results")]

use std::collections::BTreeMap;
use std::io::{self, Write};

use super::gauges::{STARTED, Sample};
use super::verdict::{keys, quartile};

/// The times that are shown, in sixths of the run: 10, 30 and 60 minutes of an hour.
const SIXTHS: [u32; 3] = [1, 3, 6];
/// Each figure is the median of so many samples up to its time, to leave out work in progress.
const WINDOW: usize = 5;

/// Prints a line for each gauge, and in it a column for each host.
pub(super) fn print(samples: &[Sample]) {
    let Some(end) = samples.last().map(|last| last.at) else { return };
    let times = SIXTHS.map(|sixths| end * sixths / 6);
    let windows = times.map(|time| {
        let count = samples.partition_point(|sample| sample.at <= time).max(1);
        &samples[count.saturating_sub(WINDOW)..count]
    });
    let mut lines = BTreeMap::<String, String>::new();
    for key in keys(samples).into_iter().filter(|key| key.gauge != STARTED) {
        let values =
            windows.map(|window| quartile(&Vec::from_iter(window.iter().map(|sample| sample.get(key))), 2));
        let cells = values.map(|value| format!("{value:>7.0}")).concat();
        let line = lines.entry(format!("{} {}", key.subject, key.gauge)).or_default();
        *line = format!("{line:<0$} |{cells}", usize::from(key.host) * (cells.len() + 2));
    }
    let minutes = times.map(|time| format!("{:>3.0} min", time.as_secs_f64() / 60.0)).concat();
    println!("{:<32} | {:<20} | {:<20} | host2, worker", "", "host0, manager", "host1, manager");
    println!("{:<32} |{minutes} |{minutes} |{minutes}", "");
    lines.iter().for_each(|(name, line)| println!("{name:<32}{line}"));
}

/// Writes a line for each gauge, with tabs between its fields.
pub(super) fn write(out: &mut impl Write, sample: &Sample) -> io::Result<()> {
    let seconds = sample.at.as_secs();
    let lines = sample.values.iter().map(|(key, value)| {
        format!("{seconds}\thost{}\t{}\t{}\t{value}\n", key.host, key.subject, key.gauge)
    });
    out.write_all(lines.collect::<String>().as_bytes())
}
