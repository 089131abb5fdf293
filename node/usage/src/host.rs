//! Reads the counters of the host from `/proc`. The formats are those of proc(5), and of `iostats.rst` and `psi.rst` in
//! the kernel's documentation.

use std::path::Path;

use crate::Counters;

/// `/proc/stat` counts in hundredths of a second on the supported architectures.
const TICK_NS: u64 = 10_000_000;
/// `/proc/diskstats` counts in these units, whatever the disk's sectors are.
const SECTOR_BYTES: u64 = 512;

/// The host's counters of CPU, memory, disk transfers and pressure. What the kernel does not offer stays 0.
pub fn host_counters() -> Counters {
    let text = |file: &str| std::fs::read_to_string(Path::new("/proc").join(file)).unwrap_or_default();
    // Partitions, RAID and encrypted disks would count the same bytes again.
    parse(text, |disk| Path::new("/sys/block").join(disk).join("device").exists())
}

/// Whether a network link is a device, and not a bridge, bond or tunnel on top of one.
pub fn is_hardware_link(name: &str) -> bool {
    Path::new("/sys/class/net").join(name).join("device").exists()
}

fn parse(text: impl Fn(&str) -> String, is_hardware: impl Fn(&str) -> bool) -> Counters {
    let (stat, memory, disks) = (text("stat"), text("meminfo"), text("diskstats"));
    let kibibytes =
        |key: &str| memory.lines().find(|line| line.starts_with(key)).map_or(0, |line| number(line, 1));
    let disks: Vec<&str> =
        disks.lines().filter(|line| line.split_whitespace().nth(2).is_some_and(&is_hardware)).collect();
    let moved =
        |column| disks.iter().map(|line| number(line, column)).sum::<u64>().saturating_mul(SECTOR_BYTES);
    let stalled = |file| text(file).split_once("total=").map_or(0, |(_, rest)| number(rest, 0));
    // User, nice, system, and both kinds of interrupts.
    let busy: u64 = [1, 2, 3, 6, 7].map(|column| number(&stat, column)).iter().sum();
    Counters {
        cpu_ns: busy.saturating_mul(TICK_NS),
        memory_bytes: kibibytes("MemTotal:").saturating_sub(kibibytes("MemAvailable:")) * 1024,
        read_bytes: moved(5),
        written_bytes: moved(9),
        stalled_us: ["pressure/cpu", "pressure/memory", "pressure/io"].map(stalled),
        ..Counters::default()
    }
}

fn number(line: &str, column: usize) -> u64 {
    line.split_whitespace().nth(column).and_then(|word| word.parse().ok()).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_kernels_tables_are_read() {
        let text = |file: &str| {
            match file {
                "stat" => "cpu  1 2 3 400 500 6 7 800 0 0\ncpu0 1 1\n",
                "meminfo" => "MemTotal:  10 kB\nMemFree: 1 kB\nMemAvailable:  7 kB\n",
                "diskstats" => " 8 0 sda 1 1 2 1 1 1 4 1\n 8 1 sda1 1 1 2 1 1 1 4 1\n",
                "pressure/io" => {
                    "some avg10=0.00 avg60=0.00 avg300=0.00 total=55\nfull avg10=0.00 total=44\n"
                }
                _ => "",
            }
            .to_owned()
        };
        let expected = Counters {
            cpu_ns: 190_000_000,
            memory_bytes: 3072,
            read_bytes: 1024,
            written_bytes: 2048,
            stalled_us: [0, 0, 55],
            ..Counters::default()
        };
        assert_eq!(parse(text, |disk| disk == "sda"), expected);
        assert!(host_counters().memory_bytes > 0);
    }
}
