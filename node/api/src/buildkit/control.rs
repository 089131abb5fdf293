//! Answers the gRPC calls of a client.
//!
//! buildx begins a build with `Control.Solve`, names the Dockerfile in `LLBBridge.Solve`, and ends it with
//! `LLBBridge.Return`. Only then is the first call answered.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures::stream::{self, BoxStream};
use futures::{FutureExt, StreamExt, TryFutureExt};
use hyper::body::Incoming;
use hyper::{Request, Response};
use prost::Message;
use skep_api_base::host::builds::BuildEvent;
use skep_rest::image_architecture;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;
use tonic::body::Body;
use tonic_prost::ProstCodec;

use super::jobs::{Job, Jobs, ProgressGuard};
use super::messages::{
    Build, BuildEnded, Capability, Outcome, Platform, Pong, Progress, PruneRequest, Pruned, Reference,
    Return, Solve, Solved, StatusRequest, Worker, Workers,
};
use super::options::{BuildOptions, unsupported};
use super::progress::Vertices;
use super::solve::{self, Builder};
use super::tunnel;

/// The header that says to which build a call of `LLBBridge` belongs.
const BUILD_HEADER: &str = "buildkit-controlapi-buildid";

type Answers<T> = Result<BoxStream<'static, T>, Status>;

/// The calls of one connection.
#[derive(Clone)]
pub(super) struct Control {
    builder: Builder,
    jobs: Jobs,
}

impl Control {
    pub(super) fn new(builder: Builder) -> Self {
        Self { builder, jobs: Jobs::default() }
    }

    pub(super) async fn answer(self, call: Request<Incoming>) -> Response<Body> {
        let build =
            call.headers().get(BUILD_HEADER).and_then(|id| id.to_str().ok()).unwrap_or_default().to_owned();
        let method = call.uri().path().trim_start_matches("/moby.buildkit.v1.").to_owned();
        match method.as_str() {
            "Control/ListWorkers" => unary(call, async |()| Ok(workers())).boxed().await,
            "Control/Solve" => unary(call, move |request| self.build(request)).boxed().await,
            "Control/Status" => streaming(call, async move |request| self.status(&request)).boxed().await,
            "Control/Session" => tunnel::session(self.builder, call).boxed().await,
            "Control/Prune" => streaming(call, move |request| self.prune(request)).boxed().await,
            "frontend.LLBBridge/Ping" => unary(call, async |()| Ok(pong())).boxed().await,
            "frontend.LLBBridge/Solve" => {
                unary(call, move |request| self.solve(build, request)).boxed().await
            }
            "frontend.LLBBridge/Return" => {
                unary(call, async move |request| self.end(&build, request)).boxed().await
            }
            other => unsupported(&format!("BuildKit's call {other}")).into_http(),
        }
    }

    async fn build(self, request: Build) -> Result<BuildEnded, Status> {
        let running = ProgressGuard(self.jobs.get(&request.reference)?);
        let (job, request) = (&running.0, Arc::new(request));
        job.request.set(Some(Arc::clone(&request)));
        if request.frontend.is_empty() {
            job.returned.wait_for(Option::is_some).await.transpose().map_err(Status::unknown)?;
        } else {
            self.run(job, &request, (&request.frontend, &request.options)).await?;
        }
        let keys = ["containerimage.digest", "containerimage.config.digest"];
        Ok(BuildEnded {
            facts: keys.into_iter().filter_map(|key| Some((key.to_owned(), job.image.get()?))).collect(),
        })
    }

    async fn solve(self, build: String, solve: Solve) -> Result<Solved, Status> {
        let job = self.jobs.get(&build)?;
        let request = job.request.wait_for(Option::is_some).await.unwrap_or_default();
        let id = self.run(&job, &request, (&solve.frontend, &solve.options)).await?;
        Ok(Solved { outcome: Some(Outcome { reference: Some(Reference { id }) }) })
    }

    fn end(&self, build: &str, request: Return) -> Result<(), Status> {
        self.jobs.get(build)?.returned.set(Some(request.error.map_or(Ok(()), |error| Err(error.message))));
        Ok(())
    }

    fn status(&self, request: &StatusRequest) -> Answers<Progress> {
        Ok(ReceiverStream::new(self.jobs.get(&request.reference)?.progress()?).boxed())
    }

    /// Builds the image, and returns its id.
    async fn run(
        &self,
        job: &Job,
        request: &Build,
        (frontend, options): (&str, &BTreeMap<String, String>),
    ) -> Result<String, Status> {
        let BuildOptions { build, source, warnings } = BuildOptions::read(request, frontend, options)?;
        let mut vertices = Vertices::new(&self.builder.api.env, &build.names);
        job.report(vertices.loading()).await;
        let events = solve::start(&self.builder, &request.session, build, source).await;
        let events =
            events.unwrap_or_else(|error| stream::iter([BuildEvent::Failed(error.message().into())]).boxed());
        let mut events = stream::iter(warnings).map(BuildEvent::Warning).chain(events);
        while let Some(event) = events.next().await {
            job.report(vertices.tell(&event)).await;
            match event {
                BuildEvent::Built(id) => {
                    job.image.set(Some(id.clone()));
                    return Ok(id);
                }
                BuildEvent::Failed(error) => return Err(Status::unknown(error)),
                _ => {}
            }
        }
        Err(Status::aborted("the daemon has stopped the build"))
    }

    async fn prune(self, mut request: PruneRequest) -> Answers<Pruned> {
        request.filters.retain(|filter| !filter.is_empty());
        if request != PruneRequest::default() {
            return Err(unsupported("choosing what to remove of the build cache"));
        }
        let (ids, bytes) =
            self.builder.builds.builds_prune().await.map_err(|error| Status::unknown(error.to_string()))?;
        // Only the sum is known.
        let sizes = [bytes.cast_signed()].into_iter().chain(std::iter::repeat(0));
        Ok(stream::iter(ids.into_iter().zip(sizes).map(|(id, size)| Pruned { id, size })).boxed())
    }
}

fn workers() -> Workers {
    let platform =
        Platform { architecture: image_architecture(std::env::consts::ARCH).into(), os: "linux".into() };
    Workers { all: vec![Worker { id: "skep".into(), platforms: vec![platform] }] }
}

/// A client assumes an old BuildKit's capabilities if a list is empty.
fn pong() -> Pong {
    let enabled =
        |ids: &[&str]| ids.iter().map(|id| Capability { id: (*id).to_owned(), enabled: true }).collect();
    Pong {
        calls: enabled(&["solve.base", "return", "proto.refarray"]),
        operations: enabled(&["source.local"]),
    }
}

async fn unary<In, Out, F>(call: Request<Incoming>, answer: impl FnOnce(In) -> F + Send) -> Response<Body>
where
    In: Message + Default + 'static,
    Out: Message + 'static,
    F: Future<Output = Result<Out, Status>> + Send,
{
    streaming(call, |request| answer(request).map_ok(|answer| stream::iter([answer]).boxed())).await
}

async fn streaming<In, Out, F>(call: Request<Incoming>, answer: impl FnOnce(In) -> F + Send) -> Response<Body>
where
    In: Message + Default + 'static,
    Out: Message + 'static,
    F: Future<Output = Answers<Out>> + Send,
{
    let mut answer = Some(answer);
    let service = tower::service_fn(move |request: tonic::Request<In>| {
        let answers = answer.take().map(|answer| answer(request.into_inner()));
        async move {
            let answers = answers.ok_or_else(|| Status::internal("a call was answered twice"))?.await?;
            Ok::<_, Status>(tonic::Response::new(answers.map(Ok::<_, Status>)))
        }
    });
    tonic::server::Grpc::new(ProstCodec::<Out, In>::default()).server_streaming(service, call).await
}
