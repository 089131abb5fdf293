//! The calls that turn a connection into gRPC.

use std::convert::Infallible;
use std::error::Error;

use axum::extract::Request;
use axum::http::{HeaderValue, header};
use axum::response::Response;
use futures::FutureExt;
use hyper::service::service_fn;
use hyper_util::rt::{TokioExecutor, TokioIo};
use skep_api_base::context::api::Api;
use skep_api_base::context::uses::Uses;
use skep_api_base::http::hijack::{Connection, switching, taken_over};
use skep_api_base::http::refusal::Refusal;

use super::control::Control;
use super::sessions::Sessions;
use super::solve::Builder;

type Ended = Result<(), Box<dyn Error + Send + Sync>>;

/// `POST /grpc`: the client calls the daemon.
pub(crate) async fn grpc(builder: Builder, request: Request) -> Result<Response, Refusal> {
    let control = Control::new(builder.clone());
    upgrade(&builder.api, request, async move |connection| {
        let calls = service_fn(move |call| control.clone().answer(call).map(Ok::<_, Infallible>));
        let server = hyper::server::conn::http2::Builder::new(TokioExecutor::new());
        Ok(server.serve_connection(connection, calls).await?)
    })
}

/// `POST /session`: the daemon calls the client.
pub(crate) async fn session(
    api: Api,
    Uses(sessions): Uses<Sessions>,
    request: Request,
) -> Result<Response, Refusal> {
    let id = Sessions::id_in(request.headers()).map_err(|status| Refusal::malformed(status.message()))?;

    upgrade(&api, request, async move |connection| Ok(sessions.serve(id, connection.into_inner()).await?))
}

fn upgrade<F: Future<Output = Ended> + Send>(
    api: &Api,
    request: Request,
    serve: impl FnOnce(TokioIo<Box<dyn Connection>>) -> F + Send + 'static,
) -> Result<Response, Refusal> {
    if request.headers().get(header::UPGRADE).is_none_or(|protocol| protocol != "h2c") {
        return Err(Refusal::malformed("this call needs the header Upgrade: h2c"));
    }
    let (taken, shutdown, env) = (hyper::upgrade::on(request), api.shutdown.clone(), api.env.clone());
    let serving = async move {
        let served = async { serve(TokioIo::new(taken_over(&env, taken).await?)).await };
        if let Some(Err(error)) = shutdown.run_until_cancelled(Box::pin(served)).await {
            tracing::debug!(%error, "a connection of a build has ended");
        }
    };
    api.env.spawn("buildkit", serving).detach();
    let mut response = switching("application/grpc");
    response.headers_mut().insert(header::UPGRADE, HeaderValue::from_static("h2c"));
    Ok(response)
}
