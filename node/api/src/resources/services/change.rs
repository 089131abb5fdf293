//! Creates, updates and removes services.

use std::slice;

use axum::Json;
use axum::extract::Path;
use axum::http::{HeaderMap, StatusCode, header};
use skep_api_base::context::api::Api;
use skep_api_base::host::daemon::DaemonHost;
use skep_api_base::host::registries::RegistryHost;
use skep_api_base::http::body::JsonBody;
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_api_base::uses;
use skep_manager::{RollbackOptions, ServiceRequest};
use skep_model::SUSPENDED_LABEL;
use skep_rest::{ServiceCreated, ServiceSpec, ServiceUpdated};

use super::logins;
use crate::access::prove_images;
use crate::resources::images::registries::RegistryLogin;
use crate::resources::published_ports::check_ports;

uses! {
    /// What checks the images and ports of a service's spec on this node.
    pub(crate) SpecChecks { registries: dyn RegistryHost, daemon: dyn DaemonHost }
}

/// `POST /services/create`.
pub(crate) async fn create(
    SpecChecks { api, registries, daemon }: SpecChecks,
    RegistryLogin(login): RegistryLogin,
    JsonBody(spec): JsonBody<ServiceSpec>,
) -> Result<(StatusCode, Json<ServiceCreated>), Refusal> {
    let managing = api.managing()?;
    let spec = skep_model::ServiceSpec::try_from(spec)?;
    let logins = logins::sent_with(&spec, &login);
    prove_images(&api, &*registries, slice::from_ref(&spec), |_| Some(&logins)).await?;
    let mut warnings = check_ports(&*daemon, &managing.control.view(), slice::from_ref(&spec)).await?;
    warnings.extend(logins::unused(&spec, &logins));
    let request = ServiceRequest { spec, logins };
    let id = managing.control.create_service(request).await?;
    Ok((StatusCode::CREATED, Json(ServiceCreated { id: id.to_string(), warnings })))
}

/// `POST /services/{id}/update?version=`. `rollback=previous` uses the previous spec instead of the one in
/// the body, and `restart=1` restarts the release that runs: with `dead=1`, only its replicas that are down.
pub(crate) async fn update(
    SpecChecks { api, registries, daemon }: SpecChecks,
    Path(reference): Path<String>,
    params: Params,
    headers: HeaderMap,
    RegistryLogin(login): RegistryLogin,
    JsonBody(spec): JsonBody<ServiceSpec>,
) -> Result<Json<ServiceUpdated>, Refusal> {
    let managing = api.reading().await?;
    let version = version(&params, "service")?;
    // The gate has checked whose the service is, and nothing of it is shown.
    let view = managing.control.view();
    let service = view.find_service(&reference)?;
    let id = service.id.to_string();
    let warnings = match params.get("rollback") {
        None if params.flag("restart") && params.flag("dead") => {
            managing.control.restart_dead_replicas(&id).await?;
            Vec::new()
        }
        None if params.flag("restart") => {
            managing.control.restart_service(&id).await?;
            Vec::new()
        }
        None | Some("none") => {
            let spec = if has_dockers_types(&headers) {
                // As the caller has read it, which may be with hidden values.
                let current = ServiceSpec::from(&*managing.view().find_service(&id)?.spec);
                spec.with_extensions_of(&current)
            } else {
                spec
            };
            let mut spec = skep_model::ServiceSpec::try_from(spec)?;
            // `docker stack deploy` sends only the labels of the file.
            if has_dockers_types(&headers)
                && spec.schedule.is_some()
                && !spec.labels.contains_key(SUSPENDED_LABEL)
            {
                spec.copy_label(SUSPENDED_LABEL, &service.spec);
            }
            let logins = logins::sent_with(&spec, &login);
            prove_images(&api, &*registries, slice::from_ref(&spec), |_| Some(&logins)).await?;
            let mut warnings = check_ports(&*daemon, &view, slice::from_ref(&spec)).await?;
            warnings.extend(logins::unused(&spec, &logins));
            let request = ServiceRequest { spec, logins };
            managing.control.update_service(&id, Some(version), request).await?;
            warnings
        }
        Some("previous") => {
            let previous = service.previous_spec.as_deref().map_or(&[][..], slice::from_ref);
            let mut warnings = check_ports(&*daemon, &view, previous).await?;
            let options = RollbackOptions {
                lift_restrictions: params.flag("liftRestrictions"),
                restore_secrets: params.flag("restoreSecrets"),
            };
            warnings.extend(managing.control.rollback_service(&id, Some(version), options).await?);
            warnings
        }
        Some(other) => {
            return Err(Refusal::malformed(format!(
                "invalid value '{other}' for rollback: use previous or none"
            )));
        }
    };
    Ok(Json(ServiceUpdated { warnings }))
}

/// Whether the client is Docker's, or built on its Go library. Others pass on the JSON that they have read.
fn has_dockers_types(headers: &HeaderMap) -> bool {
    let agent = headers.get(header::USER_AGENT).and_then(|agent| agent.to_str().ok()).unwrap_or_default();
    ["Docker-Client/", "Go-http-client/", "moby-client/"].iter().any(|name| agent.contains(name))
}

/// `DELETE /services/{id}`.
pub(crate) async fn remove(api: Api, Path(reference): Path<String>) -> Result<StatusCode, Refusal> {
    api.reading().await?.control.remove_service(&reference).await?;
    Ok(StatusCode::OK)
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
