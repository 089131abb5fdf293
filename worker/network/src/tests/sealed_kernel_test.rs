//! Tests of the kernel's WireGuard, beside nodes without it. They run in a virtual machine, whose kernel has it.

use std::net::{Ipv4Addr, UdpSocket};
use std::process::Command;
use std::time::Duration;

use crate::Observed;
use crate::host::tunnel::{Kind, Number};
use crate::tests::lab::{
    CLIENT, Lab, Line, Node, Wire, ask, ask_datagram, connected, connected_by, eventually, follow,
    follow_sealed, forged, in_lab, inside, line_service, on, on6, refused, serve, showing, to_port, web,
    with_ipv6,
};

const VIP: Ipv4Addr = Ipv4Addr::new(10, 0, 1, 100);
const INSIDE: &str = "SKEP_TEST_IN_MACHINE";

/// One test, because the machine takes longer to start than all of them take.
#[test]
fn the_kernel_encrypts_beside_nodes_without_wireguard() {
    if std::env::var_os(INSIDE).is_none() {
        let (program, test) = (std::env::current_exe().unwrap(), std::thread::current());
        let name = program.file_name().unwrap().display();
        let script = format!("{INSIDE}=1 {name} --nocapture --exact {}", test.name().unwrap());
        let machine = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/machine");
        let output = Command::new(machine).arg(script).arg(&program).output().unwrap();
        let text = [output.stdout, output.stderr].concat();
        let text = String::from_utf8_lossy(&text);
        assert!(output.status.success() && text.contains("1 passed"), "{text}");
        return;
    }
    in_lab(all_pairs_talk_also_without_daemons);
    in_lab(the_kernel_takes_over_from_the_process_and_back);
    in_lab(no_plain_packet_gets_in_and_nothing_is_left);
    in_lab(a_handshake_that_fails_is_begun_again_by_one_node);
    in_lab(echoes_pass_through_the_kernel);
}

/// Two nodes that have the kernel's WireGuard, and one that has not.
async fn mixed(lab: &mut Lab) -> [Node; 3] {
    lab.wireguard.prefers_kernel = true;
    let [one, two] = Node::several(lab).await;
    lab.wireguard.prefers_kernel = false;
    [one, two, Node::beside(lab, 3)]
}

async fn in_kernel<const N: usize>(nodes: [&Node; N]) -> Vec<bool> {
    let reports = nodes.map(async |node| node.network.tunnel_report().await.unwrap().in_kernel);
    futures::future::join_all(reports).await
}

async fn all_pairs_talk_also_without_daemons(mut lab: Lab) {
    let nodes = mixed(&mut lab).await;
    let mut cells = Vec::new();
    for (node, part) in nodes.iter().zip(5..) {
        cells.push(node.cell(&format!("secretive{part}"), vec![on6(1, part)]).await);
    }
    cells.iter().for_each(serve);
    let all = nodes.each_ref();
    let mut services = [web(&[&cells[1]]), crate::tests::lab::service("all", 101, &[&cells[0], &cells[2]])];
    services[1].vips.clear();
    let wire = Wire::tap(&lab);
    for node in all {
        node.network.apply(&with_ipv6(node.sealed_table(1, &all, &services))).await.unwrap();
    }
    assert_eq!(in_kernel(all).await, [true, true, false]);
    connected(&all).await;
    let long = "secretive".repeat(20_000);
    let mut lines = Vec::new();
    for (port, (from, to)) in (1000..).zip([(0, 1), (0, 2), (2, 1)]) {
        lines.push(Line::open(&cells[from].namespace, (cells[to].address(), port), (&cells[to], port)));
    }
    let addresses = all.map(|node| node.address);
    let mut talk = || {
        assert!(lines.iter_mut().all(|line| line.send(&long).unwrap().contains(&long)));
        for (from, to) in cells.iter().flat_map(|from| cells.iter().map(move |to| (from, to))) {
            assert_eq!(from.ask(to.address(), 80).unwrap(), format!("{} {}", to.id, from.address()));
            assert_eq!(from.ask(to.address6(), 80).unwrap(), format!("{} {}", to.id, from.address6()));
        }
    };
    talk();
    let frames = wire.end();
    assert_eq!((showing(&frames, "secretive"), to_port(&frames, 4789)), (0, 0));
    // The replies go back through whichever node the client has used.
    for entry in addresses {
        assert_eq!(ask(&lab.client, entry, 8080).unwrap(), format!("secretive6 {CLIENT}"));
        assert_eq!(ask_datagram(&lab.client, entry, 5353).unwrap(), format!("secretive6 {CLIENT}"));
    }
    for node in all {
        assert_eq!(node.network.audit(false).await.unwrap(), []);
    }
    // The next daemon keeps the sessions.
    let [one, two, three] = nodes;
    let wire = Wire::tap(&lab);
    let one = one.restart_after(&[&cells[0]], async { talk() }).await;
    one.network.apply(&with_ipv6(one.sealed_table(1, &[&one, &two, &three], &services))).await.unwrap();
    talk();
    assert_eq!(handshakes(&wire.end(), &one), 0);
    // The kernel follows another node's new key, and one of its own.
    for (version, turning) in (2..).zip([&three, &one]) {
        turning.network.rotate_tunnel_key().await.unwrap();
        talk();
        for node in [&one, &two, &three] {
            let table = node.sealed_table(version, &[&one, &two, &three], &services);
            node.network.apply(&with_ipv6(table)).await.unwrap();
        }
        connected_by(&[&one, &two, &three], true).await;
        talk();
    }
}

async fn the_kernel_takes_over_from_the_process_and_back(mut lab: Lab) {
    let [mut one, two, three] = mixed(&mut lab).await;
    let asker = one.cell("asker", vec![on(1, 5)]).await;
    let tasks = [two.cell("a", vec![on(1, 6)]).await, three.cell("b", vec![on(1, 7)]).await];
    let services = [web(&[&tasks[0], &tasks[1]])];
    follow(1, &[&one, &two, &three], &services).await;
    let mut lines = tasks.each_ref().map(|task| Line::open(&asker.namespace, (task.address(), 7), (task, 7)));
    for (version, has_kernel) in (2..).step_by(2).zip([false, true, false, true]) {
        one.set_kernel_wireguard(has_kernel);
        one = one.restart_after(&[&asker], async {}).await;
        let nodes = [&one, &two, &three];
        // A reset would end them. Packets are sent all the time, so that some meet each step.
        std::thread::scope(|scope| {
            let (changing, changed) = std::sync::mpsc::channel::<()>();
            let lines = &mut lines;
            scope.spawn(move || {
                while changed.try_recv() == Err(std::sync::mpsc::TryRecvError::Empty) {
                    assert!(lines.iter_mut().all(|line| line.exchange().unwrap().ends_with(" hello\n")));
                }
            });
            // The second table has the keys that were made for the kernel.
            futures::executor::block_on(async {
                follow_sealed(version, &nodes, &services).await;
                follow_sealed(version + 1, &nodes, &services).await;
            });
            drop(changing);
        });
        assert_eq!(in_kernel(nodes).await, [has_kernel, true, false]);
        connected_by(&nodes, true).await;
        assert!(lines.iter_mut().all(|line| line.exchange().unwrap().ends_with(" hello\n")));
        assert_eq!(one.network.audit(false).await.unwrap(), []);
        assert_eq!(one.seal_threads(), if has_kernel { 0 } else { 2 });
    }
}

async fn no_plain_packet_gets_in_and_nothing_is_left(mut lab: Lab) {
    let [one, two, _] = mixed(&mut lab).await;
    let asker = one.cell("asker", vec![on(1, 5)]).await;
    let task = two.cell("task", vec![on(1, 6)]).await;
    serve(&task);
    let (nodes, services) = ([&one, &two], [web(&[&task])]);
    let bind = |node: &Node| inside(&node.namespace, || UdpSocket::bind((node.address, 4790)));
    let taken = bind(&one).unwrap();
    follow_sealed(1, &nodes, &services).await;
    let faults = one.network.tunnel_report().await.unwrap().faults.concat();
    assert!(faults.contains("192.0.2.1:4790") && refused(&asker.ask(VIP, 80)), "{faults}");
    drop(taken);
    follow_sealed(2, &nodes, &services).await;
    assert_eq!(
        (asker.ask(VIP, 80).unwrap(), in_kernel(nodes).await),
        ("task 10.0.1.5".into(), vec![true; 2])
    );

    // The same frame as the first node would send inside WireGuard.
    let mut packet = forged((1, 2), (asker.address(), task.address()), 9);
    let macs = [2, 1].map(|number| Number::new(number).unwrap().mac(Kind::Encrypted));
    packet[8..20].copy_from_slice(macs.as_flattened());
    let listener = inside(&task.namespace, || UdpSocket::bind((task.address(), 9)).unwrap());
    listener.set_read_timeout(Some(Duration::from_millis(300))).unwrap();
    let socket = inside(&one.namespace, || UdpSocket::bind((one.address, 0)).unwrap());
    for port in [4789, 4790] {
        socket.send_to(&packet, (two.address, port)).unwrap();
    }
    assert!(listener.recv(&mut [0; 64]).is_err());

    follow(3, &nodes, &services).await;
    assert_eq!(asker.ask(VIP, 80).unwrap(), "task 10.0.1.5");
    assert!(bind(&one).is_ok() && !one.observed().await.sealed_link);
    follow_sealed(4, &nodes, &services).await;
    let two = two.restart(&[&task]).await;
    for node in [&one, &two] {
        node.network.close().await.unwrap();
        assert_eq!(node.observed().await, Observed::default());
        assert!(bind(node).is_ok());
    }
    assert_eq!(lab.store.names(), [""; 0]);
}

async fn a_handshake_that_fails_is_begun_again_by_one_node(mut lab: Lab) {
    let [one, two, _] = mixed(&mut lab).await;
    let task = two.cell("task", vec![on(1, 6)]).await;
    let forward =
        |value| inside(&lab.client, || std::fs::write("/proc/sys/net/ipv4/ip_forward", value).unwrap());
    forward("0");
    let wire = Wire::tap(&lab);
    follow_sealed(1, &[&two, &one], &[line_service(&task)]).await;
    forward("1");
    eventually(async || one.network.tunnel_report().await.unwrap().sealed[0].connected).await;
    // The kernel's own second try would come from the other node first, which has begun first.
    assert_eq!(handshakes(&wire.end(), &two), 1);
}

async fn echoes_pass_through_the_kernel(mut lab: Lab) {
    let [one, two, _] = mixed(&mut lab).await;
    let task = two.cell("task", vec![on(1, 6)]).await;
    let follow = async |node: &Node| {
        let mut table = node.table(1, &[&one, &two], vec![web(&[&task])]);
        table.networks.iter_mut().for_each(|network| network.encrypted = true);
        node.network.apply(&table).await.unwrap();
    };
    let unreachable = one.network.unreachable_tasks();
    follow(&one).await;
    eventually(async || unreachable.borrow().avoided.contains(&task.address())).await;
    follow(&two).await;
    eventually(async || unreachable.borrow().avoided.is_empty()).await;
}

/// Number of handshakes that a node has begun. One that is forwarded counts twice.
fn handshakes(frames: &[Vec<u8>], node: &Node) -> usize {
    let is = |frame: &&Vec<u8>| {
        frame.len() == 42 + 148 && frame[26..30] == node.address.octets() && frame[42] == 1
    };
    frames.iter().filter(is).count()
}
