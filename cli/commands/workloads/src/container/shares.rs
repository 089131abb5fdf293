//! Flags for what a container may use, which `run`, `create` and `update` have in common.

use clap::Args;
use skep_rest::{HostConfig, RestartPolicyName};

/// How much a container may use, and when it is started again.
#[derive(Debug, Args)]
pub(super) struct Shares {
    /// Memory limit.
    #[arg(short, long, value_name = "BYTES", value_parser = skep_model::units::parse_bytes)]
    memory: Option<u64>,
    /// Memory soft limit.
    #[arg(long, value_name = "BYTES", value_parser = skep_model::units::parse_bytes)]
    memory_reservation: Option<u64>,
    /// Memory and swap together; -1 for unlimited swap.
    #[arg(long, value_name = "BYTES", allow_hyphen_values = true, value_parser = with_swap)]
    memory_swap: Option<i64>,
    /// Number of CPUs.
    #[arg(long, value_name = "NUMBER", value_parser = skep_model::units::parse_cpus)]
    cpus: Option<u64>,
    /// CPU shares (relative weight).
    #[arg(short, long, value_name = "NUMBER")]
    cpu_shares: Option<u64>,
    /// CPU CFS quota, in microseconds.
    #[arg(long, value_name = "NUMBER", allow_hyphen_values = true)]
    cpu_quota: Option<i64>,
    /// CPU CFS period, in microseconds.
    #[arg(long, value_name = "NUMBER")]
    cpu_period: Option<u64>,
    /// CPUs in which to allow execution.
    #[arg(long, value_name = "0-2,4")]
    cpuset_cpus: Option<String>,
    /// Memory nodes in which to allow execution.
    #[arg(long, value_name = "0,1")]
    cpuset_mems: Option<String>,
    /// Maximum number of processes and threads; -1 for unlimited.
    #[arg(long, value_name = "COUNT", allow_hyphen_values = true)]
    pids_limit: Option<i64>,
    /// Block IO (relative weight), between 10 and 1000.
    #[arg(long, value_name = "NUMBER")]
    blkio_weight: Option<u16>,
    /// Restart policy to apply when the container exits: no, on-failure[:COUNT], always or unless-stopped.
    #[arg(long, value_name = "POLICY", value_parser = restart)]
    restart: Option<RestartPolicyName>,
}

impl Shares {
    /// Puts the flags into the request.
    pub(super) fn put(&self, host: &mut HostConfig) {
        host.memory = self.memory.unwrap_or_default();
        host.memory_reservation = self.memory_reservation.unwrap_or_default();
        host.memory_swap = self.memory_swap.unwrap_or_default();
        host.nano_cpus = self.cpus.unwrap_or_default();
        host.cpu_shares = self.cpu_shares.unwrap_or_default();
        host.cpu_quota = self.cpu_quota.unwrap_or_default();
        host.cpu_period = self.cpu_period.unwrap_or_default();
        host.cpuset_cpus = self.cpuset_cpus.clone().unwrap_or_default();
        host.cpuset_mems = self.cpuset_mems.clone().unwrap_or_default();
        host.pids_limit = self.pids_limit;
        host.blkio_weight = self.blkio_weight.unwrap_or_default();
        host.restart_policy = self.restart.clone();
    }
}

fn with_swap(text: &str) -> Result<i64, String> {
    if text == "-1" {
        return Ok(-1);
    }
    i64::try_from(skep_model::units::parse_bytes(text)?).map_err(|_| format!("'{text}' is too large"))
}

/// Reads `on-failure:3` and the other policies. The daemon checks the word.
fn restart(text: &str) -> Result<RestartPolicyName, String> {
    let (name, count) = text.split_once(':').unwrap_or((text, "0"));
    let wrong = |_| format!("'{text}': write on-failure:COUNT");
    Ok(RestartPolicyName { name: name.to_owned(), maximum_retry_count: count.parse().map_err(wrong)? })
}
