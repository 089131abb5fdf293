//! What this node adds to each container and process when it hands them to the keeper: the AppArmor profile and the
//! daemon's default ulimits. They are not stored with the container, so a change applies at its next start.

use skep_keeper::config::{ContainerConfig, ProcessConfig};
use skep_keeper::{Error, FailureKind};
use skep_model::Ulimit;

use crate::containers::Containers;
use crate::containers::creation::keeper_config::rlimit;
use crate::containers::model::container::ContainerInfo;

impl Containers {
    /// Creates a container at the keeper, in the network of `beside` if given. Returns the id of its process. Blocks.
    pub(crate) fn create_at_keeper(
        &self,
        info: &ContainerInfo,
        mut config: ContainerConfig,
        beside: Option<&str>,
    ) -> Result<i32, Error> {
        add_ulimits(&mut config.process, &self.default_ulimits);
        config.later.apparmor = self.apparmor.ready(&info.apparmor);
        let create = |config: &ContainerConfig| {
            self.keeper.blocking(|client| match beside {
                Some(other) => client.create_beside(config, other),
                None => client.create(config),
            })
        };
        match create(&config) {
            // A keeper that could not be upgraded still runs containers, as it did before.
            Err(Error::Refused(failure))
                if failure.kind == FailureKind::Config
                    && failure.message.contains("unknown field `apparmor`") =>
            {
                tracing::warn!(container = info.name, "the keeper is too old for AppArmor profiles");
                config.later.apparmor = None;
                create(&config)
            }
            created => created,
        }
    }
}

/// Adds those of the daemon's limits that the process does not set itself.
pub(crate) fn add_ulimits(process: &mut ProcessConfig, defaults: &[Ulimit]) {
    for default in defaults {
        if !process.rlimits.iter().any(|own| own.name == default.name) {
            process.rlimits.push(rlimit(default));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_containers_own_limit_wins() {
        let limit = |name: &str, soft| Ulimit { name: name.into(), soft, hard: -1 };
        let mut process =
            ProcessConfig { rlimits: vec![rlimit(&limit("nofile", 5))], ..ProcessConfig::default() };
        add_ulimits(&mut process, &[limit("nofile", 9), limit("core", 0)]);
        assert_eq!(process.rlimits, [rlimit(&limit("nofile", 5)), rlimit(&limit("core", 0))]);
    }
}
