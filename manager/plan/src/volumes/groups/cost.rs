//! Keeps the freezes of copies in proportion, and warns before snapshots reach a limit.

use std::time::Duration;

use skep_model::units::decimal_size;
use skep_model::{Check, Finding, SnapshotCost, limits};

use super::group_plan::GroupPlan;
use super::health::rounded;

/// The share of its time for which copies may freeze a task.
const FROZEN_PERCENT_MAX: u32 = 2;

impl GroupPlan<'_> {
    fn frozen_for(&self) -> Duration {
        Duration::from_millis(self.group.cost.frozen_ms).min(limits::FREEZE_MAX)
    }

    /// With less time between copies, the tasks would be frozen too much.
    fn affordable_period(&self) -> Duration {
        self.frozen_for() * 100 / FROZEN_PERCENT_MAX
    }

    /// The time between two copies.
    pub(super) fn copy_period(&self) -> Duration {
        let wanted = self.members.policy().copy_period();
        if self.members.insists_on_period() { wanted } else { wanted.max(self.affordable_period()) }
    }

    /// The time after which a failed copy is tried again. That freezes the tasks too.
    pub(super) fn retry_period(&self) -> Duration {
        limits::COPY_PERIOD_DEFAULT.max(self.affordable_period())
    }

    pub(super) fn period_problem(&self, name: &str) -> Option<Finding> {
        let policy = self.members.policy();
        if policy.copies == 0 || self.affordable_period() <= policy.copy_period() {
            return None;
        }
        let period = rounded(self.copy_period());
        let frozen = self.frozen_for();
        let (title, choice) = if self.members.insists_on_period() {
            (
                format!(
                    "copies of volume {name} freeze its tasks for more than {FROZEN_PERCENT_MAX} % of the time"
                ),
                "set a longer 'every'",
            )
        } else {
            (format!("volume {name} is copied less often than once a minute"), "set 'every' to insist")
        };
        let finding = Finding::warning(Check::Services, title)
            .cause(format!(
                "the last snapshot froze its tasks for {frozen:.1?}, and a copy is made every {period}"
            ))
            .fix(format!("{choice}, or put the node's data directory on XFS"));
        Some(finding.advice())
    }

    pub(super) fn freeze_problem(&self, name: &str) -> Option<Finding> {
        let frozen = self.frozen_for();
        let limit = self.members.policy().freeze_limit.unwrap_or(limits::FREEZE_DEFAULT);
        if !self.gets_snapshots(name) || frozen <= limit / 2 {
            return None;
        }
        let finding = Finding::warning(
            Check::Services,
            format!("snapshots of volume {name} need more than half of freeze_limit"),
        )
        .cause(format!("the last one froze its tasks for {frozen:.1?}, and they fail at {limit:?}"))
        .fix(format!("raise freeze_limit, {}", self.other_remedies()));
        Some(finding)
    }

    /// Each byte of growth is needed twice, so this warns when the volumes can grow by less than a quarter.
    pub(super) fn room_problem(&self, name: &str) -> Option<Finding> {
        let SnapshotCost { used_bytes, free_bytes, .. } = self.group.cost;
        if !self.gets_snapshots(name) || free_bytes >= used_bytes / 2 {
            return None;
        }
        let used = decimal_size(used_bytes);
        let free = decimal_size(free_bytes);
        let host = &self.group.hostname;
        let finding = Finding::warning(
            Check::Services,
            format!("{host} is running out of room for snapshots of volume {name}"),
        )
        .cause(format!(
            "the last one took {used} and left {free}, and whatever the volume gains is needed twice"
        ))
        .fix(format!("enlarge the disk, {}", self.other_remedies()));
        Some(finding)
    }

    /// Copies need snapshots even if the backups are dumps.
    fn other_remedies(&self) -> &'static str {
        if self.members.policy().copies > 0 {
            "or put the node's data directory on XFS"
        } else {
            "put the node's data directory on XFS, or back up with a command: see \"Large databases\" in docs/database.md"
        }
    }

    fn gets_snapshots(&self, name: &str) -> bool {
        self.members.policy().copies > 0
            || self.members.backup(name).is_some_and(|backup| backup.command.is_empty())
    }
}
