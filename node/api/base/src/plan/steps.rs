//! Lists all that differs between two states of a stack.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use skep_manager::intent::Finding;
use skep_manager::{recorded_spec, unplaceable};
use skep_model::{
    ContentObject, NetworkId, NetworkTarget, RevisionOutcome, Route, STACK_LABEL, Service, ServiceId,
    ServiceSpec, StackRevision, Timestamp,
};
use skep_rest::PlanStep;
use skep_store::View;

use super::changes::changes;
use super::effects;

/// What a plan shows of a new service, apart from what is dangerous.
const ESSENTIAL: [&str; 8] = [
    "x-skep.http",
    "image",
    "deploy.replicas",
    "ports",
    "volumes",
    "pre_start",
    "x-skep.schedule.cron",
    "x-skep.schedule.zone",
];

/// The services of a stack by name. Their specs name networks.
#[derive(Debug)]
pub struct StackServices(BTreeMap<String, ServiceSpec>);

impl StackServices {
    pub fn running(view: &View, stack: &str) -> Self {
        Self(
            view.stack_services(stack)
                .into_iter()
                .map(|it| (it.spec.name.clone(), with_names(view, &it.spec)))
                .collect(),
        )
    }

    pub fn of(view: &View, record: &StackRevision) -> Self {
        let networks: BTreeMap<NetworkId, &String> =
            record.networks.iter().map(|it| (it.id, &it.spec.name)).collect();
        let specs = record.services.iter().filter_map(|service| recorded_spec(view, service));
        Self(specs.map(|spec| (spec.name.clone(), named(spec, |id| networks.get(&id).copied()))).collect())
    }

    pub(super) fn get(&self, name: &str) -> Option<&ServiceSpec> {
        self.0.get(name)
    }

    pub fn none() -> Self {
        Self(BTreeMap::new())
    }
}

/// The services that differ between two revisions, or one and the present.
pub fn between_revisions(view: &View, from: &StackServices, to: &StackServices) -> Vec<PlanStep> {
    let names: BTreeSet<&String> = from.0.keys().chain(to.0.keys()).collect();
    let mut steps: Vec<PlanStep> =
        names.into_iter().map(|name| service(view, name, from.0.get(name), to.0.get(name))).collect();
    for step in &mut steps {
        step.changes.retain(|change| change.field != "forced restarts");
        // It has happened already.
        step.changes.iter_mut().for_each(|change| change.danger.clear());
    }
    steps.retain(|step| step.action != "keep" && (step.action != "update" || !step.changes.is_empty()));
    steps
}

/// What a decision does to a stack, and to the services outside it. For a single service, `stack` is empty. Dangerous steps come
/// first, and unchanged services last.
pub fn between_views(
    before: &View,
    after: &View,
    stack: &str,
    findings: &[Finding],
    now: Timestamp,
) -> Vec<PlanStep> {
    let deployed = before
        .stack_revisions(stack)
        .rfind(|record| record.cause.sets_whole_stack())
        .map(|record| StackServices::of(before, record));
    let is_changed = |service: &&Arc<Service>| before.service(service.id) != Some(*service);
    let changed: Vec<_> = after.services().filter(is_changed).collect();
    let waiting = unplaceable(after, &changed.iter().map(|it| it.id).collect::<Vec<ServiceId>>(), now);
    let own = [before, after].into_iter().flat_map(|view| view.stack_services(stack));
    let removed = before.services().filter(|service| after.service(service.id).is_none());
    let mut steps = Vec::new();
    for name in own.chain(changed).chain(removed).map(|it| &it.spec.name).collect::<BTreeSet<_>>() {
        let (old, new) = (before.service_named(name), after.service_named(name));
        let specs = (old.map(|it| with_names(before, &it.spec)), new.map(|it| with_names(after, &it.spec)));
        let mut step = service(before, name, specs.0.as_ref(), specs.1.as_ref());
        if let Some(deployed) =
            deployed.as_ref().filter(|_| old.is_some_and(|it| it.spec.stack() == Some(stack)))
        {
            by_hand(before, &mut step, deployed.0.get(name), specs.0.as_ref());
        }
        match new {
            Some(new) if old != Some(new) => {
                effects::describe(after, now, old.map(|it| &**it), new, waiting.get(&new.id), &mut step)
            }
            Some(_) => {}
            None => step.dangers.extend(old.map(|old| removal(old))),
        }
        super::findings::add_to(&mut step, findings);
        steps.push(step);
    }
    steps.extend(contents("secret", [before, after].map(|view| view.secrets().map(|it| &**it).collect())));
    steps.extend(contents("config", [before, after].map(|view| view.configs().map(|it| &**it).collect())));
    steps.extend(networks(before, after, stack));
    steps.sort_by_cached_key(|step| (step.all_dangers().next().is_none(), step.action == "keep"));
    steps
}

/// What goes with a service that is removed.
fn removal(service: &Service) -> String {
    let mut text = "Its tasks stop, and it is deleted. Named volumes stay.".to_owned();
    let ports = service.spec.endpoint.ports.iter().filter(|port| port.published != 0);
    let ports = Vec::from_iter(ports.map(|port| format!("{}/{}", port.published, port.protocol)));
    if !ports.is_empty() {
        text += &format!(" These ports close: {}.", ports.join(", "));
    }
    let routes = Vec::from_iter(service.served_routes().iter().map(Route::url));
    if !routes.is_empty() {
        text += &format!(" It no longer serves {}.", routes.join(", "));
    }
    text
}

/// The spec without ids. They mean nothing to a reader, and those of new objects differ from one plan to the next.
pub fn with_names(view: &View, spec: &ServiceSpec) -> ServiceSpec {
    named(spec.clone(), |id| view.network(id).map(|network| &network.spec.name))
}

fn named<'a>(mut spec: ServiceSpec, name: impl Fn(NetworkId) -> Option<&'a String>) -> ServiceSpec {
    for attachment in &mut spec.task.networks {
        if let Some(name) = attachment.target.id().and_then(&name) {
            attachment.target = NetworkTarget::Name(name.clone());
        }
    }
    spec.secrets_mut().for_each(|secret| secret.id = None);
    spec.task.container.configs.iter_mut().for_each(|config| config.id = None);
    spec
}

pub(super) fn service(
    view: &View,
    name: &str,
    old: Option<&ServiceSpec>,
    new: Option<&ServiceSpec>,
) -> PlanStep {
    let mut found = new.filter(|_| old != new).map(|new| changes(view, old, new)).unwrap_or_default();
    found.retain(|change| {
        old.is_some() || !change.danger.is_empty() || ESSENTIAL.contains(&change.field.as_str())
    });
    let action = match (old, new) {
        (None, _) => "create",
        (_, None) => "remove",
        _ if old == new => "keep",
        _ => "update",
    };
    PlanStep { changes: found, ..step(action, "service", name) }
}

/// Marks what was changed since the last deployment.
pub(super) fn by_hand(
    view: &View,
    step: &mut PlanStep,
    deployed: Option<&ServiceSpec>,
    now: Option<&ServiceSpec>,
) {
    let (Some(deployed), Some(now)) = (deployed, now) else {
        return step.notes.push("It was created by hand since the last deployment.".into());
    };
    let went_back = view
        .service_named(&step.name)
        .and_then(|it| it.update.as_ref())
        .is_some_and(|it| it.state.is_rollback() && it.first_failure.is_some());
    if deployed == now || went_back {
        return;
    }
    let restored = after_failed_deployment(view, &step.name);
    let deployed = restored.as_ref().unwrap_or(deployed);
    let mut kept = BTreeSet::new();
    for made in changes(view, Some(deployed), now).into_iter().filter(|it| it.field != "forced restarts") {
        match step.changes.iter_mut().find(|it| (&it.field, &it.item) == (&made.field, &made.item)) {
            Some(change) => change.by_hand = true,
            None => drop(kept.insert(made.field)),
        }
    }
    if !kept.is_empty() && step.action != "remove" {
        step.notes.push(format!(
            "Changed by hand since the last deployment, and kept: {}.",
            Vec::from_iter(kept).join(", ")
        ));
    }
}

/// The spec to which a service has returned because its last deployment failed. That is no change by hand.
fn after_failed_deployment(view: &View, name: &str) -> Option<ServiceSpec> {
    let mut restored = None;
    for revision in view.stack_revisions(view.service_named(name)?.spec.stack()?).rev() {
        if revision.cause.sets_whole_stack() {
            let has_failed =
                matches!(revision.outcome, RevisionOutcome::Failed | RevisionOutcome::RolledBack);
            return Some(with_names(view, &recorded_spec(view, restored.filter(|_| has_failed)?)?));
        }
        restored = revision.service(name).filter(|recorded| recorded.rolled_back).or(restored);
    }
    None
}

fn contents<I>(kind: &str, views: [Vec<&ContentObject<I>>; 2]) -> Vec<PlanStep> {
    let [old, new] =
        views.map(|all| all.into_iter().map(|it| (&it.spec.name, it)).collect::<BTreeMap<_, _>>());
    let differs = |name: &&String| {
        let with =
            |action: &str, note: &str| PlanStep { notes: vec![note.into()], ..step(action, kind, name) };
        match (old.get(name), new.get(name)) {
            (None, _) => Some(step("create", kind, name)),
            (_, None) => Some(PlanStep {
                dangers: vec!["Its content is deleted.".into()],
                ..step("remove", kind, name)
            }),
            (Some(old), Some(new)) if old.latest() != new.latest() => {
                let dangers = Vec::from_iter(super::undone::undone_rotation(kind, old));
                Some(PlanStep { dangers, ..with("update", "It gets new content.") })
            }
            (Some(old), Some(new)) => (old.spec != new.spec).then(|| with("update", "It gets other labels.")),
        }
    };
    old.keys().chain(new.keys()).copied().collect::<BTreeSet<_>>().iter().filter_map(differs).collect()
}

fn networks(before: &View, after: &View, stack: &str) -> Vec<PlanStep> {
    let [old, new] = [before, after].map(|view| {
        let own = view
            .networks()
            .filter(|it| !it.removing && it.spec.labels.get(STACK_LABEL).is_some_and(|label| label == stack));
        own.map(|network| &network.spec.name).collect::<BTreeSet<_>>()
    });
    let created = new.difference(&old).map(|name| step("create", "network", name));
    created.chain(old.difference(&new).map(|name| step("remove", "network", name))).collect()
}

pub(super) fn step(action: &str, kind: &str, name: &str) -> PlanStep {
    PlanStep { action: action.into(), kind: kind.into(), name: name.into(), ..PlanStep::default() }
}
