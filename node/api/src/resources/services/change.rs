//! Creates, updates, stops and removes services.

use std::slice;

use axum::Json;
use axum::extract::Path;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use serde_json::Value;
use skep_api_base::context::api::Api;
use skep_api_base::host::daemon::DaemonHost;
use skep_api_base::host::registries::RegistryHost;
use skep_api_base::host::volumes::VolumeHost;
use skep_api_base::http::body::JsonBody;
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_api_base::uses;
use skep_manager::intent::Decision;
use skep_manager::intent::services::{
    CreateService, RemoveService, RestartService, RollBackService, StopService, UpdateService,
};
use skep_manager::{RollbackOptions, ServiceRequest};
use skep_model::ServiceId;
use skep_rest::{AuthConfig, ServiceCreated, ServiceSpec, ServiceUpdated};

use super::logins;
use crate::access::prove_images;
use crate::resources::images::registries::RegistryLogin;
use crate::resources::intents::{self, Run};
use crate::resources::published_ports::check_ports;

uses! {
    /// What checks the images, ports and paths of a service's spec on this node.
    pub(crate) SpecChecks { registries: dyn RegistryHost, daemon: dyn DaemonHost, volumes: dyn VolumeHost }
}

/// `POST /services/create`.
pub(crate) async fn create(
    checks: SpecChecks,
    run: Run,
    RegistryLogin(login): RegistryLogin,
    JsonBody(spec): JsonBody<ServiceSpec>,
) -> Result<(StatusCode, Json<ServiceCreated>), Refusal> {
    let control = checks.api.managing()?.control;
    let (request, mut warnings) = checked(&checks, spec, login).await?;
    let intent = CreateService::new(request, &|| checks.api.env.random().id())?;
    let decision = run.of(&control, &intent).await?;
    warnings.extend(intents::warnings(&decision));
    Ok((StatusCode::CREATED, Json(ServiceCreated { id: decision.outcome.to_string(), warnings })))
}

/// `POST /services/{id}/update?version=`. `rollback=previous` uses the previous spec instead of the one in
/// the body, and `restart=1` restarts the release that runs: with `dead=1`, only its replicas that are down.
pub(crate) async fn update(
    checks: SpecChecks,
    run: Run,
    Path(reference): Path<String>,
    params: Params,
    RegistryLogin(login): RegistryLogin,
    JsonBody(sent): JsonBody<Value>,
) -> Result<Response, Refusal> {
    let (api, managing) = (&checks.api, checks.api.reading().await?);
    let version = Some(version(&params, "service")?);
    // The gate has checked whose the service is, and nothing of it is shown.
    let view = managing.control.view();
    let service = view.find_service(&reference)?;
    let reference = service.id.to_string();
    match params.get("rollback") {
        None if params.flag("restart") => {
            let intent = RestartService { reference, only_dead: params.flag("dead") };
            Ok(answer(api, &run, &run.of(&managing.control, &intent).await?, Vec::new()))
        }
        None | Some("none") => {
            // As the caller has read it, which may be with hidden values.
            let current = ServiceSpec::from(&*managing.view().find_service(&reference)?.spec);
            let (request, warnings) =
                checked(&checks, ServiceSpec::read_update(&sent, &current)?, login).await?;
            let intent = UpdateService::new(&reference, version, request)?;
            Ok(answer(api, &run, &run.of(&managing.control, &intent).await?, warnings))
        }
        Some("previous") => {
            let previous = service.previous_spec.as_deref().map_or(&[][..], slice::from_ref);
            let mut warnings = check_ports(&*checks.daemon, &view, previous).await?;
            let options = RollbackOptions {
                lift_restrictions: params.flag("liftRestrictions"),
                restore_secrets: params.flag("restoreSecrets"),
            };
            let intent = RollBackService { reference, version, options };
            let intent = intents::following(api, &*checks.volumes, intent).await?;
            let decision = run.of(&managing.control, &intent).await?;
            warnings.extend(decision.outcome.iter().cloned());
            Ok(answer(api, &run, &decision, warnings))
        }
        Some(other) => {
            Err(Refusal::malformed(format!("invalid value '{other}' for rollback: use previous or none")))
        }
    }
}

/// The request for a spec, and the warnings of the checks that take I/O.
async fn checked(
    SpecChecks { api, registries, daemon, .. }: &SpecChecks,
    spec: ServiceSpec,
    login: Option<AuthConfig>,
) -> Result<(ServiceRequest, Vec<String>), Refusal> {
    let has_order = spec.update_config.as_ref().is_some_and(|config| !config.order.is_empty());
    let mut spec = skep_model::ServiceSpec::try_from(spec)?;
    if !has_order {
        spec.choose_order_for_routes();
    }
    let logins = logins::sent_with(&spec, &login);
    prove_images(api, &**registries, slice::from_ref(&spec), |_| Some(&logins)).await?;
    let mut warnings =
        check_ports(&**daemon, &api.managing()?.control.view(), slice::from_ref(&spec)).await?;
    warnings.extend(logins::unused(&spec, &logins));
    Ok((ServiceRequest { spec, logins }, warnings))
}

fn answer<T>(api: &Api, run: &Run, decision: &Decision<T>, mut warnings: Vec<String>) -> Response {
    if run.is_dry {
        return intents::plan(api, decision, "", warnings);
    }
    warnings.extend(intents::warnings(decision));
    Json(ServiceUpdated { warnings }).into_response()
}

/// `DELETE /services/{id}?with=`. As in Docker, the answer is empty, unless there are warnings.
pub(crate) async fn remove(
    api: Api,
    run: Run,
    Path(reference): Path<String>,
    params: Params,
) -> Result<Response, Refusal> {
    let with = with(&params)?;
    let decision = run.of(&api.reading().await?.control, &RemoveService { reference, with }).await?;
    if !run.is_dry && intents::warnings(&decision).is_empty() {
        return Ok(StatusCode::OK.into_response());
    }
    Ok(answer(&api, &run, &decision, Vec::new()))
}

/// `POST /services/{id}/stop?with=`.
pub(crate) async fn stop(
    api: Api,
    run: Run,
    Path(reference): Path<String>,
    params: Params,
) -> Result<Response, Refusal> {
    let intent = StopService { reference, with: with(&params)? };
    Ok(answer(&api, &run, &run.of(&api.reading().await?.control, &intent).await?, Vec::new()))
}

/// The parameter `with`: further services that change in the same transaction.
fn with(params: &Params) -> Result<Vec<ServiceId>, Refusal> {
    let id = |text: &str| {
        text.parse().map_err(|_| {
            Refusal::malformed(format!("invalid value '{text}' for with: use the full id of a service"))
        })
    };
    params.all("with").map(id).collect()
}

/// The parameter `version`: the version of the object that the client has read.
pub(crate) fn version(params: &Params, object: &str) -> Result<u64, Refusal> {
    let text = params.get("version").unwrap_or_default();
    text.parse().map_err(|_| {
        Refusal::malformed(format!(
            "invalid {object} version '{text}': read the {object} and send its Version.Index as ?version="
        ))
    })
}
