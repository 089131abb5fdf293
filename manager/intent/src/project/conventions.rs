//! Makes the new services of a project follow Compose's rules. Those that are deployed keep the rules that they have.

use skep_model::{
    ADDRESSES_LABEL, COMPOSE_LABEL, Conventions, DEFAULT_RESTART_LABEL, RestartCondition, ServiceMode,
    ServiceSpec,
};

use super::request::ProjectState;
use crate::{Finding, FindingCode};

pub(super) fn follow_compose(
    state: &ProjectState<'_>,
    services: &mut [ServiceSpec],
    findings: &mut Vec<Finding>,
) {
    for spec in services.iter_mut().filter(|spec| matches!(spec.mode, ServiceMode::Replicated { .. })) {
        let deployed = state.deployed.get(&spec.name);
        if deployed.is_none_or(|known| known.conventions() == Conventions::COMPOSE) {
            spec.labels.entry(COMPOSE_LABEL.into()).or_insert_with(|| "true".into());
        }
        if spec.conventions().static_addresses {
            give_default_restart(state, spec, deployed);
        } else if spec.labels.remove(ADDRESSES_LABEL).is_some() {
            let text = format!(
                "ipv4_address has no effect, because it follows Swarm's rules: set {COMPOSE_LABEL}: \"true\" in its deploy.labels."
            );
            findings.push(Finding::new(FindingCode::IgnoredSetting, &spec.name, text));
        }
    }
}

/// Without a restart policy, a program is restarted unless it has ended well. A deployed service keeps the policy that it has.
fn give_default_restart(state: &ProjectState<'_>, spec: &mut ServiceSpec, deployed: Option<&ServiceSpec>) {
    if spec.task.restart.condition != RestartCondition::Any
        || !state.project.without_restart.contains(&spec.name)
    {
        return;
    }
    match deployed.filter(|known| !known.has_default_restart()) {
        Some(known) => spec.task.restart.condition = known.task.restart.condition,
        None => {
            spec.task.restart.condition = RestartCondition::OnFailure;
            spec.labels.insert(DEFAULT_RESTART_LABEL.into(), "true".into());
        }
    }
}
