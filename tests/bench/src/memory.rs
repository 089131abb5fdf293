//! Measures the memory of processes.

use std::{fs, io};

use anyhow::{Context, Result};
use nix::errno::Errno;

/// The sum of the processes' proportional set sizes in KiB (`Pss` in smaps_rollup, see proc(5)). A page
/// shared by n processes counts as 1/n for each. Processes that have ended count as zero.
pub(crate) fn proportional_kib(processes: &[u32]) -> Result<f64> {
    sum_kib(processes, "Pss:")
}

/// The part of that which is not backed by a file, so that the kernel cannot drop it.
pub(crate) fn anonymous_kib(processes: &[u32]) -> Result<f64> {
    sum_kib(processes, "Pss_Anon:")
}

fn sum_kib(processes: &[u32], field: &str) -> Result<f64> {
    let mut sum = 0.0;
    for process in processes {
        let path = format!("/proc/{process}/smaps_rollup");
        let text = match fs::read_to_string(&path) {
            Ok(text) => text,
            Err(error) if is_gone(&error) => continue,
            Err(error) => return Err(error).with_context(|| format!("cannot read {path}")),
        };
        sum += value(&text, field).with_context(|| format!("{path} has no {field}"))?;
    }
    Ok(sum)
}

/// Whether an error means that the process has ended.
fn is_gone(error: &io::Error) -> bool {
    matches!(Errno::from_raw(error.raw_os_error().unwrap_or_default()), Errno::ENOENT | Errno::ESRCH)
}

fn value(rollup: &str, field: &str) -> Option<f64> {
    rollup.lines().find_map(|line| line.strip_prefix(field)?.split_whitespace().next()?.parse().ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_line_is_found() {
        assert_eq!(
            value(
                "00400000-7ffd000 ---p 0 00:00 0 [rollup]\nRss:   10 kB\nPss:    7 kB\nPss_Dirty: 1 kB\n",
                "Pss:"
            ),
            Some(7.0)
        );
        assert_eq!(value("Rss: 1 kB", "Pss:"), None);
        assert!(proportional_kib(&[std::process::id()]).unwrap() > 100.0);
    }
}
