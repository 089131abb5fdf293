//! Tests of how a node balances around tasks that it cannot reach.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::lab::{Lab, Node, ask, eventually, follow, in_lab, on, serve, set_rules, web};

/// Who answers four connections to the node's published port.
fn answering(lab: &Lab, node: &Node) -> Vec<String> {
    let name = |answer: String| answer.split(' ').next().unwrap().to_owned();
    let names = (0..4).map(|_| name(ask(&lab.client, node.address, 8080).unwrap()));
    names.collect::<BTreeSet<_>>().into_iter().collect()
}

#[test]
fn tasks_of_a_silent_node_and_ended_ones_are_left_out_while_others_remain() {
    in_lab(|lab| async move {
        let [one, two] = Node::several(&lab).await;
        let (near, far) = (one.cell("near", vec![on(1, 5)]).await, two.cell("far", vec![on(1, 6)]).await);
        [&near, &far].into_iter().for_each(serve);
        let service = web(&[&near, &far]);
        let near_task = service.backends[0].task;
        follow(1, &[&one, &two], &[service]).await;
        assert_eq!(answering(&lab, &one), ["far", "near"]);
        one.network.set_ended(near_task, true).await.unwrap();
        assert_eq!(answering(&lab, &one), ["far"]);
        one.network.set_ended(near_task, false).await.unwrap();

        let unreachable = one.network.unreachable_tasks();
        set_rules(&two.namespace, "input", "udp dport 4789 drop");
        eventually(async || unreachable.borrow().avoided.contains(&far.address())).await;
        // The call also waits for the host's thread.
        one.network.applied_version().await.unwrap();
        assert_eq!(answering(&lab, &one), ["near"]);
        one.network.set_ended(near_task, true).await.unwrap();
        assert_eq!(answering(&lab, &one), ["near"], "it may be about to serve again");
        assert_eq!(one.network.audit(false).await.unwrap(), []);
        one.network.set_ended(near_task, false).await.unwrap();
        eventually(async || unreachable.borrow().lost == [far.address()].into()).await;

        set_rules(&two.namespace, "input", "");
        eventually(async || *unreachable.borrow() == Default::default()).await;
        one.network.applied_version().await.unwrap();
        assert_eq!(answering(&lab, &one), ["far", "near"]);
    });
}

#[test]
fn a_node_without_its_daemon_keeps_its_share() {
    in_lab(|lab| async move {
        let [one, two] = Node::several(&lab).await;
        let (near, far) = (one.cell("near", vec![on(1, 5)]).await, two.cell("far", vec![on(1, 6)]).await);
        [&near, &far].into_iter().for_each(serve);
        follow(1, &[&one, &two], &[web(&[&near, &far])]).await;
        let mut unreachable = one.network.unreachable_tasks();
        let meanwhile = async {
            let changed = tokio::time::timeout(Duration::from_secs(6), unreachable.changed()).await;
            assert!(changed.is_err(), "{:?}", *unreachable.borrow());
            assert_eq!(answering(&lab, &one), ["far", "near"]);
        };
        two.restart_after(&[&far], meanwhile).await;
    });
}
