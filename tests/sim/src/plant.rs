//! Known bugs that can be added on purpose.

use clap::ValueEnum;

/// A bug to add, to check that the simulator finds it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Plant {
    /// The disk reports that the log is synced before it is.
    AckBeforeSync,
    /// The disk reports that the vote is synced before it is.
    VoteNotSynced,
    /// Reads of shared objects do not wait for earlier acknowledged writes.
    StaleRead,
    /// A manager that believes it is the leader answers reads without asking a majority.
    LeaderRead,
    /// A manager accepts reports from an old session of a node.
    OldSession,
    /// The new task of a database starts before the old one has stopped.
    TwoWriters,
    /// The swarm does not know that a database's volume is on one node.
    UnboundVolume,
    /// With `start-first`, the old task stops as soon as the new one runs.
    NoProof,
    /// A move leaves out what was written while the volume was being copied.
    NoLastPass,
    /// A node lets a task run on after its lease has expired.
    NoLease,
    /// A daemon does not announce its restart.
    SilentRestart,
    /// The swarm does not know that a site needs its database.
    NoDependency,
    /// Alerts reach nobody.
    NoAlerts,
    /// A copy is replaced by whatever its volume holds.
    OverwrittenCopy,
    /// A dry run overlooks further replicas on a volume.
    BlindDryRun,
    /// A change is written although it is refused.
    RefusedButWritten,
    /// A consent covers every harm to every service.
    AnyConsent,
    /// A renamed database starts beside its former self.
    SecondWriter,
    /// The replicas of a project get a volume on each node.
    SplitVolume,
    /// A service with data gets the newer image of its tag.
    FollowedTag,
}
