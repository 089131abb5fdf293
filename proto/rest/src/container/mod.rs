//! Standalone containers, and commands that run in containers.

mod create;
mod exec;
mod files;
mod health;
mod inspect;
mod mounts;
mod networks;
mod ports;
mod stats;
mod update;

pub use create::{ContainerCreate, ContainerCreated, ContainersPruned, Words};
pub use exec::{ExecCreate, ExecCreated, ExecInspect, ExecProcess, ExecStart};
pub use files::{FileChange, PATH_STAT_HEADER, PathStat};
pub use health::{Health, HealthSummary, HealthcheckResult};
pub use inspect::{ContainerInspect, ContainerState, ContainerSummary, ExitResult, PortSummary};
pub use networks::{EndpointAddress, EndpointSettings, NetworkConnect, NetworkDisconnect, NetworkingConfig};
pub use stats::{
    ContainerStats, CpuStats, CpuUsage, DiskStats, DiskTransfer, InterfaceStats, MemoryStats, PidsStats,
    Throttling,
};
pub use update::ContainerUpdated;
