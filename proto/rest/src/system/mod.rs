//! The daemon itself: its version, its host, its disk and its events.

mod disk_usage;
mod event;
mod info;

pub use disk_usage::{BuildCacheEntry, DiskUsage};
pub use event::{Event, EventActor};
pub use info::{
    DriverNames, EngineVersion, Info, Peer, RuntimePath, SwarmInfo, VersionComponent, VersionPlatform,
};
