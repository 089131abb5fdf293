//! Tests of running containers that get other networks.

use hickory_proto::rr::RecordType;

use crate::tests::lab::{Cell, in_lab, on, on6, service, table};
use crate::tests::name_test::{addresses, by_udp, code};
use crate::{Address, Sandbox};

fn named(entry: Address, name: &str) -> Address {
    Address { names: vec![name.to_owned()], ..entry }
}

#[test]
fn a_running_container_changes_its_networks() {
    in_lab(|lab| async move {
        let network = lab.open().await;
        network.apply(&table(1, vec![])).await.unwrap();
        let near = Cell::attached(&network, "near", vec![on(1, 5)]).await;
        let far = Cell::attached(&network, "far", vec![on(2, 5)]).await;
        let mover = Cell::attached(&network, "mover", vec![on(1, 6)]).await;
        near.serve(80);
        far.serve(80);
        assert!(mover.ask(near.address(), 80).is_ok());
        assert!(mover.ask(far.address(), 80).is_err(), "on another network");

        let with = |addresses| Sandbox { addresses, ..mover.sandbox() };
        let both = || vec![on(1, 6), named(on(2, 6), "guest")];
        network.change(with(both())).await.unwrap();
        assert_eq!(mover.ask(near.address(), 80).unwrap(), "near 10.0.1.6");
        assert_eq!(mover.ask(far.address(), 80).unwrap(), "far 10.0.2.6");
        assert_eq!(addresses(&by_udp(&far, "guest", RecordType::A)), ["10.0.2.6"]);
        assert_eq!(addresses(&by_udp(&mover, "far-name", RecordType::A)), ["10.0.2.5"]);

        network.change(with(vec![named(on(2, 6), "guest")])).await.unwrap();
        assert!(mover.ask(near.address(), 80).is_err());
        assert_eq!(mover.ask(far.address(), 80).unwrap(), "far 10.0.2.6");
        let gone = by_udp(&near, "mover-name", RecordType::A);
        assert!(addresses(&gone).is_empty(), "{:?}", code(&gone));

        network.change(with(Vec::new())).await.unwrap();
        assert!(mover.ask(far.address(), 80).is_err());
        network.change(with(both())).await.unwrap();
        assert!(mover.ask(near.address(), 80).is_ok() && mover.ask(far.address(), 80).is_ok());
    });
}

#[test]
fn containers_share_a_name_and_know_names_of_their_own() {
    in_lab(|lab| async move {
        let network = lab.open().await;
        let one = Cell::attached(&network, "one", vec![named(on(1, 5), "web")]).await;
        let _two = Cell::attached(&network, "two", vec![named(on(1, 6), "Web")]).await;
        assert_eq!(addresses(&by_udp(&one, "web", RecordType::A)), ["10.0.1.5", "10.0.1.6"]);
        let linked = Cell::new("linked", vec![on(1, 7)]);
        let links = vec![("db".to_owned(), "two-name".to_owned())];
        network.attach(Sandbox { links, ..linked.sandbox() }).await.unwrap();
        assert_eq!(addresses(&by_udp(&linked, "DB", RecordType::A)), ["10.0.1.6"]);
        assert!(addresses(&by_udp(&one, "db", RecordType::A)).is_empty());
        network.detach("two").await.unwrap();
        assert_eq!(addresses(&by_udp(&one, "web", RecordType::A)), ["10.0.1.5"]);
    });
}

#[test]
fn ipv6_comes_and_goes_with_the_network() {
    in_lab(|lab| async move {
        let network = lab.open().await;
        let far = Cell::attached(&network, "far", vec![on6(2, 5)]).await;
        far.serve(80);
        let mover = Cell::attached(&network, "mover", vec![on(1, 6)]).await;
        let with = |addresses| Sandbox { addresses, ..mover.sandbox() };
        network.change(with(vec![on(1, 6), on6(2, 6)])).await.unwrap();
        assert!(mover.ask(far.address6(), 80).is_ok());
        assert_eq!(addresses(&by_udp(&mover, "far-name", RecordType::AAAA)).len(), 1);
        network.change(with(vec![on(1, 6)])).await.unwrap();
        assert!(mover.ask(far.address6(), 80).is_err());
    });
}

#[test]
fn the_swarm_may_take_addresses_of_a_network_of_the_host() {
    in_lab(|lab| async move {
        let network = lab.open().await;
        let subnet = "10.0.0.0/16".parse().unwrap();
        let own = Address { network: skep_model::NetworkId::new(99), subnet, ..on(9, 5) };
        let _own = Cell::attached(&network, "own", vec![own]).await;
        let one = Cell::attached(&network, "one", vec![on(1, 5)]).await;
        let two = Cell::attached(&network, "two", vec![on(1, 6)]).await;
        two.serve(80);
        let web = service("app_web", 100, &[&two]);
        network.apply(&table(1, vec![web])).await.unwrap();
        assert!(one.ask(std::net::Ipv4Addr::new(10, 0, 1, 100), 80).is_ok());
    });
}
