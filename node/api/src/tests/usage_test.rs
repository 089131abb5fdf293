//! Tests histories, and the reports that managers read from nodes.

use skep_api_base::relay::reports;
use skep_model::{CallPiece, Change, Node, NodeId};
use skep_runtime::Duplex;

use super::bench::{Bench, NODE};

/// What this node sends to a manager that asks for a path.
async fn answer(bench: &Bench, path: &str) -> Vec<CallPiece> {
    let (mut own, there) = Duplex::new(8);
    reports::answer(&bench.api, path.to_owned(), there).await;
    std::iter::from_fn(|| own.incoming.try_recv().ok()).collect()
}

#[tokio::test]
async fn a_services_history_is_the_sum_of_all_nodes_and_names_the_missing_ones() {
    let bench = Bench::manager().await;
    bench.service("web").await;
    let good = answer(&bench, "/system/history?seconds=20").await.split_off(1);
    let garbage = vec![CallPiece::Output { stderr: false, bytes: b"[".into() }];
    for (number, says) in [(101, Some(good)), (102, Some(garbage)), (103, None)] {
        let mut node = Node::clone(bench.control.view().node(NODE).unwrap()).into_worker();
        (node.id, node.description.hostname) = (NodeId::new(number), format!("n{number}"));
        bench.host.node().others.extend(says.map(|says| (node.id, says)));
        bench.write(vec![Change::Create(node.into())]).await;
    }
    let history = bench.get("/services/web/history?seconds=20").await.json();
    assert_eq!(history["Points"][1]["Memory"], 2.0, "{history}");
    assert!(history["Missing"][0].as_str().unwrap().starts_with("n102: "), "{history}");
    assert_eq!(history["Missing"][1], "n103: it does not answer");
    for query in ["seconds=0", "seconds=86401", "seconds=-1", "until=x"] {
        assert_eq!(bench.get(&format!("/nodes/n101/history?{query}")).await.status, 400, "{query}");
    }
}

#[tokio::test]
async fn only_reports_can_be_read_through_the_relay() {
    let bench = Bench::manager().await;
    for path in ["/swarm/unlockkey", "/containers/json", "/system/df/../../info", "", "a b"] {
        let pieces = answer(&bench, path).await;
        assert!(matches!(pieces[..], [CallPiece::Begun, CallPiece::Failed { .. }]), "{path}: {pieces:?}");
    }
}
