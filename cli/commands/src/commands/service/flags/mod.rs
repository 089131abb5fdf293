//! The flags of `service create` and `service update`, one file for each part of a spec. Each group of flags
//! changes a spec. Flags with the same name in both commands are in one shared group.

mod data;
mod data_flag;
pub(in crate::commands) mod fields;
mod health;
mod identity;
mod kernel;
pub(in crate::commands) mod lists;
mod logging;
mod network;
mod network_flag;
mod placement;
mod process;
mod process_lists;
mod resources;
mod restart;
mod rollout;
pub(in crate::commands) mod variables;
mod waiting;

pub(super) use data::{DataChanges, DataFlags};
pub(in crate::commands) use health::Health;
pub(super) use identity::{Identity, IdentityChanges};
pub(in crate::commands) use kernel::KernelFlags;
pub(in crate::commands) use logging::Logging;
pub(super) use network::{NetworkChanges, Networks};
pub(super) use placement::{PlacementChanges, PlacementFlags};
pub(super) use process::Process;
pub(in crate::commands) use process_lists::ulimit;
pub(super) use process_lists::{ProcessChanges, ProcessLists};
pub(super) use resources::{GenericChanges, Generics, Resources};
pub(super) use restart::Restart;
pub(super) use rollout::{Rollback, Rollout};
pub(in crate::commands) use waiting::WaitFlags;
