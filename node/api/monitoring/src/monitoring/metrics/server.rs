//! Answers `GET /metrics`. Whoever reaches the port may ask, so connections are few and short.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use axum::http::{Method, Request, StatusCode, header};
use axum::response::{IntoResponse, Response};
use futures::StreamExt;
use hyper::server::conn::http1;
use hyper_util::rt::TokioIo;
use skep_api_base::host::parts::Host;
use skep_runtime::{Env, Latest};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Mutex;
use tokio_stream::wrappers::TcpListenerStream;

use super::sheet::Sheet;
use super::{node, routes, swarm};

const CONNECTIONS_MAX: usize = 64;
/// A connection that has sent no request gives way when this many newer ones have come, so that idle connections cannot
/// take all places.
const OVERTAKEN_BY: u64 = 32;
/// How long it may still send its request then.
const LAST_CHANCE: Duration = Duration::from_millis(200);
/// Time for a request and its answer. It is also how long Prometheus waits by default.
const PATIENCE: Duration = Duration::from_secs(10);
/// Pause after a connection could not be accepted.
const ACCEPT_PAUSE: Duration = Duration::from_secs(1);
const OPEN_METRICS: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";

/// Serves the node's metrics until it is dropped.
pub async fn serve_metrics(host: Host, env: Env, listener: TcpListener) {
    // One answer is made at a time, so that callers cannot take all threads of the daemon.
    let turn = Mutex::new(());
    let count = Latest::new(0_u64);
    let serve = |accepted| async {
        let Ok(stream) = accepted else { return env.sleep(ACCEPT_PAUSE).await };
        count.update(|count| *count += 1);
        let (own, asked) = (count.get(), AtomicBool::new(false));
        let gives_way = async {
            count.until(|count| *count >= own + OVERTAKEN_BY).await;
            env.sleep(LAST_CHANCE).await;
            if asked.load(Ordering::Relaxed) {
                std::future::pending::<()>().await;
            }
        };
        tokio::select! {
            biased;
            _ = env.timeout(PATIENCE, connection(&host, &env, (&turn, &asked), stream)) => {}
            () = gives_way => {}
        }
    };
    TcpListenerStream::new(listener).for_each_concurrent(CONNECTIONS_MAX, serve).await;
}

/// Answers one request. `asked` is set when it has arrived.
async fn connection(
    host: &Host,
    env: &Env,
    (turn, asked): (&Mutex<()>, &AtomicBool),
    stream: TcpStream,
) -> hyper::Result<()> {
    let service = hyper::service::service_fn(|request: Request<_>| async move {
        asked.store(true, Ordering::Relaxed);
        match (request.method(), request.uri().path()) {
            (&Method::GET | &Method::HEAD, "/metrics") => {
                let answers = swarm::LeaderAnswers::ask(host, env).await;
                let _turn = turn.lock().await;
                answer(host, env, answers).await
            }
            _ => Ok((StatusCode::NOT_FOUND, "This port has only /metrics.\n").into_response()),
        }
    });
    http1::Builder::new().keep_alive(false).serve_connection(TokioIo::new(stream), service).await
}

async fn answer(host: &Host, env: &Env, answers: swarm::LeaderAnswers) -> Result<Response, std::fmt::Error> {
    let mut sheet = Sheet::default();
    node::daemon(&mut sheet, host);
    node::usage(&mut sheet, &host.monitoring.reading().await);
    routes::requests(&mut sheet, &host.monitoring.route_traffic());
    swarm::all(&mut sheet, host, answers, env);
    Ok(([(header::CONTENT_TYPE, OPEN_METRICS)], sheet.text()?).into_response())
}
