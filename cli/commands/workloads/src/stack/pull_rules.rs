//! What the user of `skep up` has said about pulling. The managers decide which services follow a tag that has moved.

use std::collections::BTreeMap;

use skep_client::Failure;
use skep_model::{PullPolicy, ServiceSpec};
use skep_rest::ServiceTags;

use super::PulledImages;
use crate::pin::Pins;

#[derive(Debug, Default)]
pub(crate) struct PullRules {
    /// `--pull`.
    pub(crate) flag: Option<PullPolicy>,
    /// The full names of the services that the command names.
    pub(crate) named: Vec<String>,
    /// `pull_policy`, by the full names of the services that have one.
    pub(crate) in_file: BTreeMap<String, PullPolicy>,
}

impl PullRules {
    /// For a service as its file has it.
    pub(super) fn tags(&self, service: &ServiceSpec, pins: &Pins<'_>, pulled: &PulledImages) -> ServiceTags {
        let resolved = |tag: &String| if pins.is_from_registry(tag) { tag.clone() } else { String::new() };
        ServiceTags {
            image: resolved(&service.task.container.image),
            steps: service.pre_start.iter().map(|step| resolved(&step.image)).collect(),
            policy: self.of(service).map(|policy| policy.to_string()).unwrap_or_default(),
            pulled: pulled.digest(&service.name).unwrap_or_default(),
        }
    }

    /// # Errors
    /// If `--pull always` cannot be obeyed for this service.
    pub(super) fn check(&self, service: &ServiceSpec, pins: &Pins<'_>) -> Result<(), Failure> {
        let tag = &service.task.container.image;
        match pins.failure(tag) {
            Some(reason) if self.asks_for_newest(service) => {
                Err(Failure::Invalid(format!("cannot pull {tag} for service {}: {reason}", service.name)))
            }
            _ => Ok(()),
        }
    }

    fn of(&self, service: &ServiceSpec) -> Option<PullPolicy> {
        // No node would pull the newer image.
        if service.task.container.pull == PullPolicy::Never {
            return Some(PullPolicy::Never);
        }
        let flag = self.flag.filter(|flag| *flag != PullPolicy::Always || self.asks_for_newest(service));
        flag.or_else(|| self.in_file.get(&service.name).copied())
    }

    /// Asking for an application's newest image does not ask for that of its database.
    fn asks_for_newest(&self, service: &ServiceSpec) -> bool {
        self.flag == Some(PullPolicy::Always)
            && service.task.container.pull != PullPolicy::Never
            && (self.named.is_empty() || self.named.contains(&service.name))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_flag_wins_over_the_file_unless_no_node_may_pull() {
        let mut spec = ServiceSpec { name: "shop_db".into(), ..ServiceSpec::default() };
        let in_file = BTreeMap::from([(spec.name.clone(), PullPolicy::Missing)]);
        let mut rules = PullRules { in_file, ..PullRules::default() };
        assert_eq!(rules.of(&spec), Some(PullPolicy::Missing));
        rules.flag = Some(PullPolicy::Always);
        assert_eq!(rules.of(&spec), Some(PullPolicy::Always));
        rules.named.push("shop_web".into());
        assert_eq!(rules.of(&spec), Some(PullPolicy::Missing), "it is only a dependency");
        spec.task.container.pull = PullPolicy::Never;
        assert_eq!(rules.of(&spec), Some(PullPolicy::Never));
    }
}
