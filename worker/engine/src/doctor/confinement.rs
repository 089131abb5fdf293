//! Checks for `skep doctor` whether this host can run, limit and confine containers.

use skep_keeper::runtime::missing_controllers;
use skep_model::{Check, Finding};
use skep_runtime::Env;

use crate::host::apparmor;
use crate::host::kernel::missing_kernel_features;

/// A feature that the kernel lacks is a fault. The rest are warnings, since containers still run.
pub async fn check_confinement(env: &Env) -> Vec<Finding> {
    let look = || {
        let features = missing_kernel_features().into_iter().map(judge_feature);
        features
            .chain(missing_controllers().into_iter().map(judge_controller))
            .chain(apparmor::finding())
            .collect()
    };
    env.spawn_blocking("confinement check", look).await.unwrap_or_default()
}

fn judge_feature(name: String) -> Finding {
    Finding::fault(Check::Kernel, format!("the kernel lacks {name}, which containers need"))
        .cause("the kernel is too old, was built without it, or does not let the daemon use it")
        .fix("boot your distribution's current kernel, with its modules")
}

fn judge_controller(name: &str) -> Finding {
    let fix = match name {
        "memory" => "add cgroup_enable=memory to the kernel's command line (on Raspberry Pi OS in \
                     /boot/firmware/cmdline.txt), remove any cgroup_disable=memory there, and reboot"
            .to_owned(),
        _ => format!("boot a kernel that has it, without cgroup_disable={name}"),
    };
    Finding::warning(Check::Kernel, format!("{name} limits of containers have no effect"))
        .cause(format!("the cgroup controller \"{name}\" is not enabled"))
        .fix(fix)
}
