//! Tests the calls below `/overview`, and plans of deployments.

use std::time::Duration;

use axum::body::{Body, BodyDataStream};
use axum::http::Request;
use futures::StreamExt;
use serde_json::{Value, json};
use skep_model::{
    CallPiece, Change, Meta, Node, NodeId, NodeState, RestartHistory, Service, Task, TaskError, TaskId,
    TaskState, TaskStatus, UpdateStatus, Volume,
};
use skep_rest::{EventBatch, Overview, ServiceOverview};

use super::bench::{Bench, NODE, spec, update};

async fn open(bench: &Bench, path: &str) -> BodyDataStream {
    bench.open(Request::get(path).body(Body::empty()).unwrap()).await.into_body().into_data_stream()
}

async fn next(lines: &mut BodyDataStream) -> Overview {
    serde_json::from_slice(&lines.next().await.unwrap().unwrap()).unwrap()
}

async fn row(bench: &Bench, service: &str) -> ServiceOverview {
    next(&mut open(bench, "/overview").await).await.services.remove(service).unwrap().unwrap()
}

async fn change_task(bench: &Bench, id: TaskId, change: impl FnOnce(&mut Task)) {
    let mut task = Task::clone(bench.control.view().task(id).unwrap());
    change(&mut task);
    bench.write(vec![update(task)]).await;
}

/// A running task of `web` whose timeline has its start.
async fn started_task(bench: &Bench, id: u128) -> TaskId {
    let (id, now) = (bench.task("web", id).await, bench.env.now());
    change_task(bench, id, |task| task.status.state = TaskState::Starting).await;
    change_task(bench, id, |task| (task.status.state, task.status.at) = (TaskState::Running, now)).await;
    id
}

/// Creates or updates the service `web`, and returns its id.
async fn deploy(bench: &Bench, container: Value, rest: Value) -> String {
    let mut spec = json!({ "Name": "web", "TaskTemplate": { "ContainerSpec": container } });
    spec.as_object_mut().unwrap().extend(rest.as_object().unwrap().clone());
    let path = match bench.control.view().service_named("web") {
        Some(service) => format!("/services/web/update?version={}", service.meta.version),
        None => "/services/create".into(),
    };
    let answer = bench.post(&path, &spec.to_string()).await;
    assert!(answer.status.is_success(), "{}", answer.text());
    bench.control.view().service_named("web").unwrap().id.to_string()
}

#[tokio::test]
async fn everything_comes_once_and_then_only_what_changes() {
    let bench = Bench::manager().await;
    let (web, _) = (bench.service("web").await, bench.service("db").await);
    for id in 1..=1000 {
        bench.task("web", id).await;
    }
    let mut lines = open(&bench, "/overview").await;
    let sizes = |changes: &Overview| {
        [changes.nodes.len(), changes.services.len(), changes.tasks.len(), changes.usage.len()]
    };
    assert_eq!(sizes(&next(&mut lines).await), [1, 2, 1000, 0]);
    bench.task("web", 1001).await;
    assert_eq!(sizes(&next(&mut lines).await), [0, 1, 1, 0]);

    let mut node = Node::clone(bench.control.view().node(NODE).unwrap());
    node.status.state = NodeState::Down;
    bench.write(vec![update(node)]).await;
    let changes = next(&mut lines).await;
    assert_eq!(changes.tasks.values().flatten().filter(|task| task.state == "unknown").count(), 1001);
    assert_eq!(changes.services[&web].as_ref().unwrap().running, 0);

    bench.ask("DELETE", "/services/web", "").await;
    let changes = next(&mut lines).await;
    assert_eq!(
        (&changes.services[&web], changes.tasks.values().filter(|task| task.is_none()).count()),
        (&None, 1001)
    );
    bench.shutdown.cancel();
    assert!(lines.next().await.is_none());
}

#[tokio::test]
async fn usage_is_added_on_request() {
    let bench = Bench::manager().await;
    let mut lines = open(&bench, "/overview?usage=1").await;
    next(&mut lines).await;
    assert_eq!(next(&mut lines).await.usage[&NODE.to_string()].as_ref().unwrap().node.memory, 1.0);
    assert_eq!(Bench::alone().get("/overview").await.status, 503);
}

#[tokio::test]
async fn a_service_that_crashes_again_and_again_is_failing_even_while_it_runs() {
    let bench = Bench::manager().await;
    let web = bench.service("web").await;
    bench.task("web", 1).await;
    bench.task("web", 2).await;
    for (id, at, expected) in
        [(3, Default::default(), "ok"), (4, bench.env.now(), "ok"), (5, bench.env.now(), "failing")]
    {
        let id = bench.task("web", id).await;
        let status = TaskStatus {
            state: TaskState::Failed,
            at,
            error: Some(TaskError::Node { detail: "exit 3".into() }.into()),
            ..TaskStatus::default()
        };
        let task = Task::clone(bench.control.view().task(id).unwrap());
        bench.write(vec![update(Task { status, desired: TaskState::Shutdown, ..task })]).await;
        let changes = next(&mut open(&bench, "/overview").await).await;
        assert_eq!(
            (changes.services[&web].as_ref().unwrap().state.as_str(), changes.tasks.len()),
            (expected, 2)
        );
    }
}

#[tokio::test]
async fn a_plan_changes_nothing_and_is_what_the_deployment_then_does() {
    let bench = Bench::manager().await;
    let stack = |names: [&str; 2]| {
        let services = names
            .map(|name| spec(name, 0).replace(r#""app":"#, r#""com.docker.stack.namespace":"s","app":"#));
        format!(r#"{{"Prune":true,"Services":[{}]}}"#, services.join(","))
    };
    bench.ask("PUT", "/stacks/s", stack(["s_a", "s_b"])).await;
    let (next, version) = (stack(["s_a", "s_c"]).replace("web:1", "web:2"), bench.control.view().version());
    let mut plan = bench.post("/stacks/s/plan", &next).await.json();
    assert_eq!(bench.control.view().version(), version);
    assert_eq!((&plan["Created"], &plan["Removed"]), (&json!(["s_c"]), &json!(["s_b"])), "{plan}");
    let changes = plan.as_object_mut().unwrap().remove("Changes").unwrap();
    assert_eq!(changes, json!({ "s_a": ["ContainerSpec.Image: web:1 -> web:2"] }));
    let specs = plan.as_object_mut().unwrap().remove("Specs").unwrap();
    let image = |name: &str, side: &str| specs[name][side]["TaskTemplate"]["ContainerSpec"]["Image"].as_str();
    assert_eq!(
        ["s_a", "s_b", "s_c"].map(|name| (image(name, "Before"), image(name, "After"))),
        [(Some("web:1"), Some("web:2")), (Some("web:1"), None), (None, Some("web:2"))]
    );
    assert_eq!(plan.as_object_mut().unwrap().remove("BaseRevision"), Some(json!(1)));
    assert_eq!(plan.as_object_mut().unwrap().remove("MayReuseImages"), Some(json!(true)));
    assert_eq!(plan.as_object_mut().unwrap().remove("Findings"), Some(json!([])));
    let steps = plan.as_object_mut().unwrap().remove("Steps").unwrap();
    assert_eq!(steps[0]["Action"], "remove", "danger comes first: {steps}");
    plan["Recorded"] = json!(true);
    assert_eq!(plan, bench.ask("PUT", "/stacks/s", next).await.json());
    assert_eq!(bench.post("/stacks/s/plan", &stack(["s_a", "s_a"])).await.status, 400);
}

#[tokio::test]
async fn the_swarm_is_named_once_and_restarts_are_summed() {
    let bench = Bench::manager().await;
    let web = bench.service("web").await;
    let mut lines = open(&bench, "/overview").await;
    assert_eq!(next(&mut lines).await.name, "one");
    for attempts in [2, 5] {
        let id = bench.task("web", attempts.into()).await;
        let history = RestartHistory { attempts, ..RestartHistory::default() };
        change_task(&bench, id, |task| task.restarts = Some(history.into())).await;
    }
    assert_eq!((next(&mut lines).await.name.as_str(), row(&bench, &web).await.restarts), ("", 7));
}

#[tokio::test]
async fn a_job_waits_runs_and_completes() {
    let bench = Bench::manager().await;
    let job = deploy(&bench, json!({ "Image": "web:1" }), json!({ "Mode": { "ReplicatedJob": {} } })).await;
    let state = async || row(&bench, &job).await.job.map(|job| (job.state, job.ended_at.is_some())).unwrap();
    assert_eq!(state().await, ("waiting".into(), false));
    let id = bench.task("web", 1).await;
    assert_eq!(state().await, ("running".into(), false));
    change_task(&bench, id, |task| {
        (task.desired, task.status.state) = (TaskState::Complete, TaskState::Complete)
    })
    .await;
    assert_eq!(state().await, ("complete".into(), true));
}

#[tokio::test]
async fn a_rollout_says_when_it_continues_and_its_releases_are_listed() {
    let bench = Bench::manager().await;
    let slow = json!({ "UpdateConfig": { "Parallelism": 1, "Delay": 600_000_000_000_u64 } });
    let web = deploy(&bench, json!({ "Image": "web:1" }), slow.clone()).await;
    bench.task("web", 1).await;
    deploy(&bench, json!({ "Image": "web:2" }), slow).await;
    let service = Service::clone(bench.control.view().service_named("web").unwrap());
    bench.write(vec![update(Service { update: Some(UpdateStatus::default().into()), ..service })]).await;
    assert_eq!(row(&bench, &web).await.next_batch_at, None);
    let (id, now) = (started_task(&bench, 2).await, bench.env.now());
    change_task(&bench, id, |task| (task.slot, task.spec_version) = (2, 2)).await;
    let wait =
        row(&bench, &web).await.next_batch_at.unwrap() - Duration::from_nanos(now.as_nanos()).as_secs();
    assert!((500..=700).contains(&wait), "{wait}");

    let details = bench.get("/overview/services/web").await.json();
    let image = |spec: &Value| spec["TaskTemplate"]["ContainerSpec"]["Image"].clone();
    let specs = [
        &details["Releases"][0]["Spec"],
        &details["Rollback"],
        &details["Releases"][1]["Spec"],
        &details["Spec"],
    ];
    assert_eq!(specs.map(image), ["web:1", "web:1", "web:2", "web:2"]);
    let all = bench.get("/overview/releases").await.json();
    assert_eq!(
        (&all[1]["Version"], &all[1]["Image"], &all[1]["Spec"]),
        (&json!(2), &json!("web:2"), &Value::Null)
    );
}

#[tokio::test]
async fn resources_name_their_users_and_hide_their_contents() {
    let bench = Bench::manager().await;
    let key = bench.post("/secrets/create", r#"{"Name":"key","Data":"aGlkZGVu"}"#).await.json();
    let container = json!({
        "Image": "web:1",
        "Secrets": [{ "SecretID": key["ID"], "SecretName": "key", "File": { "Name": "key", "UID": "0", "GID": "0", "Mode": 292 } }],
        "Mounts": [{ "Type": "volume", "Source": "data", "Target": "/data" }],
    });
    deploy(&bench, container, json!({})).await;
    let task = bench.task("web", 1).await;
    let record = Volume {
        image: String::new(),
        stack: String::new(),
        path_in_file: String::new(),
        data: Default::default(),
        directory: String::new(),
        target: String::new(),
        id: Volume::id_of("web", 1, "data"),
        meta: Meta::default(),
        name: "data".into(),
        service: "web".into(),
        slot: 1,
        node: NODE,
        hostname: "one".into(),
        task,
        since: bench.env.now(),
        left: None,
    };
    bench.write(vec![Change::Create(record.into())]).await;
    let expect = async |reason: &str, slots: Value| {
        let answer = bench.get("/overview/resources").await;
        let (all, users) = (answer.json(), json!({ "web": reason }));
        assert_eq!([&all["Secrets"][0]["Users"], &all["Volumes"][0]["Users"]], [&users; 2], "{all}");
        assert_eq!(all["Volumes"][0]["Slots"], slots);
        assert!(!answer.text().contains("aGlkZGVu"));
    };
    expect("current", json!(["web.1"])).await;
    deploy(&bench, json!({ "Image": "web:1" }), json!({ "Labels": { "skep.consent": "lost-data" } })).await;
    expect("old tasks", json!(["web.1"])).await;
    change_task(&bench, task, |task| task.desired = TaskState::Shutdown).await;
    expect("rollback", json!([])).await;
}

#[tokio::test]
async fn events_come_once_from_the_store_and_from_other_nodes() {
    let bench = Bench::manager().await;
    bench.service("web").await;
    let id = started_task(&bench, 1).await;
    let said = [
        json!({ "Type": "service", "Action": "create", "scope": "swarm", "timeNano": 5 }),
        json!({ "Type": "container", "Action": "oom", "Actor": { "ID": "cache" }, "scope": "local", "timeNano": 5 }),
    ];
    let pieces = said.map(|event| CallPiece::Output { stderr: false, bytes: format!("{event}\n").into() });
    let mut node = Node::clone(bench.control.view().node(NODE).unwrap()).into_worker();
    (node.id, node.description.hostname) = (NodeId::new(101), "two".into());
    bench.host.node().others.insert(node.id, pieces.into());
    bench.write(vec![Change::Create(node.into())]).await;
    let mut lines = open(&bench, "/overview/events").await;
    change_task(&bench, id, |task| {
        (task.status.state, task.status.error) =
            (TaskState::Failed, Some(TaskError::Node { detail: "exit 3".into() }.into()))
    })
    .await;

    let (mut seen, mut missing) = (Vec::new(), Vec::new());
    while seen.len() < 3 || missing.is_empty() {
        let batch: EventBatch = serde_json::from_slice(&lines.next().await.unwrap().unwrap()).unwrap();
        seen.extend(
            batch
                .events
                .iter()
                .map(|it| format!("{} {} on {}: {}", it.severity, it.name, it.node, it.message)),
        );
        missing = batch.missing;
    }
    seen.sort();
    assert_eq!(
        seen,
        [
            "error cache on two: ran out of memory",
            "error web.1 on one: failed: exit 3",
            "info web.1 on one: started"
        ]
    );
    assert_eq!(missing, ["two: the node has stopped answering"]);
}

#[tokio::test]
async fn the_end_of_a_task_is_newer_than_its_start_at_the_same_time() {
    for end in [TaskState::Complete, TaskState::Failed] {
        let bench = Bench::manager().await;
        bench.service("web").await;
        let id = started_task(&bench, 1).await;
        change_task(&bench, id, |task| task.status.state = end).await;
        let mut lines = open(&bench, "/overview/events").await;
        let batch: EventBatch = serde_json::from_slice(&lines.next().await.unwrap().unwrap()).unwrap();
        let [newer, older] = &batch.events[..] else { panic!("{:?}", batch.events) };
        assert_eq!((newer.at, &*older.message), (older.at, "started"));
    }
}
