//! Makes the new services of `skep up` follow Compose's rules. Those that are deployed keep the rules that they have.

use skep_client::{Client, Failure};
use skep_compose::Outline;
use skep_model::{
    ADDRESSES_LABEL, COMPOSE_LABEL, Conventions, RestartCondition, ServiceMode, ServiceSpec, StackSpec,
};
use skep_terminal::output;

use super::deployed;

/// What becomes of the new services that have no restart policy.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct DefaultRestarts {
    once: Vec<String>,
    always: Vec<String>,
}

impl DefaultRestarts {
    /// What the user should know. The usual case is mentioned only in a plan.
    pub(crate) fn notes(&self, is_plan: bool) -> impl Iterator<Item = String> {
        let once = self
            .once
            .iter()
            .map(|name| format!("Service {name} has no restart policy, so it is never restarted"));
        let always = self.always.iter().filter(move |_| is_plan).map(|name| {
            format!("Service {name} has no restart policy. Unlike in Compose it is restarted; restart: \"no\" runs it once")
        });
        once.chain(always)
    }
}

pub(crate) async fn follow_compose(
    client: &Client,
    stack: &mut StackSpec,
    outline: &Outline,
) -> Result<DefaultRestarts, Failure> {
    let (deployed, mut restarts) = (deployed::specs(client, &stack.name).await?, DefaultRestarts::default());
    for spec in stack.services.iter_mut().filter(|it| matches!(it.mode, ServiceMode::Replicated { .. })) {
        adapt(spec, deployed.get(&spec.name), outline, &mut restarts);
    }
    Ok(restarts)
}

fn adapt(
    spec: &mut ServiceSpec,
    deployed: Option<&ServiceSpec>,
    outline: &Outline,
    restarts: &mut DefaultRestarts,
) {
    if deployed.is_none_or(|known| known.conventions() == Conventions::COMPOSE) {
        spec.labels.entry(COMPOSE_LABEL.into()).or_insert_with(|| "true".into());
    }
    if !spec.conventions().static_addresses {
        if spec.labels.remove(ADDRESSES_LABEL).is_some() {
            output::warning(&format!(
                "WARNING: ipv4_address has no effect on {}, which follows Swarm's rules: set {COMPOSE_LABEL}: \"true\" in its deploy.labels",
                spec.name
            ));
        }
    } else if spec.task.restart.condition == RestartCondition::Any
        && outline.without_restart.contains(&spec.name)
    {
        let runs_once =
            deployed.map_or(outline.uses_restart, |it| it.task.restart.condition == RestartCondition::None);
        if runs_once {
            spec.task.restart.condition = RestartCondition::None;
        }
        let list = if runs_once { &mut restarts.once } else { &mut restarts.always };
        list.extend(deployed.is_none().then(|| spec.name.clone()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn seed(deployed: Option<&ServiceSpec>, uses_restart: bool) -> ServiceSpec {
        let mut spec = ServiceSpec { name: "seed".into(), ..ServiceSpec::default() };
        let outline =
            Outline { without_restart: vec![spec.name.clone()], uses_restart, ..Outline::default() };
        adapt(&mut spec, deployed, &outline, &mut DefaultRestarts::default());
        spec
    }

    #[test]
    fn a_service_keeps_the_rules_with_which_it_was_created() {
        for (uses_restart, condition) in [(true, RestartCondition::None), (false, RestartCondition::Any)] {
            let new = seed(None, uses_restart);
            assert_eq!((new.conventions(), new.task.restart.condition), (Conventions::COMPOSE, condition));
            assert_eq!(seed(Some(&new), !uses_restart), new);
        }
        let earlier = ServiceSpec { name: "seed".into(), ..ServiceSpec::default() };
        assert_eq!(seed(Some(&earlier), true), earlier);
    }
}
