//! Creates and runs containers with direct kernel calls, behind one small trait.

mod apparmor;
mod attach;
mod call_numbers;
mod call_search;
mod channel;
mod control_groups;
mod exec;
mod fill;
#[cfg(test)]
mod filter_answer;
mod finish;
mod hooks;
mod init;
mod linux;
mod mounts;
mod neighbours;
mod overlay;
mod own_profile;
mod paths;
mod profile;
mod root;
mod seccomp;
mod spawn;
mod standard;
mod sys;
mod targets;
mod terminal;
mod traits;
mod user;
mod user_files;
mod view;

pub(crate) use channel::{Channel, Received, Report};
pub use finish::FIRST_PROCESS_ARGUMENT;
pub(crate) use finish::{environment, execute};
pub use linux::{LinuxRuntime, create_shared_group, missing_controllers, remove_shared_group, stats};
pub use own_profile::check_profile;
pub(crate) use profile::oci_seccomp;
pub(crate) use sys::{make_mount_readonly, reset_signals};
pub use traits::{Child, ContainerHandle, Runtime, Stdio};
pub(crate) use user::{Identity, resolve_user};
pub use view::FileView;

pub use crate::cgroup::Statistics;
