//! Lists jobs with their runs, and starts and stops runs. Docker's API has no such calls.

use axum::Json;
use axum::extract::Path;
use axum::http::StatusCode;
use futures::StreamExt;
use skep_api_base::context::api::Api;
use skep_api_base::context::uses::Uses;
use skep_api_base::host::images::ImageHost;
use skep_api_base::host::registries::ImagePull;
use skep_api_base::host::registries::RegistryHost;
use skep_api_base::http::refusal::Refusal;
use skep_manager::current_run;
use skep_manager::images::RegistryLogins;
use skep_model::{RunRecord, Service};
use skep_rest::{Job, Run, RunNumber, next_run};
use skep_store::View;

/// `GET /jobs`.
pub(crate) async fn list(api: Api) -> Result<Json<Vec<Job>>, Refusal> {
    let view = api.reading().await?.view();
    Ok(Json(
        view.services()
            .filter(|service| service.spec.mode.is_job())
            .map(|service| shown(&view, service))
            .collect(),
    ))
}

/// `GET /jobs/{id}`.
pub(crate) async fn inspect(api: Api, Path(reference): Path<String>) -> Result<Json<Job>, Refusal> {
    let view = api.reading().await?.view();
    let service = view.find_service(&reference)?;
    if !service.spec.mode.is_job() {
        return Err(Refusal::malformed(format!("service {} is not a job", service.spec.name)));
    }
    Ok(Json(shown(&view, service)))
}

/// `POST /jobs/{id}/run`.
pub(crate) async fn run(api: Api, Path(reference): Path<String>) -> Result<Json<RunNumber>, Refusal> {
    Ok(Json(RunNumber { run: api.reading().await?.control.run_job(&reference).await? }))
}

/// `POST /jobs/{id}/stop`.
pub(crate) async fn stop(api: Api, Path(reference): Path<String>) -> Result<Json<RunNumber>, Refusal> {
    Ok(Json(RunNumber { run: api.reading().await?.control.stop_job(&reference).await? }))
}

/// `POST /jobs/{id}/pull`: returns when this manager has the image that it keeps for a scheduled job.
pub(crate) async fn pull(
    api: Api,
    image_host: Uses<dyn ImageHost>,
    registry_host: Uses<dyn RegistryHost>,
    Path(reference): Path<String>,
) -> Result<StatusCode, Refusal> {
    let managing = api.reading().await?;
    // What a role sees has no logins.
    let id = managing.view().find_service(&reference)?.id;
    let service = managing.control.view().find_service(&id.to_string())?.clone();
    drop(managing);
    if let Some(image) = service.prefetched_image()
        && image_host.image(image).await.is_err()
    {
        let login = super::logins::for_image(&RegistryLogins::of(&service), image);
        let pull = ImagePull { image: image.to_owned(), platform: None, all_tags: false, login };
        let mut lines = registry_host.image_pull(pull).await?;
        while let Some(line) = lines.next().await {
            if let Some(error) = line.error {
                return Err(Refusal::new(StatusCode::BAD_GATEWAY, error));
            }
        }
    }
    Ok(StatusCode::NO_CONTENT)
}

fn shown(view: &View, service: &Service) -> Job {
    let current = current_run(view, service);
    let records = service.runs.iter().flat_map(|runs| &runs.records).chain(&current);
    let mut tasks: Vec<_> = view.service_tasks(service.id).collect();
    tasks.sort_by_key(|task| (task.meta.created_at, task.slot));
    let run = |record: &RunRecord| {
        let own =
            tasks.extract_if(.., |task| record.run != 0 && task.spec_version >= record.since_spec_version);
        Run { tasks: own.map(|task| task.id.to_string()).collect(), ..record.into() }
    };
    Job {
        id: service.id.to_string(),
        name: service.spec.name.clone(),
        schedule: service.schedule().map(ToString::to_string).unwrap_or_default(),
        next_run: next_run(service),
        suspended: service.spec.is_suspended(),
        runs: records.rev().map(run).collect(),
    }
}
