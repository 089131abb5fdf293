//! Lists, pauses and renews routes, and promotes canaries. Docker's API has no such calls.

use axum::Json;
use axum::extract::Path;
use skep_api_base::context::api::Api;
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_api_base::views::routes::all;
use skep_rest::{RouteAuthority, RouteStatus, RoutesChanged, UpdatesChanged};

/// `GET /routes`.
pub(crate) async fn list(api: Api) -> Result<Json<Vec<RouteStatus>>, Refusal> {
    let view = api.reading().await?.view();
    Ok(Json(all(&api, &view).await))
}

/// `GET /routes/ca`.
pub(crate) async fn authority(api: Api) -> Result<Json<RouteAuthority>, Refusal> {
    Ok(Json(RouteAuthority { certificate: api.reading().await?.control.route_authority().await? }))
}

/// `POST /routes/pause?route=` and `POST /routes/resume?route=`.
pub(crate) async fn pause<const PAUSE: bool>(
    api: Api,
    params: Params,
) -> Result<Json<RoutesChanged>, Refusal> {
    let control = api.reading().await?.control;
    Ok(Json(RoutesChanged {
        routes: control.pause_routes(params.get("route").unwrap_or_default(), PAUSE).await?,
    }))
}

/// `POST /routes/renew?route=`.
pub(crate) async fn renew(api: Api, params: Params) -> Result<Json<RoutesChanged>, Refusal> {
    let control = api.reading().await?.control;
    Ok(Json(RoutesChanged {
        routes: vec![control.renew_certificate(params.get("route").unwrap_or_default()).await?],
    }))
}

/// `POST /services/{id}/promote`.
pub(crate) async fn promote(api: Api, Path(name): Path<String>) -> Result<Json<UpdatesChanged>, Refusal> {
    Ok(Json(UpdatesChanged { services: vec![api.reading().await?.control.promote_canary(&name).await?] }))
}
