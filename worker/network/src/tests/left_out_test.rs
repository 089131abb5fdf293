//! Tests of how a node balances around tasks that it cannot reach.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::tests::lab::{Lab, Node, ask, connected, eventually, follow, in_lab, on, serve, set_rules, web};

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

#[test]
fn where_all_is_encrypted_it_is_the_encrypted_link_that_counts() {
    in_lab(|lab| async move {
        let [one, two] = Node::several(&lab).await;
        let (near, far) = (one.cell("near", vec![on(1, 5)]).await, two.cell("far", vec![on(1, 6)]).await);
        [&near, &far].into_iter().for_each(serve);
        for node in [&one, &two] {
            let mut table = node.table(1, &[&one, &two], vec![web(&[&near, &far])]);
            table.networks.iter_mut().for_each(|network| network.encrypted = true);
            node.network.apply(&table).await.unwrap();
        }
        connected(&[&one, &two]).await;
        let unreachable = one.network.unreachable_tasks();
        // Requests or replies are lost. Then only the unencrypted link is blocked, or the host ignores pings.
        for (lost, harmless) in [(&two, "udp dport 4789 drop"), (&one, "icmp type echo-request drop")] {
            set_rules(&two.namespace, "input", "");
            lab.set_wire_rules(&format!("ip daddr {} udp dport 4790 drop", lost.address));
            eventually(async || unreachable.borrow().avoided.contains(&far.address())).await;
            let finding = one.network.check_sessions(&one.network.measure_paths().await).await;
            assert!(format!("{finding:?}").contains("192.0.2.3"), "{finding:?}");
            assert_eq!(answering(&lab, &one), ["near"]);
            set_rules(&two.namespace, "input", harmless);
            lab.set_wire_rules("");
            eventually(async || *unreachable.borrow() == Default::default()).await;
            one.network.applied_version().await.unwrap();
            assert_eq!(answering(&lab, &one), ["far", "near"]);
        }
        assert_eq!(one.network.audit(false).await.unwrap(), []);
    });
}
