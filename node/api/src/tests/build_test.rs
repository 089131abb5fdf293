//! Tests the call that builds images.

use skep_model::{Change, Node, NodeId};

use super::bench::Bench;

#[tokio::test]
async fn a_build_gets_what_the_client_asks_for() {
    let bench = Bench::alone();
    let lines = async |query: &str| {
        let answer = bench.post(&format!("/build?{query}"), "tar").await;
        String::from_utf8_lossy(&answer.body).into_owned()
    };
    let reported = lines("t=a:1&t=b&dockerfile=other&buildargs=%7B%22A%22%3Anull%7D").await;
    assert!(reported.contains("a:1+b other 3") && reported.contains("Successfully tagged b"), "{reported}");
    let quiet = lines("q=1").await;
    assert!(quiet.matches("stream").count() == 1 && quiet.contains(r#""stream":"sha256:1\n""#), "{quiet}");
    assert!(lines("version=2").await.contains(r#""id":"moby.image.id""#));
    for (query, status) in [("remote=http%3A%2F%2Fx", 501), ("buildargs=x", 400)] {
        assert_eq!(bench.post(&format!("/build?{query}"), "").await.status, status, "{query}");
    }
}

#[tokio::test]
async fn a_manager_builds_unless_only_others_are_chosen_for_that() {
    let bench = Bench::manager().await;
    let choose = |mut node: Node| {
        node.spec.labels.insert(Node::BUILDER_LABEL.into(), "true".into());
        node
    };
    let other = super::bench::node(NodeId::new(8), "two");
    bench.write(vec![Change::Create(choose(other).into())]).await;
    let (status, message) = bench.post("/build", "tar").await.message();
    assert!(status == 409 && message.ends_with("connect to two"), "{message}");
    let own = Node::clone(bench.control.view().node(NodeId::new(7)).unwrap());
    bench.write(vec![super::bench::update(choose(own))]).await;
    assert_eq!(bench.post("/build", "tar").await.status, 200);
}
