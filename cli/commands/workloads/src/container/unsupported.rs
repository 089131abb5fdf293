//! Flags of `docker run` that Skep does not have. They are named here, so that their users learn what to do instead.

use clap::Args;
use skep_client::Failure;

/// The flags, without help.
#[derive(Debug, Args)]
pub(super) struct UnsupportedFlags {
    #[arg(long, hide = true, value_name = "VALUE")]
    cgroup_parent: Option<String>,
    #[arg(long, hide = true, value_name = "VALUE")]
    cpu_rt_period: Option<String>,
    #[arg(long, hide = true, value_name = "VALUE")]
    cpu_rt_runtime: Option<String>,
    #[arg(long, hide = true, value_name = "VALUE")]
    runtime: Option<String>,
    #[arg(long, hide = true, value_name = "VALUE")]
    storage_opt: Vec<String>,
}

impl UnsupportedFlags {
    /// Refuses what is given, in the words of the API, which calls these settings by other names.
    pub(super) fn check(&self) -> Result<(), Failure> {
        let storage_opt = self.storage_opt.first().cloned();
        let runtime = self.runtime.clone().filter(|name| name != "runc" && name != skep_rest::RUNTIME);
        for (value, flag, field) in [
            (&self.cgroup_parent, "cgroup-parent", "CgroupParent"),
            (&self.cpu_rt_period, "cpu-rt-period", "CpuRealtimePeriod"),
            (&self.cpu_rt_runtime, "cpu-rt-runtime", "CpuRealtimeRuntime"),
            (&runtime, "runtime", "Runtime"),
            (&storage_opt, "storage-opt", "StorageOpt"),
        ] {
            if value.as_ref().is_some_and(|value| !value.is_empty()) {
                let way = skep_rest::way_around(field).unwrap_or("leave it out");
                return Err(Failure::Invalid(format!("--{flag} is not supported: {way}")));
            }
        }
        Ok(())
    }
}
