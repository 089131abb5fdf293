//! The container names and static addresses that a service has by Compose's conventions.

use std::net::Ipv4Addr;

use crate::template::is_template;
use crate::{Invalid, NetworkMode, RestartCondition, ServiceMode, ServiceSpec, UpdateOrder};

/// The static addresses of a service's only task, separated by commas. Each is on the network whose subnet contains it.
pub const ADDRESSES_LABEL: &str = "skep.ipv4-addresses";
/// Leaves room for a slot number within the 63 bytes of a DNS label.
const HOSTNAME_PREFIX_MAX: usize = 55;

impl ServiceSpec {
    /// What comes before the slot in the names of its tasks: `PROJECT-SERVICE-`, and then the same as a valid host name, if that
    /// differs.
    pub fn slot_prefixes(&self) -> Vec<String> {
        if !self.conventions().container_names {
            return Vec::new();
        }
        let in_stack = |stack| Some(format!("{stack}-{}", self.name.strip_prefix(stack)?.strip_prefix('_')?));
        let name = self.stack().and_then(in_stack).unwrap_or_else(|| self.name.clone());
        let valid = name.chars().map(|c| if c.is_ascii_alphanumeric() { c } else { '-' });
        let mut prefixes = vec![format!("{name}-"), valid.take(HOSTNAME_PREFIX_MAX).chain(['-']).collect()];
        prefixes.dedup();
        prefixes
    }

    /// The default host name of a slot's tasks; none if each task gets its own.
    pub fn slot_hostname(&self, slot: u32) -> Option<String> {
        if self.task.network_mode == NetworkMode::Host {
            return None;
        }
        // The last prefix is the one that is valid in a host name.
        let prefix = self.slot_prefixes().pop()?;
        Some(format!("{prefix}{slot}"))
    }

    /// The names that lead to the service on all its networks, beside its name and aliases.
    pub fn container_names(&self) -> Vec<String> {
        let mut names = Vec::new();
        if self.is_single() {
            names.extend(self.slot_prefixes().into_iter().map(|prefix| prefix + "1"));
        }
        let hostname = &self.task.container.hostname;
        if self.conventions().container_names && !hostname.is_empty() && !is_template(hostname) {
            names.push(hostname.clone());
        }
        names
    }

    /// Whether a task is stopped when it turns unhealthy. Compose never does that, so under its rules a task is
    /// only stopped if the restart policy replaces it.
    pub fn stops_unhealthy_tasks(&self) -> bool {
        !self.conventions().waits_for_health || self.task.restart.condition != RestartCondition::None
    }

    /// Whether it has one replica, or is stopped.
    pub fn is_single(&self) -> bool {
        matches!(self.mode, ServiceMode::Replicated { replicas: 0 | 1 })
    }

    /// See [`ADDRESSES_LABEL`]. The steps of a service have its labels, but not its addresses.
    pub fn static_addresses(&self) -> impl Iterator<Item = Ipv4Addr> {
        let list = if self.mode.is_job() { None } else { self.labels.get(ADDRESSES_LABEL) };
        list.into_iter().flat_map(|list| list.split(',')).filter_map(|address| address.parse().ok())
    }

    /// Whether no two of its tasks run at the same time, so that they can have the same address.
    pub fn runs_one_task(&self) -> bool {
        self.is_single()
            && [self.update, self.rollback]
                .iter()
                .flatten()
                .all(|config| config.order == UpdateOrder::StopFirst)
    }

    pub(crate) fn validate_static_addresses(&self) -> Result<(), Invalid> {
        let Some(list) = self.labels.get(ADDRESSES_LABEL) else { return Ok(()) };
        let reason = match list.split(',').find(|address| address.parse::<Ipv4Addr>().is_err()) {
            Some(other) => format!("'{other}' is not an IPv4 address"),
            None if list.split(',').count() > self.task.networks.len() => {
                "has more addresses than the service has networks".into()
            }
            None if self.runs_one_task() => return Ok(()),
            None => {
                "a service with a static address (ipv4_address) needs one replica and the order stop-first"
                    .into()
            }
        };
        Err(Invalid::new(format!("labels.{ADDRESSES_LABEL}"), reason))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{COMPOSE_LABEL, STACK_LABEL};

    fn spec(key: &str, replicas: u64) -> ServiceSpec {
        let labels =
            [(STACK_LABEL, "my_shop"), (COMPOSE_LABEL, "true")].map(|it| (it.0.into(), it.1.into())).into();
        ServiceSpec {
            name: format!("my_shop_{key}"),
            labels,
            mode: ServiceMode::Replicated { replicas },
            ..ServiceSpec::default()
        }
    }

    #[test]
    fn a_slot_has_composes_container_name_and_a_valid_host_name() {
        assert_eq!(spec("mq", 1).container_names(), ["my_shop-mq-1", "my-shop-mq-1"]);
        assert!(spec("mq", 2).container_names().is_empty(), "these names lead to single tasks");
        assert_eq!(spec("mq", 2).slot_hostname(2).unwrap(), "my-shop-mq-2");
        assert_eq!(spec(&"x".repeat(55), 1).slot_hostname(1_000_000).unwrap().len(), 63);
        assert_eq!(ServiceSpec::default().slot_hostname(1), None);
    }
}
