//! Tests the network beside the real programs of iptables and nftables.

use std::net::Ipv4Addr;

use skep_model::{Finding, Protocol, Severity};

use crate::tests::lab::{
    CLIENT, Cell, HOST, Lab, ask, eventually, greet, in_lab, on, published, run, service, table,
};
use crate::{
    FirewallMode, Network, check_basics, check_node_ports, check_published_ports, firewall_mode_after_upgrade,
};

const VARIANTS: [&str; 2] = ["iptables-nft", "iptables-legacy"];

/// A host whose first container serves the published port 8080.
async fn serving(lab: &Lab) -> (Network, [Cell; 2]) {
    let network = lab.open().await;
    let cells = [
        Cell::attached(&network, "a", vec![on(1, 5)]).await,
        Cell::attached(&network, "b", vec![on(1, 6)]).await,
    ];
    cells[0].serve(80);
    greet(&lab.client, 90, "outside");
    network.apply(&table(1, vec![published(service("web", 100, &[&cells[0]]), 8080, 80)])).await.unwrap();
    (network, cells)
}

/// Whether a container reaches another one and the outside.
fn containers_work(cells: &[Cell; 2]) -> bool {
    cells[1].ask(cells[0].address(), 80).is_ok()
        && cells[1].ask(Ipv4Addr::new(10, 0, 1, 100), 80).is_ok()
        && cells[1].ask(CLIENT, 90).is_ok()
}

fn port_answers(lab: &Lab) -> bool {
    ask(&lab.client, HOST, 8080).is_ok()
}

async fn about_the_port(mode: FirewallMode) -> Vec<Finding> {
    check_published_ports(vec![(Protocol::Tcp, 8080)], mode).await
}

#[test]
fn containers_get_through_iptables_whichever_came_first_and_nothing_is_left() {
    for program in VARIANTS {
        in_lab(move |lab| async move {
            let iptables = |line: &str| run(&lab.host, &format!("{program} -w {line}"));
            for line in ["-P INPUT DROP", "-A FORWARD -j REJECT"] {
                iptables(line);
            }
            let before = iptables("-S");
            let (network, cells) = serving(&lab).await;
            assert!(containers_work(&cells) && port_answers(&lab), "{}", iptables("-S"));
            assert_eq!(check_basics(FirewallMode::Open).await, []);
            let found = about_the_port(FirewallMode::Open).await;
            assert!(found[0].failed.contains("does not list: 8080/tcp"), "{found:?}");
            let found = check_node_ports(vec![(Protocol::Tcp, 2377)]).await;
            assert!(
                found[0].fix.ends_with(&format!("{program} -I INPUT -s NODES -p tcp --dport 2377 -j ACCEPT")),
                "{found:?}"
            );
            // More reloads than there are rounds in the test's time.
            let reloads = async {
                for _ in 0..5 {
                    iptables("-F");
                    iptables("-A FORWARD -j REJECT");
                    eventually(async || containers_work(&cells) && port_answers(&lab)).await;
                }
            };
            tokio::time::timeout(std::time::Duration::from_secs(38), reloads).await.unwrap();
            network.close().await.unwrap();
            assert_eq!(iptables("-S"), before);
        });
    }
}

#[test]
fn the_operators_denials_come_first() {
    for program in VARIANTS {
        in_lab(move |lab| async move {
            let iptables = |line: &str| run(&lab.host, &format!("{program} -w {line}"));
            iptables("-P FORWARD DROP");
            let (_network, cells) = serving(&lab).await;
            let denials = [
                format!("FORWARD -s {CLIENT} -p tcp --dport 80 -j REJECT"),
                format!("INPUT -s {CLIENT} -j REJECT"),
                format!("INPUT -p tcp ! --dport 22 -m iprange --src-range {CLIENT}-{CLIENT} -j REJECT"),
                format!("INPUT -d {HOST} -i up0 -p tcp -m multiport --dports 22,8000:8100 -j REJECT"),
            ];
            for denial in denials {
                iptables(&format!("-A {denial}"));
                eventually(async || !port_answers(&lab)).await;
                eventually(async || containers_work(&cells)).await;
                iptables(&format!("-D {denial}"));
                eventually(async || port_answers(&lab)).await;
            }
            iptables("-A INPUT -p tcp --dport 8080 -j REJECT");
            eventually(async || !port_answers(&lab)).await;
            let found = about_the_port(FirewallMode::Open).await;
            assert!(
                found[0].failed.contains("8080/tcp is closed") && found[0].cause.contains("--dport 8080"),
                "{found:?}"
            );
            iptables(&format!("-I INPUT -s {CLIENT} -p tcp --dport 8080 -j ACCEPT"));
            eventually(async || port_answers(&lab)).await;
            assert_eq!(about_the_port(FirewallMode::Open).await, []);
        });
    }
}

#[test]
fn bans_of_fail2ban_that_miss_published_ports_are_named() {
    in_lab(|lab| async move {
        run(&lab.host, "nft add table inet f2b-table");
        run(&lab.host, "nft add chain inet f2b-table f2b-chain { type filter hook input priority -1 ; }");
        assert!(about_the_port(lab.firewall).await[0].fix.contains("chain_hook = prerouting"));
    });
}

#[test]
fn an_upgrade_opens_no_port() {
    in_lab(|mut lab| async move {
        assert_eq!(firewall_mode_after_upgrade(), FirewallMode::Open);
        run(&lab.host, "iptables-nft -A FORWARD -j REJECT");
        lab.firewall = firewall_mode_after_upgrade();
        let (_network, cells) = serving(&lab).await;
        assert!(containers_work(&cells) && !port_answers(&lab));
        let found = about_the_port(lab.firewall).await;
        assert!(
            found[0].severity == Severity::Fault && found[0].fix.contains(r#""firewall": "open""#),
            "{found:?}"
        );
    });
}

#[test]
fn an_upgrade_closes_no_port() {
    in_lab(|mut lab| async move {
        run(&lab.host, "iptables-nft -A INPUT -i up0 -j REJECT");
        lab.firewall = firewall_mode_after_upgrade();
        let _serving = serving(&lab).await;
        assert!(port_answers(&lab));
    });
}

#[test]
fn the_mode_off_removes_our_rules_and_the_doctor_names_the_fault() {
    in_lab(|mut lab| async move {
        run(&lab.host, "iptables-nft -P FORWARD DROP");
        let rules = |lab: &Lab| run(&lab.host, "iptables-nft -S");
        let before = rules(&lab);
        drop(lab.open().await);
        assert!(rules(&lab).contains("-A FORWARD -j SKEP-FORWARD"), "the rules outlive the daemon");
        lab.firewall = FirewallMode::Off;
        let _network = lab.open().await;
        assert_eq!(rules(&lab), before);
        let found = check_basics(lab.firewall).await;
        assert!(
            found[0].severity == Severity::Fault && found[0].failed.starts_with("iptables-nft blocks"),
            "{found:?}"
        );
    });
}

#[test]
fn a_chain_of_nftables_is_a_fault_until_it_has_the_rules_that_the_doctor_names() {
    in_lab(|lab| async move {
        let (_network, cells) = serving(&lab).await;
        run(&lab.host, "nft add table inet own");
        run(
            &lab.host,
            "nft add chain inet own routed { type filter hook forward priority 0 ; policy drop ; }",
        );
        let found = check_basics(lab.firewall).await;
        let [finding] = &found[..] else { panic!("{found:?}") };
        assert!(
            finding.severity == Severity::Fault && finding.failed.contains("inet own routed"),
            "{finding}"
        );
        for rule in finding.fix.split('\'').skip(1).step_by(2).take(2) {
            run(&lab.host, &format!("nft add rule inet own routed {rule}"));
        }
        assert!(containers_work(&cells) && port_answers(&lab));
        assert_eq!(check_basics(lab.firewall).await, []);
    });
}

#[test]
fn firewalld_is_recognized_while_it_starts_or_reloads() {
    for table in ["firewalld", "firewalld_policy_drop"] {
        in_lab(move |lab| async move {
            assert_eq!(firewall_mode_after_upgrade(), FirewallMode::Open);
            run(&lab.host, &format!("nft add table inet {table}"));
            assert_eq!(firewall_mode_after_upgrade(), FirewallMode::Off);
        });
    }
}
