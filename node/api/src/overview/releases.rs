//! Shows the settings of services, and the releases that are still known.

use std::collections::BTreeMap;

use axum::Json;
use axum::extract::{Path, State};
use skep_model::{NetworkTarget, ServiceId, ServiceSpec, Timestamp};
use skep_rest::{Release, ServiceDetails, SpecChange};
use skep_store::View;

use super::rows::seconds;
use crate::api::Api;
use crate::refusal::Refusal;

/// `GET /overview/services/{id}`.
pub(crate) async fn details(
    State(api): State<Api>,
    Path(reference): Path<String>,
) -> Result<Json<ServiceDetails>, Refusal> {
    let view = api.managing()?.view();
    let service = view.find_service(&reference)?;
    let mut releases = known(&view, |id| id == service.id);
    for release in &mut releases {
        // A revision has the number of replicas of its time, which is no part of a release.
        let revision = view.revision(service.id, release.version);
        let spec = revision.map(|revision| ServiceSpec::clone(&revision.spec).scaled_like(&service.spec));
        release.spec = spec.map(|spec| with_names(&view, &spec));
    }
    Ok(Json(ServiceDetails {
        spec: with_names(&view, &service.spec),
        rollback: service.rollback_spec().map(|spec| with_names(&view, &spec)),
        releases,
    }))
}

/// `GET /overview/releases`: those of all services.
pub(crate) async fn releases(State(api): State<Api>) -> Result<Json<Vec<Release>>, Refusal> {
    let view = api.managing()?.view();
    Ok(Json(known(&view, |id| view.service(id).is_some())))
}

/// The service with this name in two views.
pub(crate) fn spec_change(before: &View, after: &View, name: &str) -> SpecChange {
    let spec = |view: &View| view.service_named(name).map(|service| with_names(view, &service.spec));
    SpecChange { before: spec(before), after: spec(after) }
}

/// Sorted by service and version. A release whose revision is gone dates from its first recorded task.
fn known(view: &View, is_wanted: impl Fn(ServiceId) -> bool) -> Vec<Release> {
    let revisions = view
        .revisions()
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
    });
    all.collect()
}

/// Ids mean nothing to a reader, and those of new objects differ from one plan to the next.
fn with_names(view: &View, spec: &ServiceSpec) -> skep_rest::ServiceSpec {
    let mut spec = spec.clone();
    for attachment in &mut spec.task.networks {
        if let Some(network) = attachment.target.id().and_then(|id| view.network(id)) {
            attachment.target = NetworkTarget::Name(network.spec.name.clone());
        }
    }
    spec.task.container.secrets.iter_mut().for_each(|secret| secret.id = None);
    spec.task.container.configs.iter_mut().for_each(|config| config.id = None);
    (&spec).into()
}
