//! Makes the new services of a project follow Compose's rules. Those that are deployed keep the rules that they have.

use skep_model::{ADDRESSES_LABEL, COMPOSE_LABEL, Conventions, RestartCondition, ServiceMode, ServiceSpec};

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
            findings.extend(default_restart(state, spec, deployed));
        } else if spec.labels.remove(ADDRESSES_LABEL).is_some() {
            let text = format!(
                "ipv4_address has no effect, because it follows Swarm's rules: set {COMPOSE_LABEL}: \"true\" in its deploy.labels."
            );
            findings.push(Finding::new(FindingCode::IgnoredSetting, &spec.name, text));
        }
    }
}

/// A service without a restart policy runs once if the file has others restarted. Returns the note for a new service.
fn default_restart(
    state: &ProjectState<'_>,
    spec: &mut ServiceSpec,
    deployed: Option<&ServiceSpec>,
) -> Option<Finding> {
    let project = state.project;
    if spec.task.restart.condition != RestartCondition::Any || !project.without_restart.contains(&spec.name) {
        return None;
    }
    let runs_once =
        deployed.map_or(project.uses_restart, |known| known.task.restart.condition == RestartCondition::None);
    if runs_once {
        spec.task.restart.condition = RestartCondition::None;
    }
    let text = match (deployed, runs_once) {
        (Some(_), _) => return None,
        (None, true) => "It has no restart policy, so it is never restarted.",
        (None, false) => {
            "It has no restart policy. Unlike in Compose it is restarted; restart: \"no\" runs it once."
        }
    };
    // The usual case is mentioned only in a plan.
    Some(Finding { is_asked_for: !runs_once, ..Finding::new(FindingCode::DefaultRestart, &spec.name, text) })
}
