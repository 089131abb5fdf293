//! AppArmor profiles for containers, on hosts that have AppArmor.
//!
//! A process without a profile takes on the host's profile for the path of any program that it runs, although in a
//! container that path is another program with other files. So every container that is not privileged gets one.
//!
//! ```text
//! profiles.rs   Skep's two profiles, and which container gets which (no I/O)
//! kernel.rs     loads and unloads them
//! ```

mod kernel;
mod profiles;

pub(crate) use kernel::{AppArmor, finding, is_usable, shown_profile};
pub(crate) use profiles::profile_of;
