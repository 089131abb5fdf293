//! The test bench: a router with a fake node, and functions to call it.

use std::fs::File;
use std::io::Write;
use std::sync::Arc;

use axum::body::Body;
use axum::http::{HeaderMap, Request, StatusCode};
use axum::response::Response;
use http_body_util::BodyExt;
use serde_json::Value;
use skep_api_base::context::api::Api;
use skep_api_base::host::fake::node::FakeHost;
use skep_api_monitoring::events::history::EventHistory;
use skep_logstore::{ContainerLog, LogLimits, LogStore};
use skep_manager::ControlApi;
use skep_model::{Change, Object, ServiceId, Task, TaskId, TaskState, TaskStatus, Timestamp, Transaction};
use skep_runtime::{Env, Shutdown};
use skep_store::StoreWriter;
use skep_store::testing::DirectProposer;
use tower::ServiceExt;

use crate::server::parts::Parts;
use crate::server::router::{context, router};

pub(super) use crate::testing::{NODE, node};

/// A router with a fake node.
pub(super) struct Bench {
    pub(super) host: Arc<FakeHost>,
    pub(super) control: ControlApi,
    pub(super) shutdown: Shutdown,
    pub(super) env: Env,
    pub(super) api: Api,
    writer: StoreWriter,
    router: axum::Router,
    disk: tempfile::TempDir,
    _recording: skep_runtime::Task<()>,
}

/// A response that was read completely.
#[derive(Debug)]
pub(super) struct Answer {
    pub(super) status: StatusCode,
    pub(super) headers: HeaderMap,
    pub(super) body: Vec<u8>,
}

impl Answer {
    pub(super) fn json(&self) -> Value {
        serde_json::from_slice(&self.body).unwrap()
    }

    pub(super) fn text(&self) -> String {
        String::from_utf8(self.body.clone()).unwrap()
    }

    pub(super) fn message(&self) -> (u16, String) {
        (self.status.as_u16(), self.json()["message"].as_str().unwrap().to_owned())
    }
}

impl Bench {
    /// A node outside a swarm.
    pub(super) fn alone() -> Self {
        let env = Env::real();
        let writer = DirectProposer::writer(env.clone());
        let control = ControlApi::new(env.clone(), writer.clone());
        let (host, shutdown) = (Arc::new(FakeHost::default()), Shutdown::new());
        let disk = tempfile::tempdir().unwrap();
        host.node().kept_logs = Some(Arc::new(LogStore::new(disk.path().join("logs"), LogLimits::default())));
        let parts = Parts::new(host.host());
        let recording = env.spawn("events", EventHistory::clone(&parts.events).record(host.clone()));
        let api = context(&parts, env.clone(), shutdown.clone());
        Self {
            host,
            control,
            shutdown,
            env,
            writer,
            router: router(&api, &parts),
            api,
            disk,
            _recording: recording,
        }
    }

    /// The only manager of a swarm.
    pub(super) async fn manager() -> Self {
        let bench = Self::alone();
        bench.host.found_swarm(bench.control.clone(), &bench.writer).await.unwrap();
        bench
    }

    pub(super) async fn write(&self, changes: Vec<Change>) {
        self.writer.write(Transaction { changes }).await.unwrap();
    }

    /// Adds a running task of a service on this node, with a container named `c<id>`.
    pub(super) async fn task(&self, service: &str, id: u128) -> TaskId {
        let service = self.control.view().find_service(service).unwrap().id;
        let task = running(service, TaskId::new(id));
        self.host.node().tasks.insert(task.id, format!("c{id}"));
        let id = task.id;
        self.write(vec![Change::Create(task.into())]).await;
        id
    }

    /// Adds a line to the log of a task on this node, as the keeper does. `stream` is `stdout` or `stderr`.
    pub(super) fn task_writes(&self, task: TaskId, second: u64, stream: &str, text: &str) {
        let path = self.disk.path().join(format!("{task}.log"));
        let at = skep_rest::rfc3339(Timestamp::from_nanos(second * 1_000_000_000));
        let mut file = File::options().create(true).append(true).open(&path).unwrap();
        file.write_all(format!("{at} {stream} F {text}\n").as_bytes()).unwrap();
        let service = self.control.view().task(task).unwrap().service;
        let mut node = self.host.node();
        if node.task_logs.iter().all(|log| log.task != task) {
            let service_name = String::new();
            node.task_logs.push(ContainerLog {
                service,
                service_name,
                task,
                slot: 1,
                path,
                has_ended: false,
            });
        }
    }

    pub(super) async fn open(&self, request: Request<Body>) -> Response {
        self.router.clone().oneshot(request).await.unwrap()
    }

    pub(super) async fn ask(&self, method: &str, path: &str, body: impl Into<Body>) -> Answer {
        let request = Request::builder().method(method).uri(path).body(body.into()).unwrap();
        let response = self.open(request).await;
        let (status, headers) = (response.status(), response.headers().clone());
        Answer { status, headers, body: response.into_body().collect().await.unwrap().to_bytes().to_vec() }
    }

    pub(super) async fn get(&self, path: &str) -> Answer {
        self.ask("GET", path, Body::empty()).await
    }

    /// Sends a `GET` with filters in JSON.
    pub(super) async fn filtered(&self, path: &str, filters: &str) -> Answer {
        let filters: String = filters.bytes().map(|byte| format!("%{byte:02X}")).collect();
        self.get(&format!("{path}?filters={filters}")).await
    }

    pub(super) async fn post(&self, path: &str, body: &str) -> Answer {
        self.ask("POST", path, body.to_owned()).await
    }

    /// Creates a service and returns its id.
    pub(super) async fn service(&self, name: &str) -> String {
        let answer = self.post("/services/create", &spec(name, 0)).await;
        assert_eq!(answer.status, StatusCode::CREATED, "{}", answer.text());
        answer.json()["ID"].as_str().unwrap().to_owned()
    }
}

/// A service's spec as JSON, as Docker's client sends it.
pub(super) fn spec(name: &str, port: u16) -> String {
    let ports = match port {
        0 => "null".to_owned(),
        port => format!(
            r#"[{{"Protocol":"tcp","TargetPort":80,"PublishedPort":{port},"PublishMode":"ingress"}}]"#
        ),
    };
    format!(
        r#"{{"Name":"{name}","Labels":{{"app":"{name}"}},"TaskTemplate":{{"ContainerSpec":{{"Image":"web:1"}}}},
        "Mode":{{"Replicated":{{"Replicas":2}}}},"EndpointSpec":{{"Mode":"vip","Ports":{ports}}}}}"#
    )
}

fn running(service: ServiceId, id: TaskId) -> Task {
    Task {
        node: Some(NODE),
        status: TaskStatus { state: TaskState::Running, ..TaskStatus::default() },
        ..Task::new(id, service, 1, 1)
    }
}

/// An update of an object, for example a task as its agent reports it.
pub(super) fn update(object: impl Into<Object>) -> Change {
    Change::Update(object.into())
}
