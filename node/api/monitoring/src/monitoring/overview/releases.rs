//! Shows the settings of services, and the releases that are still known.

use std::collections::BTreeMap;

use axum::Json;
use axum::extract::Path;
use skep_api_base::context::api::Api;
use skep_api_base::http::refusal::Refusal;
use skep_api_base::plan::{changes, settings, with_names};
use skep_model::{OperatorSettings, ServiceId, ServiceSpec, Timestamp};
use skep_rest::{Release, ServiceDetails, SpecChange};
use skep_store::View;

use super::rows::seconds;

/// `GET /overview/services/{id}`.
pub async fn details(api: Api, Path(reference): Path<String>) -> Result<Json<ServiceDetails>, Refusal> {
    let view = api.managing()?.view();
    let service = view.find_service(&reference)?;
    let mut releases = known(&view, |id| id == service.id);
    let mut before: Option<ServiceSpec> = None;
    for release in &mut releases {
        // A revision has the number of replicas of its time, which is no part of a release.
        let revision = view.release(service.id, release.version);
        let spec = revision.map(|revision| {
            let restarts = revision.spec.task.force_update;
            OperatorSettings { restarts, ..OperatorSettings::of(&service.spec) }
                .apply(with_names(&view, &revision.spec))
        });
        release.changes =
            before.as_ref().zip(spec.as_ref()).map(|(before, spec)| changes(&view, Some(before), spec));
        release.spec = spec.as_ref().map(Into::into);
        before = spec;
    }
    let (spec, rollback) = (
        with_names(&view, &service.spec),
        skep_manager::rollback_target(&view, service, Default::default())
            .ok()
            .map(|it| with_names(&view, &it.spec)),
    );
    Ok(Json(ServiceDetails {
        spec: (&spec).into(),
        settings: settings(&spec),
        rollback: rollback.as_ref().map(Into::into),
        rollback_changes: rollback.map(|rollback| changes(&view, Some(&spec), &rollback)).unwrap_or_default(),
        releases,
    }))
}

/// `GET /overview/releases`: those of all services.
pub async fn releases(api: Api) -> Result<Json<Vec<Release>>, Refusal> {
    let view = api.managing()?.view();
    Ok(Json(known(&view, |id| view.service(id).is_some())))
}

/// The service with this name in two views.
pub fn spec_change(before: &View, after: &View, name: &str) -> SpecChange {
    let spec = |view: &View| view.service_named(name).map(|service| shown(view, &service.spec));
    SpecChange { before: spec(before), after: spec(after) }
}

/// Sorted by service and version. A release whose revision is gone dates from its first recorded task.
fn known(view: &View, is_wanted: impl Fn(ServiceId) -> bool) -> Vec<Release> {
    let revisions = view
        .releases()
        .map(|it| ((it.service, it.spec_version), it.meta.created_at, &it.spec.task.container.image));
    let records = view.task_records().map(|it| ((it.service, it.spec_version), it.made_at, &it.image));
    let mut first = BTreeMap::<(ServiceId, u64), (Timestamp, &String)>::new();
    for (key, at, image) in revisions.chain(records).filter(|(key, ..)| is_wanted(key.0)) {
        first.entry(key).and_modify(|entry| entry.0 = entry.0.min(at)).or_insert((at, image));
    }
    let all = first.into_iter().map(|((service, version), (at, image))| Release {
        service: service.to_string(),
        version,
        at: seconds(at),
        image: image.clone(),
        spec: None,
        changes: None,
    });
    all.collect()
}

fn shown(view: &View, spec: &ServiceSpec) -> skep_rest::ServiceSpec {
    (&with_names(view, spec)).into()
}
