//! The flags of `service create` and `service update`, one file for each part of a spec. Each group of flags
//! changes a spec. Flags with the same name in both commands are in one shared group.

mod data;
mod data_flag;
mod health;
mod identity;
mod kernel;
pub mod lists;
mod logging;
mod network;
mod network_flag;
mod placement;
mod process;
mod process_lists;
mod resources;
mod restart;
mod rollout;
pub(crate) mod variables;
mod waiting;

pub(super) use data::{DataChanges, DataFlags};
pub(crate) use health::Health;
pub(super) use identity::{Identity, IdentityChanges};
pub(crate) use kernel::KernelFlags;
pub(crate) use logging::Logging;
pub(super) use network::{NetworkChanges, Networks};
pub(super) use placement::{PlacementChanges, PlacementFlags};
pub(super) use process::Process;
pub(super) use process_lists::{ProcessChanges, ProcessLists};
pub(super) use resources::{GenericChanges, Generics, Resources};
pub(super) use restart::Restart;
pub(super) use rollout::{Rollback, Rollout};
pub use waiting::WaitFlags;
