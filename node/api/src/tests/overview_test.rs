//! Tests the stream of the swarm's changes, and plans of deployments.

use axum::body::{Body, BodyDataStream};
use axum::http::Request;
use futures::StreamExt;
use serde_json::json;
use skep_model::{Node, NodeState, Task, TaskState, TaskStatus};
use skep_rest::Overview;

use super::bench::{Bench, NODE, spec, update};

async fn open(bench: &Bench, path: &str) -> BodyDataStream {
    bench.open(Request::get(path).body(Body::empty()).unwrap()).await.into_body().into_data_stream()
}

async fn next(lines: &mut BodyDataStream) -> Overview {
    serde_json::from_slice(&lines.next().await.unwrap().unwrap()).unwrap()
}

#[tokio::test]
async fn everything_comes_once_and_then_only_what_changes() {
    let bench = Bench::manager().await;
    let (web, _) = (bench.service("web").await, bench.service("db").await);
    for id in 1..=1000 {
        bench.task("web", id).await;
    }
    let mut lines = open(&bench, "/overview").await;
    let sizes = |news: &Overview| [news.nodes.len(), news.services.len(), news.tasks.len(), news.usage.len()];
    assert_eq!(sizes(&next(&mut lines).await), [1, 2, 1000, 0]);
    bench.task("web", 1001).await;
    assert_eq!(sizes(&next(&mut lines).await), [0, 1, 1, 0]);

    let mut node = Node::clone(bench.control.view().node(NODE).unwrap());
    node.status.state = NodeState::Down;
    bench.write(vec![update(node)]).await;
    let news = next(&mut lines).await;
    assert_eq!(news.tasks.values().flatten().filter(|task| task.state == "unknown").count(), 1001);
    assert_eq!(news.services[&web].as_ref().unwrap().running, 0);

    bench.ask("DELETE", "/services/web", "").await;
    let news = next(&mut lines).await;
    assert_eq!(
        (&news.services[&web], news.tasks.values().filter(|task| task.is_none()).count()),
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
        let status =
            TaskStatus { state: TaskState::Failed, at, error: "exit 3".into(), ..TaskStatus::default() };
        let task = Task::clone(bench.control.view().task(id).unwrap());
        bench.write(vec![update(Task { status, desired: TaskState::Shutdown, ..task })]).await;
        let news = next(&mut open(&bench, "/overview").await).await;
        assert_eq!((news.services[&web].as_ref().unwrap().state.as_str(), news.tasks.len()), (expected, 2));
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
    assert_eq!(plan, bench.ask("PUT", "/stacks/s", next).await.json());
    assert_eq!(bench.post("/stacks/s/plan", &stack(["s_a", "s_a"])).await.status, 400);
}
