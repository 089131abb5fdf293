//! Lists and inspects services.

use std::sync::Arc;

use axum::Json;
use axum::extract::Path;
use skep_api_base::context::api::Api;
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_api_base::views::services::status;
use skep_model::{OperatorSettings, PreStart, TaskState, UpdateConfig, limits};
use skep_rest::{PreStartStatus, ReleaseStatus, Service, ServiceSpec};
use skep_store::View;

const FILTERS: &[&str] = &["id", "name", "label", "mode", "runtime"];
const MODES: &[&str] = &["replicated", "global", "replicated-job", "global-job"];

/// `GET /services`.
pub(crate) async fn list(api: Api, params: Params) -> Result<Json<Vec<Service>>, Refusal> {
    let filters = params.filters(FILTERS)?.with_words("mode", MODES)?;
    let managing = api.reading().await?;
    let view = managing.view();
    let whole = managing.control.view();
    let fits = |service: &&Arc<skep_model::Service>| {
        filters.prefix("id", &service.id.to_string())
            && filters.prefix("name", &service.spec.name)
            && filters.labels("label", &service.spec.labels)
            && filters.any("mode", |mode| mode == service.spec.mode.word())
            && filters.any("runtime", |runtime| runtime == "container")
    };
    let with_status = params.flag("status");
    let found = view.services().filter(fits).map(|service| {
        let service_status = with_status.then(|| status(&view, service));
        Service { service_status, ..shown(&view, &whole, service) }
    });
    Ok(Json(found.collect()))
}

/// `GET /services/{id}?insertDefaults=`.
pub(crate) async fn inspect(
    api: Api,
    Path(reference): Path<String>,
    params: Params,
) -> Result<Json<Service>, Refusal> {
    let managing = api.reading().await?;
    let view = managing.view();
    let service = view.find_service(&reference)?;
    let mut shown = shown(&view, &managing.control.view(), service);
    if params.flag("insertDefaults") {
        insert_defaults(&mut shown.spec, &service.spec);
    }
    Ok(Json(shown))
}

/// Writes out the settings that a spec leaves to their defaults.
fn insert_defaults(spec: &mut ServiceSpec, stored: &skep_model::ServiceSpec) {
    let container = &mut spec.task_template.container_spec;
    container.stop_grace_period.get_or_insert(limits::STOP_GRACE_DEFAULT.as_secs() * 1_000_000_000);
    container.dns_config.get_or_insert_default();
    // A job with these settings would be refused if it were sent back.
    if !stored.mode.is_job() {
        let update = stored.update.unwrap_or_default();
        spec.update_config.get_or_insert_with(|| (&update).into());
        spec.rollback_config
            .get_or_insert_with(|| (&UpdateConfig { order: update.order, ..UpdateConfig::default() }).into());
    }
}

/// A service as JSON, with prefix lengths added to its virtual addresses.
/// Only `whole` has the hidden values by which two releases may differ.
fn shown(view: &View, whole: &View, service: &skep_model::Service) -> Service {
    let mut shown = Service::from(service);
    let proven = whole.service(service.id).and_then(|own| skep_manager::serving_release(whole, own));
    let proven = proven.and_then(|it| view.release(service.id, it.spec_version));
    shown.proven_spec = proven.map(|it| {
        let settings =
            OperatorSettings { restarts: it.spec.task.force_update, ..OperatorSettings::of(&service.spec) };
        Box::new(ServiceSpec::from(&settings.apply(skep_model::ServiceSpec::clone(&it.spec))))
    });
    for (vip, (network, _)) in shown.endpoint.virtual_ips.iter_mut().zip(&service.endpoint.vips) {
        if let Some(subnet) = view.network(*network).and_then(|network| network.subnet) {
            vip.addr = format!("{}/{}", vip.addr, subnet.prefix_bits);
        }
    }
    let releases = &service.releases;
    shown.release_status = Some(ReleaseStatus {
        state: releases.wanted.state.to_string(),
        cause: releases.wanted.cause.to_string(),
        error: releases.wanted.error.to_string(),
        deferred: releases.deferred.is_some(),
        opened_data: !releases.wanted.opened_slots.is_empty(),
        runs_once: skep_manager::runs_once(view, service),
        finished: service.is_finished(),
    });
    shown.pre_start_status = service.pre_start.as_deref().map(|steps| steps_status(view, service, steps));
    shown
}

fn steps_status(view: &View, service: &skep_model::Service, steps: &PreStart) -> PreStartStatus {
    let own = view.service_tasks(service.id.steps()).filter(|task| task.spec_version >= steps.version_of(0));
    let (mut started, waiting): (Vec<_>, Vec<_>) =
        own.partition(|task| task.status.state >= TaskState::Running);
    started.sort_by_key(|task| task.spec_version);
    let why = waiting.iter().find_map(|task| task.status.error.as_ref()).filter(|_| steps.is_running());
    let state = match (steps.has_succeeded(), steps.is_running()) {
        (true, _) => "succeeded",
        (_, true) => "running",
        _ => "failed",
    };
    PreStartStatus {
        state: state.into(),
        message: why.map_or_else(|| steps.summary().to_string(), |why| format!("{}: {why}", steps.summary())),
        tasks: started.iter().map(|task| task.id.to_string()).collect(),
    }
}
