//! Lists, plans, deploys and removes stacks. Docker's API has no such calls.

use std::collections::BTreeMap;

use axum::Json;
use axum::extract::Path;
use axum::response::{IntoResponse, Response};
use skep_api_base::context::api::Api;
use skep_api_base::host::daemon::DaemonHost;
use skep_api_base::host::images::ImageHost;
use skep_api_base::host::registries::RegistryHost;
use skep_api_base::host::volumes::VolumeHost;
use skep_api_base::http::body::JsonBody;
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_api_base::plan::{between_views, differences, shown_findings, side_effects};
use skep_api_base::uses;
use skep_api_base::views::routes::{FailingRequests, REQUESTS_UNKNOWN, failing_requests};
use skep_api_monitoring::monitoring::overview::spec_change;
use skep_manager::access::may_reuse_images;
use skep_manager::controlapi::Ticket;
use skep_manager::health::{Shortfall, problems};
use skep_manager::intent::stacks::{DeployStack, RemoveStack};
use skep_manager::intent::{Decision, Finding, FindingCode};
use skep_manager::{ProjectOrigin, RevisionRequest, StackRequest, current_revision, stack_state};
use skep_model::Timestamp;
use skep_rest::{
    ContentsDeployed, PlanStep, SettingChange, StackDeploy, StackDeployed, StackInspect, StackPlan,
    StackRemoved, StackSummary, StackTicket,
};
use skep_store::View;

use crate::access::prove_images;
use crate::resources::batch::Batch;
use crate::resources::intents::{self, Run};
use crate::resources::published_ports::check_ports;
use crate::resources::services::logins;

uses! {
    /// What checks the images, ports and paths of a stack on this node.
    pub(crate) StackChecks { registries: dyn RegistryHost, daemon: dyn DaemonHost, images: dyn ImageHost, volumes: dyn VolumeHost }
}

/// `GET /stacks`.
pub(crate) async fn list(api: Api, params: Params) -> Result<Json<Vec<StackSummary>>, Refusal> {
    let filters = params.filters(&["name"])?;
    let view = api.reading().await?.view();
    let failing =
        if api.has_no_quorum() { None } else { failing_requests(&*api.swarm, &view, api.env.now()).await };
    let is_gone = |name: &str| view.is_removed_stack(name) && view.stack_networks(name).is_empty();
    let names = view.stack_names().into_iter().filter(|name| filters.prefix("name", name) && !is_gone(name));
    Ok(Json(names.map(|name| summary(&view, name, failing.as_ref(), api.env.now())).collect()))
}

/// `GET /stacks/{name}`.
pub(crate) async fn inspect(api: Api, Path(name): Path<String>) -> Result<Json<StackInspect>, Refusal> {
    let view = api.reading().await?.view();
    let stack = view.stack_named(&name);
    if stack.is_none() && !view.stack_names().contains(&name) {
        return Err(Refusal::not_found(format!("nothing found in stack: {name}")));
    }
    let failing =
        if api.has_no_quorum() { None } else { failing_requests(&*api.swarm, &view, api.env.now()).await };
    let summary = summary(&view, name, failing.as_ref(), api.env.now());
    Ok(Json(StackInspect::new(summary, stack.map(|stack| &**stack))))
}

/// `GET /stacks/{name}/ticket`. The stack need not exist.
pub(crate) async fn ticket(api: Api, Path(name): Path<String>) -> Result<Json<StackTicket>, Refusal> {
    let Ticket { revision, at } = Ticket::new(&api.reading().await?.control.view(), &name, api.env.now());
    Ok(Json(StackTicket { revision, time_nano: at.as_nanos() }))
}

/// `PUT /stacks/{name}`.
pub(crate) async fn deploy(
    checks: StackChecks,
    run: Run,
    batch: Batch,
    Path(name): Path<String>,
    JsonBody(mut request): JsonBody<StackDeploy>,
) -> Result<Json<StackDeployed>, Refusal> {
    let paths = std::mem::take(&mut request.reads);
    let control = checks.api.managing()?.control;
    let (intent, mut warnings) = intent(&checks, request, &name).await?;
    let decision =
        run.of(&control, &intent).await.map_err(|refusal| explained(refusal, &intent, &control.view()))?;
    let reported = decision.findings.iter().filter(|finding| finding.is_reported());
    let (notes, others): (Vec<_>, Vec<_>) = reported.partition(|finding| finding.code.is_note());
    warnings.extend(others.into_iter().map(ToString::to_string).chain(side_effects(&decision, &name)));
    let notes = notes.into_iter().map(ToString::to_string).collect();
    // The deployment is made, whatever becomes of these. The caller can ask again.
    let reads = if decision.outcome.is_unchanged() {
        batch.read(paths).await.unwrap_or_default()
    } else {
        Vec::new()
    };
    Ok(Json(StackDeployed { notes, reads, ..deployed(&decision, warnings) }))
}

/// `POST /stacks/{name}/plan`, with the body of a deployment.
pub(crate) async fn plan(
    checks: StackChecks,
    Path(name): Path<String>,
    JsonBody(request): JsonBody<StackDeploy>,
) -> Result<Json<StackPlan>, Refusal> {
    let control = checks.api.reading().await?.control;
    let (intent, mut warnings) = intent(&checks, request, &name).await?;
    // Ports, names and the room on nodes depend on all stacks. Only this one's steps are shown.
    let view = control.view();
    let decision =
        control.dry_run(&view, &intent).map_err(|error| explained(error.into(), &intent, &view))?;
    let after = decision.after_success(&decision.outcome.removed);
    // The steps have those about the services that change.
    let is_lasting = |finding: &&Finding| {
        finding.is_reported()
            && !finding.code.is_note()
            && decision.outcome.unchanged.contains(&finding.subject)
    };
    warnings.extend(decision.findings.iter().filter(is_lasting).map(ToString::to_string));
    let result = StackDeployed { recorded: false, ..deployed(&decision, warnings) };
    let Decision { before, findings, outcome: done, .. } = decision;
    let mut steps = between_views(&before, &after, &name, &findings, control.now());
    for step in
        steps.iter_mut().filter(|step| step.kind == "service" && done.kept.binary_search(&step.name).is_ok())
    {
        step.notes.push("It is not in the file; pruning would remove it.".into());
    }
    steps.extend(policy_step(&before, &after, &name));
    let changed = |name: &String| {
        Some((name.clone(), differences(&before.service_named(name)?.spec, &after.service_named(name)?.spec)))
    };
    let touched = done.created.iter().chain(&done.updated).chain(&done.removed);
    Ok(Json(StackPlan {
        specs: touched.map(|name| (name.clone(), spec_change(&before, &after, name))).collect(),
        changes: done.updated.iter().filter_map(changed).collect(),
        base_revision: current_revision(&before, &name),
        steps,
        findings: shown_findings(&findings),
        may_reuse_images: may_reuse_images(&after, &name),
        result,
    }))
}

/// Says why a project mounts a path of the host, since the grant that it lacks may be for that.
fn explained(mut refusal: Refusal, intent: &DeployStack, view: &View) -> Refusal {
    if refusal.is_denial()
        && let Ok((_, findings)) = intent.completed_spec(view)
    {
        let unsent = findings
            .iter()
            .filter(|finding| matches!(finding.code, FindingCode::UnsentPath | FindingCode::EmptyPath));
        refusal.message.extend(unsent.map(|finding| format!("\n{finding}")));
    }
    refusal
}

/// The change of the `x-skep` at the top of the file.
fn policy_step(before: &View, after: &View, name: &str) -> Option<PlanStep> {
    let [old, new] = [before.stack_named(name)?, after.stack_named(name)?].map(|stack| {
        let policy = stack.spec.release.unwrap_or_default();
        [
            Some(if policy.rolls_back { "rollback" } else { "pause" }.to_owned()),
            policy.timeout.map(|limit| format!("{limit:?}")),
        ]
    });
    let pairs = ["x-skep.on_failure", "x-skep.timeout"]
        .into_iter()
        .zip(old.into_iter().zip(new))
        .filter(|(_, (old, new))| old != new);
    let changes: Vec<_> = pairs
        .map(|(field, (before, after))| SettingChange {
            field: field.into(),
            before,
            after,
            ..SettingChange::default()
        })
        .collect();
    (!changes.is_empty()).then(|| PlanStep {
        action: "update".into(),
        kind: "stack".into(),
        name: name.into(),
        changes,
        ..PlanStep::default()
    })
}

fn origin(request: &StackDeploy) -> Option<ProjectOrigin> {
    let origin = request.origin.as_ref()?;
    Some(ProjectOrigin { node: origin.node_id.parse().ok(), is_local: origin.local })
}

/// The intent of a request, and the warnings of the checks that take I/O.
async fn intent(
    checks @ StackChecks { api, registries, daemon, .. }: &StackChecks,
    mut request: StackDeploy,
    name: &str,
) -> Result<(DeployStack, Vec<String>), Refusal> {
    let (own_logins, step_logins) = (request.registry_logins.clone(), request.step_logins.clone());
    let ticket =
        request.ticket.map(|it| Ticket { revision: it.revision, at: Timestamp::from_nanos(it.time_nano) });
    let revision = RevisionRequest {
        message: request.message.clone(),
        if_revision: request.if_revision,
        ticket,
        ..RevisionRequest::default()
    };
    let (accepts_unhealthy, prune, origin) = (request.accepts_unhealthy, request.prune, origin(&request));
    let (recreate, left_out, scaled) =
        (request.recreate.clone(), request.left_out.clone(), request.scaled.clone());
    let sent_project = request.project.take();
    let spec = request.into_spec(name)?;
    if let Some(other) = recreate.iter().find(|name| spec.services.iter().all(|it| it.name != **name)) {
        return Err(Refusal::malformed(format!("Recreate: the request has no service {other}")));
    }
    let mut registry_logins = BTreeMap::new();
    for service in &spec.services {
        let sent = step_logins.get(&service.name).into_iter().flatten().chain(own_logins.get(&service.name));
        registry_logins.insert(service.name.clone(), logins::sent_with(service, sent));
    }
    let project = match sent_project {
        Some(sent) => Some(super::project::read(checks, sent, &spec, origin.unwrap_or_default()).await?),
        None => None,
    };
    let single_files = super::paths::single_files(api, &spec).await?;
    let request = StackRequest {
        spec,
        registry_logins: registry_logins.clone(),
        revision,
        recreate,
        accepts_unhealthy,
        prune,
        left_out,
        scaled,
        origin,
        project,
        single_files,
    };
    let (intent, view) =
        (DeployStack::new(request, &|| api.env.random().id()), api.managing()?.control.view());
    // The write refuses an image without a proof, should it decide on other ones.
    let (spec, _) = intent.completed_spec(&view)?;
    prove_images(api, &**registries, &spec.services, |service| registry_logins.get(&service.name)).await?;
    let mut warnings = check_ports(&**daemon, &view, &spec.services).await?;
    for service in &spec.services {
        if let Some(sent) = registry_logins.get(&service.name) {
            warnings.extend(logins::unused(service, sent));
        }
    }
    Ok((intent, warnings))
}

fn deployed(decision: &Decision<skep_manager::StackDeployed>, warnings: Vec<String>) -> StackDeployed {
    let done = decision.outcome.clone();
    let is_replaced = |name: &&String| {
        let [old, new] = [&decision.before, &decision.after].map(|view| {
            view.service_named(name)
                .map(|service| (&service.spec.task.container, service.spec.task.force_update))
        });
        old != new
    };
    StackDeployed {
        revision: done.revision,
        recorded: done.is_recorded,
        replaced: done.updated.iter().filter(is_replaced).cloned().collect(),
        created: done.created,
        updated: done.updated,
        unchanged: done.unchanged,
        removed: done.removed,
        kept: done.kept,
        networks: done.networks,
        secrets: contents(done.secrets),
        configs: contents(done.configs),
        warnings,
        notes: Vec::new(),
        reads: Vec::new(),
    }
}

fn contents(done: skep_manager::ContentsDeployed) -> ContentsDeployed {
    ContentsDeployed { created: done.created, updated: done.updated, removed: done.removed }
}

/// `DELETE /stacks/{name}`.
pub(crate) async fn remove(api: Api, run: Run, Path(name): Path<String>) -> Result<Response, Refusal> {
    let decision = run.of(&api.reading().await?.control, &RemoveStack { name: name.clone() }).await?;
    if run.is_dry {
        return Ok(intents::plan(&api, &decision, &name, decision.outcome.warnings.clone()));
    }
    let mut warnings = intents::warnings(&decision);
    let gone = decision.outcome;
    warnings.extend(gone.warnings);
    let removed = StackRemoved {
        services: gone.services,
        networks: gone.networks,
        warnings,
        secrets: gone.secrets,
        configs: gone.configs,
    };
    Ok(Json(removed).into_response())
}

fn summary(view: &View, name: String, failing: Option<&FailingRequests>, now: Timestamp) -> StackSummary {
    let state = stack_state(view, &name);
    let (mut status, mut reason) = (state.to_string(), state.reason().to_owned());
    let shortfalls = view.stack_services(&name).into_iter().filter_map(|service| {
        Some((&service.spec.name, Shortfall::of(view, service, &problems(view, service, now), now)?))
    });
    let trouble = match shortfalls.min_by_key(|(service, shortfall)| (!shortfall.is_outage(), *service)) {
        Some((service, worst)) => Some((worst.code(), worst.headline(service))),
        None => {
            let errors = view.stack_services(&name).into_iter().find_map(|service| failing?.get(&service.id));
            errors.map(|errors| ("degraded", errors.failed.clone()))
        }
    };
    if let Some((code, headline)) = trouble {
        if state == skep_manager::StackState::Deployed {
            status = code.into();
        }
        let separator = if reason.is_empty() { "" } else { "; " };
        reason = format!("{reason}{separator}{headline}");
    }
    if reason.is_empty() && failing.is_none() && view.stack_services(&name).iter().any(|it| it.has_routes()) {
        reason = REQUESTS_UNKNOWN.into();
    }
    StackSummary {
        status,
        reason,
        services: u64::try_from(view.stack_services(&name).len()).unwrap_or(u64::MAX),
        revision: current_revision(view, &name),
        name,
    }
}
