//! The daemon itself: its version, its host, its disk and its events.

mod disk_usage;
mod event;
mod info;

pub use disk_usage::{BuildCacheEntry, DiskUsage, KeptLogsUsage};
pub use event::{Event, EventActor, MISSING_EVENTS};
pub use info::{
    DriverNames, EngineVersion, Info, Peer, RuntimePath, SwarmInfo, VersionComponent, VersionPlatform,
};
