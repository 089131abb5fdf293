//! Tests of what must stay closed: ports on 127.0.0.1, the ingress network, and link-local IPv6.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddrV6, TcpStream, UdpSocket};
use std::time::Duration;

use hickory_proto::rr::RecordType;
use skep_model::limits::INGRESS_NAME;
use skep_model::{Protocol, PublishedPort};

use crate::tests::lab::{
    CLIENT, Cell, HOST, Node, ask, ask_datagram, in_lab, inside, on, on6, refused, run, serve, service,
    table, web, with_ipv6,
};
use crate::tests::name_test::{addresses, by_udp};

#[test]
fn a_port_on_the_loopback_address_is_closed_to_neighbours() {
    in_lab(|lab| async move {
        let network = lab.open().await;
        let mut cell = Cell::new("local", vec![on(1, 5)]);
        let address = Some(Ipv4Addr::LOCALHOST.into());
        cell.published.push(PublishedPort { protocol: Protocol::Tcp, published: 8081, target: 80, address });
        network.attach(cell.sandbox()).await.unwrap();
        cell.serve(80);
        // The lab's client sends packets for 127.0.0.1 to the lab's host.
        run(&lab.client, "ip address del 127.0.0.1/8 dev lo");
        run(&lab.client, "sysctl -qw net.ipv4.conf.all.route_localnet=1");
        let target = (Ipv4Addr::LOCALHOST, 8081).into();
        let connect =
            || inside(&lab.client, || TcpStream::connect_timeout(&target, Duration::from_millis(300)));
        assert_eq!(connect().unwrap_err().kind(), std::io::ErrorKind::TimedOut);
        assert!(ask(&lab.host, Ipv4Addr::LOCALHOST, 8081).unwrap().starts_with("local "));
        network.suspend_repairs().await;
        run(&lab.host, "nft flush chain ip skep spoof");
        assert!(ask(&lab.client, Ipv4Addr::LOCALHOST, 8081).is_ok(), "only our rule keeps it out");
    });
}

#[test]
fn on_the_ingress_network_only_published_ports_answer() {
    in_lab(|lab| async move {
        let [one, two] = Node::several(&lab).await;
        let asker = one.cell("asker", vec![on6(3, 5)]).await;
        let near = one.cell("near", vec![on6(3, 6), on6(1, 6)]).await;
        let far = two.cell("far", vec![on6(3, 7), on6(1, 7)]).await;
        let follow = async |node: &Node, version, task: &Cell| {
            let services = vec![web(&[task]), service("both", 101, &[&near, &far])];
            let mut table = with_ipv6(node.table(version, &[&one, &two], services));
            table.networks[2].name = INGRESS_NAME.into();
            node.network.apply(&table).await.unwrap();
        };
        for (version, task) in [(1, &near), (2, &far)] {
            serve(task);
            follow(&one, version, task).await;
            follow(&two, version, task).await;
            assert!(refused(&asker.ask(task.address(), 80)), "{}", task.id);
            assert!(!one.network.has_ipv6() || refused(&asker.ask(task.address6(), 80)), "{}", task.id);
            assert_eq!(ask(&lab.client, HOST, 8080).unwrap(), format!("{} {CLIENT}", task.id));
            assert_eq!(asker.ask(HOST, 8080).unwrap(), format!("{} 10.0.3.5", task.id));
            assert!(ask_datagram(&asker.namespace, HOST, 5353).unwrap().starts_with(&task.id));
        }
        assert_eq!(near.ask(Ipv4Addr::new(10, 0, 1, 7), 80).unwrap(), "far 10.0.1.6");
        // It stays closed while a new daemon has not heard from managers.
        let _one = one.restart(&[&asker, &near]).await;
        assert!(refused(&asker.ask(near.address(), 80)));
    });
}

#[test]
fn no_name_leads_to_another_container_on_the_ingress_network() {
    in_lab(|lab| async move {
        let network = lab.open().await;
        let mut wanted = table(1, Vec::new());
        wanted.networks[2].name = INGRESS_NAME.into();
        network.apply(&wanted).await.unwrap();
        let web = Cell::attached(&network, "web", vec![on(3, 5), on(1, 5)]).await;
        let db = Cell::attached(&network, "db", vec![on(3, 6), on(1, 6)]).await;
        let alone = Cell::attached(&network, "alone", vec![on(3, 7)]).await;
        let found = |asker: &Cell, name: &str| addresses(&by_udp(asker, name, RecordType::A));
        assert_eq!([found(&web, "db-name"), found(&db, "db-name")], [["10.0.1.6"], ["10.0.1.6"]]);
        assert_eq!(found(&alone, "alone-name"), ["10.0.3.7"]);
        assert!(found(&alone, "db-name").is_empty());
    });
}

/// Router advertisements count only from such an address.
#[test]
fn nothing_arrives_from_a_link_local_address_of_a_container() {
    in_lab(|lab| async move {
        let network = lab.open().await;
        let only_ipv4 = Cell::attached(&network, "four", vec![on(1, 5)]).await;
        let both = Cell::attached(&network, "both", vec![on6(2, 5)]).await;
        assert_eq!(run(&only_ipv4.namespace, "ip -6 -o address show dev eth0"), "");
        let listener = UdpSocket::bind((Ipv6Addr::UNSPECIFIED, 9)).unwrap();
        listener.set_read_timeout(Some(Duration::from_millis(300))).unwrap();
        for cell in [only_ipv4, both] {
            run(&cell.namespace, "ip address add fe80::5/64 dev eth0 nodad");
            inside(&cell.namespace, || {
                let link = nix::net::if_::if_nametoindex("eth0").unwrap();
                let at = |address: &str| SocketAddrV6::new(address.parse().unwrap(), 9, 0, link);
                UdpSocket::bind(at("fe80::5")).unwrap().send_to(b"marker", at("ff02::1")).unwrap();
            });
            assert!(listener.recv(&mut [0; 8]).is_err());
        }
    });
}
