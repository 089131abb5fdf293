//! Tests of how nodes measure the paths between them.

use std::net::{Ipv4Addr, UdpSocket};
use std::time::Duration;

use skep_model::PathReport;

use crate::host::tunnel::TunnelEntry;
use crate::kernel::family::Family;
use crate::tests::lab::{
    Cell, Lab, Line, MTU_BYTES, Node, eventually, follow, in_lab, inside, line_service, on, set_rules,
};

const VIP: Ipv4Addr = Ipv4Addr::new(10, 0, 1, 100);
/// Bytes that the tunnel adds to a packet.
const AROUND: u32 = 50;

/// Measures the path from a node to the only other one.
async fn path(from: &Node) -> PathReport {
    let [path] = from.network.measure_paths().await.try_into().unwrap();
    path
}

/// The MTUs of the routes to another node's tasks, and back to that node.
fn route_mtus(node: &Node) -> Vec<u32> {
    let mtus = node.entries().into_iter().filter_map(|entry| match entry {
        TunnelEntry::Route(address, number, mtu) if address != number.hop() => Some(mtu),
        TunnelEntry::Back(Family::V4, _, mtu) => Some(mtu),
        _ => None,
    });
    mtus.collect()
}

#[test]
fn a_healthy_way_takes_packets_of_full_size() {
    in_lab(|lab| async move {
        let [one, two] = Node::several(&lab).await;
        follow(1, &[&one, &two], &[]).await;
        for (from, to) in [(&one, &two), (&two, &one)] {
            let found = path(from).await;
            assert_eq!((found.peer, found.mtu, found.link_mtu), (to.id(), MTU_BYTES, MTU_BYTES), "{found:?}");
            assert!(found.is_sound() && found.answered > 0 && found.round_trip_us > 0, "{found:?}");
        }
        assert!(path(&one).await.heard, "the other one has probed this one");
    });
}

#[test]
fn a_host_whose_firewall_drops_only_the_probes_knows_that_the_tunnel_works() {
    in_lab(|lab| async move {
        let [one, two] = Node::several(&lab).await;
        set_rules(&one.namespace, "input", "udp dport 4788 drop");
        follow(1, &[&one, &two], &[]).await;
        let found = path(&one).await;
        assert!(found.is_silent() && found.heard, "{found:?}");
    });
}

#[test]
fn the_biggest_packet_is_found_and_routes_follow_it() {
    in_lab(|lab| async move {
        let [one, two] = Node::several(&lab).await;
        let asker = one.cell("asker", vec![on(1, 5)]).await;
        let task = two.cell("task", vec![on(1, 6)]).await;
        follow(1, &[&one, &two], &[line_service(&task)]).await;
        lab.set_wire_mtu(&two, 1280);
        for node in [&one, &two] {
            let found = path(node).await;
            assert_eq!((found.mtu, found.unchecked_mtu), (1280 - AROUND, 1280 - AROUND), "{found:?}");
            assert!(!found.altered);
        }
        assert_eq!(route_mtus(&one), [1280 - AROUND; 2]);
        assert_eq!(route_mtus(&two), [1280 - AROUND]);
        a_megabyte_passes(&asker, &task);
        datagrams_pass(&asker, &task);
        // The result is kept when a new table arrives and when the daemon restarts.
        follow(2, &[&one, &two], &[line_service(&task)]).await;
        assert_eq!(route_mtus(&one), [1280 - AROUND; 2]);
        let one = one.restart(&[&asker]).await;
        follow(3, &[&one, &two], &[line_service(&task)]).await;
        assert_eq!(route_mtus(&one), [1280 - AROUND; 2]);
        lab.set_wire_mtu(&two, 1500);
        for node in [&one, &two] {
            assert!(path(node).await.is_sound());
        }
        assert_eq!((route_mtus(&one), route_mtus(&two)), (vec![0; 2], vec![0]));
    });
}

/// Sends a megabyte over TCP in both directions.
fn a_megabyte_passes(asker: &Cell, task: &Cell) {
    let long = "x".repeat(1 << 20);
    let mut line = Line::open(&asker.namespace, (VIP, 7), (task, 7));
    assert_eq!(line.send(&long).unwrap(), format!("task {long}\n"));
}

/// Sends datagrams of 1,400 bytes in both directions.
fn datagrams_pass(asker: &Cell, task: &Cell) {
    let [there, here] = [task, asker].map(|cell| {
        let socket = inside(&cell.namespace, || UdpSocket::bind((cell.address(), 9)).unwrap());
        socket.set_read_timeout(Some(Duration::from_secs(1))).unwrap();
        socket
    });
    for (from, to, address) in [(&here, &there, task.address()), (&there, &here, asker.address())] {
        // The host may refuse the first datagram and report the MTU. When it is sent again it is fragmented.
        let came = (0..5).find_map(|_| {
            let _ = from.send_to(&[1; 1400], (address, 9));
            to.recv(&mut [0; 2000]).ok()
        });
        assert_eq!(came, Some(1400));
    }
}

#[test]
fn a_wire_that_swallows_big_packets_is_found_too() {
    in_lab(|lab| async move {
        let [one, two] = Node::several(&lab).await;
        let asker = one.cell("asker", vec![on(1, 5)]).await;
        let task = two.cell("task", vec![on(1, 6)]).await;
        follow(1, &[&one, &two], &[line_service(&task)]).await;
        // The large packets are dropped without an ICMP message, as by a switch with a smaller MTU.
        lab.set_wire_rules("meta length > 1400 drop");
        for node in [&one, &two] {
            assert_eq!(path(node).await.mtu, 1400 - AROUND);
        }
        assert_eq!(route_mtus(&one), [1400 - AROUND; 2]);
        datagrams_pass(&asker, &task);
        lab.set_wire_rules("");
        assert!(path(&one).await.is_sound());
        assert_eq!(route_mtus(&one), [0; 2]);
    });
}

#[test]
fn answers_that_were_lost_once_make_no_way_smaller() {
    in_lab(|lab| async move {
        let [one, two] = Node::several(&lab).await;
        follow(1, &[&one, &two], &[]).await;
        // The first packets of the search with more than 1,300 bytes are lost.
        lab.set_wire_rules("meta length > 1400 drop\nmeta length > 1300 quota until 8000 bytes drop");
        assert_eq!(path(&one).await.mtu, 1400 - AROUND);
    });
}

#[test]
fn a_pause_is_no_loss() {
    in_lab(|lab| async move {
        let [one, two] = Node::several(&lab).await;
        follow(1, &[&one, &two], &[]).await;
        lab.set_wire_rules("udp dport 4789 drop");
        let (path, ()) = tokio::join!(path(&one), async {
            tokio::time::sleep(std::time::Duration::from_millis(300)).await;
            lab.set_wire_rules("");
        });
        assert_eq!(path.sent, path.answered, "{path:?}");
    });
}

#[test]
fn the_background_finds_it_by_itself() {
    in_lab(|lab| async move {
        let [one, two] = Node::several(&lab).await;
        lab.set_wire_rules("meta length > 1400 drop");
        follow(1, &[&one, &two], &[]).await;
        let (version, paths) = one.network.next_paths(0).await;
        assert_eq!((version, paths.len()), (1, 1));
        assert_eq!(paths[0].mtu, 1400 - AROUND);
        assert_eq!(route_mtus(&one), [1400 - AROUND]);
        // The path to a node that has left is removed.
        one.follow(2, &[&one], &[]).await;
        assert_eq!(one.network.next_paths(version).await, (2, Vec::new()));
    });
}

#[test]
fn a_blocked_port_is_distinguished_from_a_host_that_is_not_there() {
    in_lab(|lab| async move {
        let [one, two] = Node::several(&lab).await;
        // Only from the first to the second node, so the first one's answers are lost as well.
        lab.set_wire_rules(&format!("ip saddr {} udp dport 4789 drop", one.address));
        // Not earlier: nodes that know each other may probe at once.
        follow(1, &[&one, &two], &[]).await;
        let (there, back) = tokio::join!(path(&one), path(&two));
        assert!(there.is_silent() && there.outside, "{there:?}");
        assert!(back.is_silent() && back.outside, "{back:?}");
        assert!(there.heard && !back.heard, "the first hears the second, not the other way");
        lab.set_wire_rules(&format!("ip daddr {} drop", two.address));
        let there = path(&one).await;
        assert!(there.is_silent() && !there.outside, "{there:?}");
    });
}

#[test]
fn a_node_that_a_checkup_has_not_heard_is_not_heard_later_by_an_older_probe() {
    in_lab(|lab| async move {
        let [one, two] = Node::several(&lab).await;
        let task = two.cell("task", vec![on(1, 6)]).await;
        // With a service, the background measures a silent path soon.
        follow(1, &[&one, &two], &[line_service(&task)]).await;
        path(&one).await;
        assert!(path(&two).await.heard);
        lab.set_wire_rules(&format!("ip saddr {} udp dport 4789 drop", one.address));
        let mut tries = 0;
        while path(&two).await.heard {
            tries += 1;
            assert!(tries < 20, "it is still heard");
        }
        let (version, _) = two.network.next_paths(0).await;
        // This gives the background something to report.
        lab.set_wire_rules(&format!("ip saddr {} drop", one.address));
        let (_, paths) = two.network.next_paths(version).await;
        assert!(paths[0].is_silent() && !paths[0].heard, "{paths:?}");
    });
}

#[test]
fn some_loss_is_no_blockage() {
    in_lab(|lab| async move {
        let [one, two] = Node::several(&lab).await;
        follow(1, &[&one, &two], &[]).await;
        lab.set_wire_rules("meta l4proto udp numgen random mod 100 < 5 drop");
        for _ in 0..10 {
            let (there, back) = tokio::join!(path(&one), path(&two));
            assert!(there.is_sound() && back.is_sound(), "{there:?} {back:?}");
        }
    });
}

#[test]
fn loss_is_published_when_it_begins_and_when_it_ends() {
    in_lab(|lab| async move {
        let [one, two] = Node::several(&lab).await;
        follow(1, &[&one, &two], &[]).await;
        let from_one = format!("ip saddr {} udp dport 4789", one.address);
        for (rules, loses) in
            [("", false), (&*format!("{from_one} numgen inc mod 2 == 0 drop"), true), ("", false)]
        {
            lab.set_wire_rules(rules);
            eventually(async || {
                path(&one).await;
                one.network.next_paths(0).await.1.iter().any(|path| path.loss().is_some() == loses)
            })
            .await;
        }
    });
}

#[test]
fn altered_content_is_found() {
    in_lab(|lab| async move {
        let [one, two] = Node::several(&lab).await;
        follow(1, &[&one, &two], &[]).await;
        // Two bytes of the inner packet's content. Before it come 8 bytes of UDP, 8 of VXLAN, 14 of Ethernet,
        // 20 of IP and 8 of UDP.
        let inner = (8 + 8 + 14 + 20 + 8 + 40) * 8;
        lab.set_wire_rules(&format!("ip saddr {} udp dport 4789 @th,{inner},16 set 0xdead", one.address));
        let found = path(&one).await;
        // Between namespaces checksums are not checked, as with a network card that computes them again, so
        // the packet arrives.
        assert!(found.altered && !found.is_sound(), "{found:?}");
        // Answers are too short to contain the changed bytes.
        assert!(path(&two).await.is_sound());
    });
}

#[test]
fn nobody_but_peers_is_answered() {
    in_lab(|lab| async move {
        let [one, two] = Node::several(&lab).await;
        let task = two.cell("task", vec![on(1, 6)]).await;
        follow(1, &[&one, &two], &[line_service(&task)]).await;
        let hop = |node: &Node| crate::host::tunnel::Number::new(node.number).unwrap().hop();
        let question = b"skq1\0\0\0\0\0\0\0\x01and more".to_vec();
        // A task sends to its own host and to the other one; an outside client sends to a host.
        for (namespace, target) in
            [(&task.namespace, hop(&two)), (&task.namespace, hop(&one)), (&lab.client, two.address)]
        {
            let socket = inside(namespace, || UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0)).unwrap());
            socket.set_read_timeout(Some(Duration::from_millis(300))).unwrap();
            let _ = socket.send_to(&question, (target, 4788));
            assert!(socket.recv(&mut [0; 100]).is_err(), "{target} answered");
        }
    });
}

#[test]
fn a_tunnel_made_anew_is_probed_again() {
    in_lab(|lab| async move {
        let [one, two] = Node::several(&lab).await;
        follow(1, &[&one, &two], &[]).await;
        assert!(path(&one).await.is_sound());
        one.follow(2, &[], &[]).await;
        one.network.apply(&crate::tests::lab::table(3, vec![])).await.unwrap();
        assert!(one.network.measure_paths().await.is_empty());
        follow(4, &[&one, &two], &[]).await;
        assert!(path(&one).await.is_sound());
        one.network.close().await.unwrap();
        assert!(one.network.measure_paths().await.is_empty());
    });
}

#[test]
fn a_firewall_on_the_other_host_is_a_blocked_port() {
    in_lab(|lab: Lab| async move {
        let [one, two] = Node::several(&lab).await;
        follow(1, &[&one, &two], &[]).await;
        set_rules(&two.namespace, "input", "udp dport 4789 drop");
        let found = path(&one).await;
        assert!(found.is_silent() && found.outside, "{found:?}");
    });
}
