//! The tags that say who made a snapshot. Stored backups depend on their texts.

use crate::Snapshot;

const SWARM_TAG: &str = "swarm=";

impl Snapshot {
    /// The tag of a backup that a user asked for.
    pub const MANUAL: &str = "manual";
    /// The tag of the backup that follows a volume's first deployment.
    pub const FIRST: &str = "first";
    /// The start of the tag with the id of a volume's data, `HISTORY.BRANCH`. Version 0.4.0 did not record it.
    pub const DATA: &str = "data=";
    /// The start of the tag with the generation of that data.
    pub const GENERATION: &str = "generation=";
    /// The tag of a backup that is the output of a command, and the name of its only file.
    pub const DUMP: &str = "dump";
    /// The start of a tag with a generation that the volume had lost, together with the rest of its run.
    pub const LACKS: &str = "lacks=";

    pub fn is_dump(&self) -> bool {
        self.tags.iter().any(|tag| tag == Self::DUMP)
    }

    pub fn history(&self) -> Option<&str> {
        history_in(&self.tags)
    }

    pub fn is_manual(&self) -> bool {
        self.tags.iter().any(|tag| tag == Self::MANUAL)
    }

    /// The id of the swarm whose state or images it holds. Version 0.4.0 did not record it.
    pub fn swarm(&self) -> Option<&str> {
        self.tag(SWARM_TAG)
    }

    /// The rest of the tag that starts like this.
    pub fn tag(&self, start: &str) -> Option<&str> {
        self.tags.iter().find_map(|tag| tag.strip_prefix(start))
    }
}

pub(crate) fn history_in(tags: &[String]) -> Option<&str> {
    tags.iter().find_map(|tag| tag.strip_prefix(Snapshot::DATA))?.split('.').next()
}

/// A swarm as the owner of snapshots.
#[derive(Debug, Clone)]
pub struct Owner {
    id: String,
    created_ns: u64,
}

impl Owner {
    /// The time is in nanoseconds since the epoch.
    pub fn new(id: String, created_ns: u64) -> Self {
        Self { id, created_ns }
    }

    pub fn tag(&self) -> String {
        format!("{SWARM_TAG}{}", self.id)
    }

    /// A snapshot that names no swarm counts as this one's, unless it is older than the swarm.
    pub fn owns(&self, snapshot: &Snapshot) -> bool {
        snapshot.swarm().map_or(snapshot.time.as_nanosecond() >= self.created_ns.into(), |id| id == self.id)
    }
}
