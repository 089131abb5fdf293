//! Changes to the limits of a container.

use serde::{Deserialize, Serialize};
use skep_model::{Resources, RestartMode, Shares};

use crate::HostConfig;
use crate::Unsupported;

/// The answer to `POST /containers/{id}/update`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ContainerUpdated {
    /// Warnings for the user.
    pub warnings: Option<Vec<String>>,
}

impl HostConfig {
    /// These settings with the limits and the restart policy of an update. What that leaves out stays.
    #[must_use]
    pub fn updated(&self, update: &Self) -> Self {
        let text = |new: &String, old: &String| if new.is_empty() { old } else { new }.clone();
        let mut host = self.clone();
        let number = |new: u64, old: &mut u64| *old = if new == 0 { *old } else { new };
        number(update.memory, &mut host.memory);
        number(update.memory_reservation, &mut host.memory_reservation);
        number(update.cpu_shares, &mut host.cpu_shares);
        if update.memory_swap != 0 {
            host.memory_swap = update.memory_swap;
        }
        // There are two ways to limit CPU time, and the newer one counts.
        if update.nano_cpus != 0 {
            (host.nano_cpus, host.cpu_quota, host.cpu_period) = (update.nano_cpus, 0, 0);
        }
        if update.cpu_quota != 0 || update.cpu_period != 0 {
            host.nano_cpus = 0;
            number(update.cpu_period, &mut host.cpu_period);
            host.cpu_quota = if update.cpu_quota == 0 { host.cpu_quota } else { update.cpu_quota };
        }
        host.cpuset_cpus = text(&update.cpuset_cpus, &self.cpuset_cpus);
        host.cpuset_mems = text(&update.cpuset_mems, &self.cpuset_mems);
        host.pids_limit = update.pids_limit.or(self.pids_limit);
        if update.blkio_weight != 0 {
            host.blkio_weight = update.blkio_weight;
        }
        if let Some(policy) = update.restart_policy.as_ref().filter(|policy| !policy.name.is_empty()) {
            host.restart_policy = Some(policy.clone());
        }
        host
    }

    /// The limits, and when the container is started again.
    ///
    /// # Errors
    /// An error that names the wrong field.
    pub fn limits(&self) -> Result<(Resources, Shares, RestartMode), Unsupported> {
        Ok((self.resources()?, self.shares()?, self.restart()?))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::RestartPolicyName;

    #[test]
    fn what_an_update_leaves_out_stays() {
        let before = HostConfig {
            memory: 64,
            nano_cpus: 5,
            cpuset_cpus: "0".into(),
            pids_limit: Some(9),
            restart_policy: Some(RestartPolicyName { name: "always".into(), maximum_retry_count: 0 }),
            ..HostConfig::default()
        };
        let after = before.updated(&HostConfig { memory: 32, cpu_quota: 50_000, ..HostConfig::default() });
        assert_eq!((after.memory, after.nano_cpus, after.cpu_limit()), (32, 0, 500_000_000));
        assert_eq!((after.cpuset_cpus.as_str(), after.pids_limit), ("0", Some(9)));
        assert_eq!(after.limits().unwrap().2, RestartMode::Always);
        let policy = Some(RestartPolicyName { name: "no".into(), maximum_retry_count: 0 });
        let update = HostConfig {
            restart_policy: policy,
            pids_limit: Some(-1),
            nano_cpus: 7,
            ..HostConfig::default()
        };
        let last = after.updated(&update);
        assert_eq!((last.cpu_limit(), last.pids_limit), (7, Some(-1)));
        assert_eq!(last.limits().unwrap().2, RestartMode::Never);
        let small = last.updated(&HostConfig { memory_swap: 16, ..HostConfig::default() });
        assert!(small.limits().unwrap_err().to_string().contains("MemorySwap"));
    }
}
