//! Explains the state of tasks, services, stacks and routes. Docker has no such call.

use axum::Json;
use axum::extract::Path;
use skep_api_base::context::api::Api;
use skep_api_base::http::refusal::Refusal;
use skep_api_monitoring::monitoring::stale_copies::stale_copies;
use skep_api_monitoring::monitoring::why::{add_failing_routes, add_first_failure, explain, explain_url};
use skep_model::Service;
use skep_rest::Why;
use skep_store::View;

/// `GET /why/{name}`.
pub(crate) async fn why(api: Api, Path(reference): Path<String>) -> Result<Json<Why>, Refusal> {
    let view = api.reading().await?.view();
    let explained = explain(&view, &reference, api.env.now());
    let of_url = if explained.is_err() { explain_url(&api, &view, &reference).await } else { None };
    let mut why = of_url.unwrap_or(explained)?;
    add_first_failure(&api, &view, &mut why).await;
    add_failing_routes(&api, &view, &mut why).await;
    add_stale_copies(&api, &view, &mut why).await;
    Ok(Json(why))
}

async fn add_stale_copies(api: &Api, view: &View, why: &mut Why) {
    let services = match why.kind.as_str() {
        "stack" => view.stack_services(&why.name),
        "service" => view.service_named(&why.name).into_iter().collect(),
        _ => return,
    };
    let services: Vec<&Service> = services.into_iter().map(|service| &**service).collect();
    for finding in stale_copies(api, view, &services).await {
        why.reason = format!("{}; {}: {}", why.reason, finding.failed, finding.cause);
        if why.next.is_empty() {
            why.next = finding.fix;
        }
    }
}
