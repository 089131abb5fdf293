//! Tests the logs that nodes keep and search themselves.

use axum::body::Body;
use axum::http::Request;
use bytes::BytesMut;
use http_body_util::BodyExt;
use skep_api_monitoring::logs::NodeFrame;
use skep_logstore::FoundLine;
use skep_model::{CallPiece, Change, NodeId, TaskId};

use super::bench::{Bench, node};
use super::log_test::frames;

const OTHER: NodeId = NodeId::new(8);

/// Makes the other node answer with these lines, all with the same time, and then with `last`.
fn answers(bench: &Bench, lines: &[&str], last: NodeFrame) {
    let line = |(text, index): (&&str, u32)| {
        let text = format!("{text}\n").into_bytes();
        NodeFrame::Line(FoundLine { task: TaskId::new(5), slot: 2, at_ns: 9, index, is_stderr: false, text })
    };
    let mut bytes = BytesMut::new();
    let all = [NodeFrame::Alive].into_iter().chain(lines.iter().zip(0..).map(line)).chain([last]);
    all.for_each(|frame| frame.write(&mut bytes));
    let pieces = bytes.chunks(7).map(|bytes| CallPiece::Output { stderr: false, bytes: bytes.to_vec() });
    bench.host.node().others.insert(OTHER, pieces.collect());
}

async fn swarm() -> Bench {
    let bench = Bench::manager().await;
    bench.service("web").await;
    bench.write(vec![Change::Create(node(OTHER, "two").into())]).await;
    bench
}

#[tokio::test]
async fn a_node_without_tasks_is_asked_for_a_client_that_can_show_its_lines() {
    let bench = swarm().await;
    answers(&bench, &["gone"], NodeFrame::End);
    let read = async |more: &str| {
        frames(&bench.get(&format!("/services/web/logs?stdout=1&stderr=1{more}")).await.body)
    };
    assert_eq!(read("").await, [""; 0]);
    let [line] = &read("&kept=1&details=1").await[..] else { panic!("one line") };
    assert!(line.ends_with(",skep.service=web,skep.slot=2 gone"), "{line}");
    answers(&bench, &["gone"], NodeFrame::Alive);
    let broken = ["1:gone", "2:skep: further lines of node two are missing: it has stopped answering"];
    assert_eq!(read("&kept=1").await, broken);
    assert_eq!(bench.get("/services/web/logs?stdout=1&grep=a%0Ab").await.status, 400);
}

#[tokio::test]
async fn a_followed_log_goes_on_behind_the_last_line_and_names_a_silent_node() {
    let bench = swarm().await;
    answers(&bench, &["one", "two"], NodeFrame::Alive);
    let request = Request::get("/services/web/logs?stdout=1&stderr=1&follow=1&kept=1");
    let mut body = bench.open(request.body(Body::empty()).unwrap()).await.into_body();
    let mut next = async || frames(&body.frame().await.unwrap().unwrap().into_data().unwrap()).remove(0);
    assert_eq!([next().await, next().await], ["1:one", "1:two"]);
    bench.host.node().others.clear();
    assert!(next().await.starts_with("2:skep: lines of node two are missing"));
    answers(&bench, &["one", "two", "three"], NodeFrame::Alive);
    assert_eq!([next().await, next().await], ["2:skep: node two answers again", "1:three"]);
}

#[tokio::test]
async fn a_followed_log_ends_at_its_until_also_with_a_silent_node() {
    let bench = swarm().await;
    for ahead in [0, 2] {
        let until = bench.api.env.now().as_nanos() / 1_000_000_000 + ahead;
        let path = format!("/services/web/logs?stdout=1&stderr=1&follow=1&kept=1&until={until}");
        let [line] = &frames(&bench.get(&path).await.body)[..] else { panic!("one line") };
        assert!(line.starts_with("2:skep: lines of node two are missing"), "{line}");
    }
}
