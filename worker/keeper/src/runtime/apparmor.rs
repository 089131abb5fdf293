//! Puts a process under an AppArmor profile.

use std::fs;
use std::io::{ErrorKind, Write};

use crate::error::StepContext;
use crate::{Failure, FailureKind};

/// The kernel changes the profile when this process, or a child of it, next runs a program. So the setup until then is
/// not confined. Must happen while `/proc` is still the node's: a container can mount anything there.
pub(super) fn enter_at_exec(profile: Option<&str>) -> Result<(), Failure> {
    let Some(profile) = profile else { return Ok(()) };
    let what = || format!("AppArmor profile {profile}");
    let file = fs::File::options().write(true).open("/proc/thread-self/attr/apparmor/exec");
    match file.step(FailureKind::System, what)?.write_all(format!("exec {profile}").as_bytes()) {
        Err(error) if error.kind() == ErrorKind::NotFound => {
            let cure = "load it with apparmor_parser, or use apparmor=unconfined";
            Err(Failure::new(FailureKind::Config, format!("{} is not loaded on this node: {cure}", what())))
        }
        written => written.step(FailureKind::System, what),
    }
}
