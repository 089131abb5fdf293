//! Writes `deploy`: how a service runs in the swarm.

use super::section::Section;
use crate::render::JsonFields;

/// What a service has that names no policy.
const RESTART: [(&str, &str); 4] =
    [("condition", "any"), ("delay", "5s"), ("max_attempts", "0"), ("window", "0s")];
/// The same for updates and rollbacks.
const ROLLOUT: [(&str, &str); 5] = [
    ("parallelism", "1"),
    ("delay", "0s"),
    ("failure_action", "pause"),
    ("monitor", "5s"),
    ("order", "stop-first"),
];

/// Removes the keys that only say what a service has without them.
pub(super) fn without_defaults(mut deploy: Section) -> Section {
    deploy.remove_if_default("endpoint_mode", &[("endpoint_mode", "vip")]);
    deploy.remove_if_default("restart_policy", &RESTART);
    deploy.remove_if_default("update_config", &ROLLOUT);
    deploy.remove_if_default("rollback_config", &ROLLOUT);
    deploy
}

pub(super) fn mode(modes: &mut JsonFields, section: &mut Section) {
    let replicas = modes.within("Replicated", |mode| mode.number("Replicas"));
    section.put_at("deploy.replicas", replicas.filter(|replicas| *replicas != 1));
    if modes.has("ReplicatedJob") {
        section.put_at("deploy.mode", "replicated-job");
        let total = modes.within("ReplicatedJob", |mode| {
            // A stack file has one number for both. If they differ, the other one is reported.
            let total = mode.number("TotalCompletions").or_else(|| mode.number("MaxConcurrent"));
            mode.drop_number("MaxConcurrent", total.unwrap_or(1));
            total
        });
        section.put_at("deploy.replicas", total.filter(|total| *total != 1));
    }
    for (name, word) in [("Global", "global"), ("GlobalJob", "global-job")] {
        if modes.has(name) {
            section.put_at("deploy.mode", word);
        }
    }
}

pub(super) fn preference(preference: &mut JsonFields) -> Section {
    let mut section = Section::default();
    section.put("spread", preference.within("Spread", |spread| spread.text("SpreadDescriptor")));
    section
}

pub(super) fn generic_resource(resource: &mut JsonFields) -> Section {
    let inner = resource.within("DiscreteResourceSpec", |spec| {
        let mut section = Section::default();
        section.put("kind", spec.text("Kind"));
        section.put("value", spec.number("Value"));
        section
    });
    let mut section = Section::default();
    section.put("discrete_resource_spec", inner);
    section
}
