//! Tells by the times of a one-time service's runs whether somebody has edited its files since.
//!
//! On a node, such a service mounts the original, and may write there too. A file does not say who has changed it, so a change is
//! an edit only if no task can have made it.

use std::ops::RangeInclusive;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use skep_rest::Task;

use super::inputs::Input;

/// The runs of a service. Times are in nanoseconds, by the client's clock.
#[derive(Debug)]
pub(super) struct Runs(Vec<Run>);

#[derive(Debug)]
struct Run {
    time: RangeInclusive<i128>,
    state: RunState,
    /// Those of the project files that were sent with it.
    digests: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RunState {
    Running,
    Complete,
    Failed,
}

/// What has happened to a path since a run began.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Changes {
    pub(super) has_edit: bool,
    /// The changed files that a task may have written.
    pub(super) unclear: Vec<PathBuf>,
}

impl Runs {
    /// `clock_lead` is how far the client's clock is ahead of the swarm's.
    pub(super) fn of(tasks: &[Task], clock_lead: i128) -> Self {
        Self(tasks.iter().filter_map(|task| Run::of(task, clock_lead)).collect())
    }

    pub(super) fn is_running(&self) -> bool {
        self.0.iter().any(|run| run.state == RunState::Running)
    }

    /// Whether it has completed, and is not running.
    pub(super) fn is_done(&self) -> bool {
        !self.is_running() && self.0.iter().any(|run| run.state == RunState::Complete)
    }

    pub(super) fn changes_since_last(&self, input: &Input) -> Changes {
        let good = self.0.iter().filter(|run| run.state != RunState::Failed);
        self.changes(input, good.map(|run| *run.time.start()).max())
    }

    /// Whether the writable original of a project file has been edited since the version with this digest was sent.
    pub(super) fn has_edit_since_sent(&self, path: &Path, digest: &str) -> bool {
        let with_it = self.0.iter().filter(|run| run.digests.iter().any(|own| own == digest));
        let input = Input { path: path.to_owned(), is_writable: true, shared: Vec::new() };
        self.changes(&input, with_it.map(|run| *run.time.start()).min()).has_edit
    }

    fn changes(&self, input: &Input, since: Option<i128>) -> Changes {
        let mut changes = Changes::default();
        for (path, metadata) in input.entries() {
            let changed = i128::from(metadata.ctime()) * 1_000_000_000 + i128::from(metadata.ctime_nsec());
            if since.is_some_and(|since| changed <= since) {
                continue;
            }
            let may_be_own = input.is_writable && self.0.iter().any(|run| run.time.contains(&changed));
            if !may_be_own && !input.may_be_written_by_others(&path) {
                changes.has_edit = true;
            } else if metadata.is_file() {
                changes.unclear.push(path);
            }
        }
        changes
    }
}

impl Run {
    /// None if the task has not started, and so has neither read nor written anything.
    fn of(task: &Task, clock_lead: i128) -> Option<Self> {
        let time = |text: &str| Some(text.parse::<jiff::Timestamp>().ok()?.as_nanosecond() + clock_lead);
        let (state, end) = match task.status.known_state() {
            "starting" | "running" => (RunState::Running, i128::MAX),
            "complete" => (RunState::Complete, time(&task.status.timestamp)?),
            "failed" => (RunState::Failed, time(&task.status.timestamp)?),
            _ => return None,
        };
        let files = task.spec.container_spec.project_files.iter().flatten();
        Some(Self {
            time: time(&task.created_at)?..=end,
            state,
            digests: files.map(|file| file.digest.clone()).collect(),
        })
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    const MINUTE: i128 = 60_000_000_000;

    /// Judges a new file. The run's times are in minutes from now, by the swarm's clock.
    fn judge(name: &str, minutes: [i128; 2], mount: &str, clock_lead: i128) -> &'static str {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join(name);
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(&file, "1").unwrap();
        let now = jiff::Timestamp::now().as_nanosecond();
        let [start, end] =
            minutes.map(|count| jiff::Timestamp::from_nanosecond(now + count * MINUTE).unwrap().to_string());
        let mut task = Task { created_at: start, ..Task::default() };
        task.status.state = "complete".into();
        task.status.timestamp = end;
        let shared = match mount {
            "shared" => vec![directory.path().to_owned()],
            "partly shared" => vec![directory.path().join("uploads")],
            _ => Vec::new(),
        };
        let input = Input { path: directory.path().into(), is_writable: mount != "read-only", shared };
        match Runs::of(&[task], clock_lead).changes_since_last(&input) {
            Changes { has_edit: true, .. } => "edit",
            Changes { unclear, .. } if unclear == [file.clone()] => "unclear",
            _ => "none",
        }
    }

    #[test]
    fn a_change_is_an_edit_unless_a_task_may_have_made_it() {
        let (earlier, now, later) = ([-20, -10], [-10, 10], [10, 20]);
        for (name, run, mount, expected) in [
            ("rows.db", earlier, "own", "edit"),
            ("rows.db", later, "own", "none"),
            ("V2.sql", now, "own", "unclear"),
            ("V2.sql", now, "read-only", "edit"),
            ("rows.db", earlier, "shared", "unclear"),
            ("cache/view.php", earlier, "shared", "unclear"),
            ("migrations/V2.sql", earlier, "shared", "edit"),
            ("schema/V2.hcl", earlier, "partly shared", "edit"),
        ] {
            assert_eq!(judge(name, run, mount, 0), expected, "{name}, {run:?}, {mount}");
        }
    }

    #[test]
    fn a_client_whose_clock_is_behind_misses_no_edit() {
        assert_eq!(judge("V2.sql", [10, 20], "own", -30 * MINUTE), "edit");
    }
}
