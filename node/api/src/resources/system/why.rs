//! Explains the state of tasks, services, stacks and routes. Docker has no such call.

use axum::Json;
use axum::extract::Path;
use skep_rest::Why;

use crate::context::api::Api;
use crate::http::refusal::Refusal;
use crate::monitoring::why::{add_failing_routes, add_first_failure, explain, explain_url};

/// `GET /why/{name}`.
pub(crate) async fn why(api: Api, Path(reference): Path<String>) -> Result<Json<Why>, Refusal> {
    let view = api.reading().await?.view();
    let explained = explain(&view, &reference, api.env.now());
    let of_url = if explained.is_err() { explain_url(&api, &view, &reference).await } else { None };
    let mut why = of_url.unwrap_or(explained)?;
    add_first_failure(&api, &view, &mut why).await;
    add_failing_routes(&api, &view, &mut why).await;
    Ok(Json(why))
}
