//! Decides whether to stop a task might leave half an import, which its successor would take for a whole one.

use std::time::Duration;

use crate::volumes::age::FileAge;

/// How long a task that replaces all its data may go without a write.
const RELOAD_PAUSE: Duration = Duration::from_secs(120);

/// What a task does in a mount, ordered by the protection that it needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Import {
    No,
    /// It may be a replica that copies its primary again. It may also renew a few files at each start, so this lasts only while it
    /// goes on writing.
    Possible,
    /// It has found the mount empty and written to it. This is final: it may pause, or delete all and begin again.
    First,
}

/// Follows one mount of one task.
#[derive(Debug)]
pub(super) struct ImportWatch {
    had_data: bool,
    has_files: bool,
    last_write_ns: Option<u64>,
}

impl ImportWatch {
    /// `had_data` tells whether the mount had files when the task started.
    pub(super) fn new(had_data: bool) -> Self {
        Self { had_data, has_files: had_data, last_write_ns: None }
    }

    pub(super) fn observe(&mut self, age: FileAge, now_ns: u64) -> Import {
        match age {
            FileAge::AllNew { last_write_ns } => {
                self.has_files = true;
                self.last_write_ns = self.last_write_ns.max(Some(last_write_ns));
            }
            // To delete the last file is a write too.
            FileAge::NoFiles if self.has_files => {
                self.has_files = false;
                self.last_write_ns = Some(now_ns);
            }
            FileAge::NoFiles | FileAge::SomeOld | FileAge::Unknown => {}
        }
        let pause = self.last_write_ns.map(|written| Duration::from_nanos(now_ns.saturating_sub(written)));
        match pause {
            Some(_) if !self.had_data => Import::First,
            Some(pause) if pause < RELOAD_PAUSE => Import::Possible,
            _ if age == FileAge::Unknown => Import::Possible,
            _ => Import::No,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: u64 = 1_000_000_000;

    fn written(second: u64) -> FileAge {
        FileAge::AllNew { last_write_ns: second * SECOND }
    }

    fn check(had_data: bool, checks: &[(u64, FileAge, Import)]) {
        let mut watch = ImportWatch::new(had_data);
        for &(second, age, expected) in checks {
            assert_eq!(watch.observe(age, second * SECOND), expected, "at {second} s");
        }
    }

    #[test]
    fn a_first_import_stays_protected_when_it_pauses_or_begins_again() {
        let checks = [
            (0, FileAge::NoFiles, Import::No),
            (1, FileAge::Unknown, Import::Possible),
            (2, FileAge::NoFiles, Import::No),
            (3, written(3), Import::First),
            (999, written(3), Import::First),
            (1000, FileAge::NoFiles, Import::First),
            (9999, FileAge::NoFiles, Import::First),
        ];
        check(false, &checks);
    }

    #[test]
    fn a_task_that_replaces_its_data_is_protected_until_two_minutes_after_a_write_or_deletion() {
        let checks = [
            (0, FileAge::SomeOld, Import::No),
            (10, FileAge::NoFiles, Import::Possible),
            (139, written(20), Import::Possible),
            (140, written(20), Import::No),
            (200, FileAge::NoFiles, Import::Possible),
            (319, FileAge::NoFiles, Import::Possible),
            (320, FileAge::NoFiles, Import::No),
            (999, FileAge::Unknown, Import::Possible),
        ];
        check(true, &checks);
    }
}
