//! Calls of the API: any method, path, parameters and body are answered, and each refusal has a reason. An input is a
//! series of requests to a node that manages a swarm. Each is a line like `POST /services/create?x=1` and a body; a line
//! with `---` ends it.
#![cfg_attr(feature = "libfuzzer", no_main)]

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use http::{Method, Request};
use http_body_util::BodyExt;
use skep_api::testing::{FakeHost, calls};
use skep_fuzz::fuzz_target;
use skep_manager::ControlApi;
use skep_rest::ErrorMessage;
use skep_runtime::Env;
use skep_store::testing::DirectProposer;
use tokio::runtime::{Builder, Runtime};
use tower::ServiceExt;

/// How long an answer is read. Some have no end, such as that of `/events`. The runtime's time passes as soon as nothing
/// is left to do.
const READING: Duration = Duration::from_secs(1);

thread_local! {
    /// Making the list of calls takes longer than most of them.
    static NODE: (Runtime, Arc<FakeHost>, Router) = {
        let runtime = Builder::new_current_thread().enable_time().start_paused(true).build().expect("a runtime");
        let host = Arc::new(FakeHost::default());
        let calls = runtime.block_on(async { calls(host.clone(), Env::real()) });
        (runtime, host, calls)
    };
}

fuzz_target!(|text: &str| {
    let requests: Vec<_> = text.split("\n---\n").filter_map(request).collect();
    if requests.is_empty() {
        return;
    }
    NODE.with(|(runtime, host, calls)| runtime.block_on(answer(host, calls, requests)));
});

/// Answers the requests, beginning with an empty node and swarm.
async fn answer(host: &FakeHost, calls: &Router, requests: Vec<Request<Body>>) {
    *host.node() = FakeHost::default().node().clone();
    let env = Env::real();
    let writer = DirectProposer::writer(env.clone());
    host.found_swarm(ControlApi::new(env, writer.clone()), &writer).await.expect("it is empty");
    for request in requests {
        let is_head = request.method() == Method::HEAD;
        let answered = tokio::time::timeout(READING, calls.clone().oneshot(request)).await;
        let Ok(Ok(answer)) = answered else { continue };
        let status = answer.status();
        let body = tokio::time::timeout(READING, answer.into_body().collect()).await;
        if status.as_u16() < 400 || is_head {
            continue;
        }
        // Clients show the reason.
        let body = body.expect("an error has an end").expect("it is whole").to_bytes();
        let error: ErrorMessage =
            serde_json::from_slice(&body).unwrap_or_else(|_| panic!("{status} without a reason: {body:?}"));
        assert!(!error.message.is_empty(), "{status}");
    }
}

fn request(text: &str) -> Option<Request<Body>> {
    let (line, body) = text.split_once('\n').unwrap_or((text, ""));
    let (method, path) = line.split_once(' ')?;
    Request::builder().method(method).uri(path).body(Body::from(body.to_owned())).ok()
}
