//! Tests that an operator can save the whole ruleset with the `nft` program, and load it again.

use std::net::Ipv4Addr;

use skep_model::EndpointService;

use crate::tests::lab::{
    Cell, Lab, Node, ask, fresh_namespace, in_lab, on, published, run, service, web, with_ipv6,
};

/// A node with a rule of every kind, and the command that loads its saved ruleset.
async fn saved(lab: &Lab) -> (Node, [Cell; 2], String) {
    let [node, peer] = Node::several(lab).await;
    let cells = [node.cell("a", vec![on(1, 5)]).await, node.cell("b", vec![on(1, 6)]).await];
    cells.iter().for_each(|cell| cell.serve(80));
    let both = cells.each_ref();
    let mut local = published(service("local", 101, &both[..1]), 8081, 80);
    local.published[0].address = Some(Ipv4Addr::LOCALHOST.into());
    let sticky = EndpointService { by_source: true, ..published(service("sticky", 102, &both), 8082, 80) };
    let services = vec![web(&both), local, sticky, service("empty", 103, &[])];
    node.network.apply(&with_ipv6(node.table(1, &[&peer], services))).await.unwrap();
    node.network.suspend_repairs().await;
    run(&node.namespace, "nft add table inet operator");
    let file = node.state().with_file_name("nftables.conf");
    std::fs::write(&file, format!("flush ruleset\n{}\n", run(&node.namespace, "nft list ruleset"))).unwrap();
    (node, cells, format!("nft -f {}", file.display()))
}

#[test]
fn it_loads_on_a_host_that_has_rebooted() {
    in_lab(|lab| async move {
        let (_node, _cells, load) = saved(&lab).await;
        let rebooted = fresh_namespace();
        run(&rebooted, &load);
        assert!(run(&rebooted, "nft list tables").contains("inet operator"));
    });
}

#[test]
fn a_loaded_copy_of_our_tables_is_replaced() {
    in_lab(|lab| async move {
        let (node, _cells, load) = saved(&lab).await;
        run(&node.namespace, &load);
        let found = node.network.audit(true).await.unwrap();
        assert!(!found.is_empty() && found.iter().all(|deviation| deviation.repaired), "{found:?}");
        ask(&lab.client, node.address, 8080).unwrap();

        run(&node.namespace, &load);
        let node = node.restart(&[]).await;
        let rules = run(&node.namespace, "nft list ruleset");
        assert!(rules.contains("inet operator") && !rules.contains("tcp . 8080"), "{rules}");
    });
}

#[test]
fn the_choice_of_a_task_keeps_the_marks_of_other_programs() {
    in_lab(|lab| async move {
        let (node, _cells, _) = saved(&lab).await;
        for command in [
            "chain inet operator early { type filter hook prerouting priority raw ; }",
            "chain inet operator late { type filter hook forward priority filter ; }",
            "rule inet operator early meta mark set 7",
            "rule inet operator late meta mark != 7 drop",
        ] {
            run(&node.namespace, &format!("nft add {command}"));
        }
        let [first, second] = [8080; 2].map(|port| ask(&lab.client, node.address, port).unwrap());
        assert_ne!(first, second);
    });
}

#[test]
fn containers_of_an_older_version_are_reached_before_they_are_adopted() {
    in_lab(|lab| async move {
        let (node, _cells, _) = saved(&lab).await;
        let Node { network, address, .. } = node;
        drop(network);
        run(&lab.host, "nft flush set ip skep sources");
        let [a, b] = ["a", "b"].map(crate::host::links::link_name);
        run(&lab.host, &format!("nft add element ip skep sources {{ {a} . 10.0.1.5, {b} . 10.0.1.6 }}"));
        let _network = lab.open().await;
        ask(&lab.client, address, 8080).unwrap();
    });
}
