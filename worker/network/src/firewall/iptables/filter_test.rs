//! Tests what is read from tables of iptables, and what is planned for them.

use std::collections::{BTreeMap, BTreeSet};

use skep_model::Protocol;

use super::{Builtin, Filter, OwnRules, limited_ports};
use crate::firewall::{FirewallMode, Listing};
use crate::kernel::family::Family;

fn filter(lines: &[&str]) -> Filter {
    Filter::parse(&format!("*filter\n{}\nCOMMIT\n", lines.join("\n"))).unwrap()
}

fn mirror(filter: &Filter) -> BTreeMap<String, Vec<String>> {
    super::mirror::mirror(filter, &BTreeSet::new())
}

fn hooks(lines: &[&str]) -> Vec<(Builtin, usize)> {
    OwnRules::wanted(&filter(lines), Family::V4, FirewallMode::Open, &BTreeSet::new()).hooks
}

#[test]
fn a_table_that_refuses_nothing_gets_no_rules() {
    let open = filter(&[
        ":FORWARD ACCEPT [0:0]",
        "-A FORWARD -s 192.0.2.9/32 -j DROP",
        "-A INPUT -j f2b",
        "-A f2b -j RETURN",
    ]);
    assert_eq!(
        OwnRules::wanted(&open, Family::V4, FirewallMode::Open, &BTreeSet::new()),
        OwnRules::default()
    );
    assert!(Filter::parse("# Table `filter' is incompatible, use 'nft' tool.\n").is_none());
}

#[test]
fn our_jump_comes_after_the_operators_rules_and_before_the_default() {
    let denial = "-A FORWARD -s 192.0.2.9/32 -j DROP";
    let forward = |position| vec![(Builtin::Forward, position)];
    assert_eq!(hooks(&[":FORWARD DROP [0:0]", "-A FORWARD -j DOCKER-USER", denial]), forward(2));
    assert_eq!(hooks(&[":FORWARD DROP [0:0]", "-A FORWARD -j SKEP-FORWARD", denial]), forward(1));
    assert_eq!(hooks(&[denial, "-A FORWARD -j REJECT --reject-with icmp-host-prohibited"]), forward(1));
    assert_eq!(
        hooks(&[denial, "-A FORWARD -m limit --limit 5/min -j LOG", "-A FORWARD -j DROP"]),
        forward(1)
    );
    assert_eq!(
        hooks(&[denial, "-A FORWARD -j LOGDROP", "-A LOGDROP -j LOG", "-A LOGDROP -j DROP"]),
        forward(1)
    );
    assert_eq!(hooks(&["-A FORWARD -m state --state INVALID -j DROP", "-A FORWARD -j DROP"]), forward(1));
    let ufw = ["before", "after", "after-logging", "reject"]
        .map(|part| format!("-A FORWARD -j ufw-{part}-forward"));
    assert_eq!(hooks(&[":FORWARD DROP [0:0]", &ufw.join("\n")]), forward(2));
}

#[test]
fn ports_are_listed_as_the_rules_say() {
    let table = filter(&[
        ":INPUT DROP [0:0]",
        "-A INPUT -i lo -j ACCEPT",
        "-A INPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT",
        "-A INPUT -j user",
        "-A INPUT -p tcp -m tcp --dport 445 -j ufw-skip-to-policy-input",
        "-A ufw-skip-to-policy-input -j DROP",
        "-A user -s 192.0.2.9/32 -j DROP",
        r#"-A user -p tcp -m multiport --dports 80,8000:8010 -m comment --comment "web \" -j DROP" -j ACCEPT"#,
        "-A user -s 192.0.2.0/24 -p tcp -m tcp --dport 2377 -j ACCEPT",
        "-A user -p tcp -m tcp --dport 5432 -j REJECT",
    ]);
    let listing = |port| table.listing((Protocol::Tcp, port));
    assert_eq!(
        [listing(80), listing(8005), listing(2377)],
        [Listing::Allowed, Listing::Allowed, Listing::Restricted]
    );
    assert_eq!(listing(5432), Listing::Denied("-A user -p tcp -m tcp --dport 5432 -j REJECT".into()));
    for unlisted in [listing(81), listing(445), table.listing((Protocol::Udp, 80))] {
        assert_eq!(unlisted, Listing::Unlisted { for_some: false });
    }
    let most = filter(&["-A INPUT -p tcp -m multiport ! --dports 2377,20:22 -j DROP"]);
    let is_open = |port| most.listing((Protocol::Tcp, port)) == Listing::Allowed;
    assert_eq!([19, 20, 22, 23, 2377, 65535].map(is_open), [false, true, true, false, true, false]);
    let nodes = filter(&[":INPUT DROP [0:0]", "-A INPUT -s 192.0.2.0/24 -j ACCEPT"]);
    assert_eq!(nodes.listing((Protocol::Tcp, 2377)), Listing::Unlisted { for_some: true });
    assert_eq!(filter(&[]).listing((Protocol::Tcp, 1)), Listing::Allowed);
}

#[test]
fn denials_are_copied_with_their_exceptions_and_the_default_is_not() {
    let default =
        ["-A INPUT -p tcp -m tcp --dport 22 -j ACCEPT", "-A INPUT -p tcp -j REJECT", "-A INPUT -j DROP"];
    assert!(mirror(&filter(&default)).is_empty());
    let copied = mirror(&filter(&[
        "-A INPUT -p tcp -m multiport --dports 80,443 -j guard",
        "-A INPUT -d 192.0.2.1/32 ! -i wg0 -j DROP",
        "-A INPUT -s 192.0.2.0/24 -p udp -m udp --dport 53 -j ACCEPT",
        "-A INPUT -m recent --update --name x -j DROP",
        "-A INPUT -j DROP",
        "-A guard -s 192.0.2.7/32 -j RETURN",
        "-A guard -j REJECT --reject-with icmp-port-unreachable",
    ]));
    let ports = [
        "-p tcp -m conntrack --ctorigdstport 80 -j SKEP-PORTS-1",
        "-p tcp -m conntrack --ctorigdstport 443 -j SKEP-PORTS-1",
        "-m conntrack --ctorigdst 192.0.2.1/32 ! -i wg0 -j DROP",
        "-p udp -m conntrack --ctorigdstport 53 -s 192.0.2.0/24 -j ACCEPT",
        "-p udp -m conntrack --ctorigdstport 53 -j DROP",
    ];
    assert_eq!(copied["SKEP-PORTS"], ports);
    assert_eq!(copied["SKEP-PORTS-1"], ["-s 192.0.2.7/32 -j RETURN", "-j REJECT"]);
}

#[test]
fn a_port_that_is_limited_in_ipv4_is_not_open_in_ipv6() {
    let rules =
        ["-A INPUT -s 192.0.2.0/24 -p tcp --dport 81 -j ACCEPT", "-A INPUT -p tcp --dport 82 -j DROP"];
    let copied = super::mirror::mirror(&filter(&[":INPUT DROP [0:0]"]), &limited_ports(&filter(&rules)));
    assert_eq!(
        copied["SKEP-PORTS"],
        [81, 82].map(|port| format!("-p tcp -m conntrack --ctorigdstport {port} -j DROP"))
    );
}

#[test]
fn odd_text_is_read_without_a_panic_or_an_endless_walk() {
    let table = filter(&[
        "-A",
        "-A INPUT !",
        "-A INPUT -j",
        "-A INPUT --dport x -j DROP",
        "-A INPUT -j a",
        "-A a -j a",
        ":",
    ]);
    assert!(!table.refuses(Builtin::Input) && mirror(&table).is_empty());
    assert_eq!(table.listing((Protocol::Tcp, 80)), Listing::Allowed);
}

#[test]
fn a_policy_for_outgoing_packets_blocks_the_ports_without_a_rule() {
    let table =
        filter(&[":OUTPUT DROP [0:0]", "-A OUTPUT -d 192.0.2.0/24 -p tcp -m tcp --dport 2377 -j ACCEPT"]);
    assert!(table.blocks_outgoing((Protocol::Udp, 4789)) && !table.blocks_outgoing((Protocol::Tcp, 2377)));
    assert!(!filter(&[":INPUT DROP [0:0]"]).blocks_outgoing((Protocol::Udp, 4789)));
}

#[test]
fn a_profile_is_a_rule_for_its_ports_and_an_outgoing_rule_is_none() {
    let table = filter(&[
        ":INPUT DROP [0:0]",
        r#"-A INPUT -s 192.0.2.0/24 -p tcp -m multiport --dports 80,81 -m comment --comment "\'dapp_WWW\'" -j ACCEPT"#,
        "-A INPUT -i eth0 -p tcp -m tcp --dport 82 -j DROP",
        "-A INPUT -s 192.0.2.9/32 -j ACCEPT",
        "-A OUTPUT -p tcp -m tcp --dport 443 -j ACCEPT",
    ]);
    assert_eq!([80, 82, 443].map(|port| table.has_rule_for((Protocol::Tcp, port))), [true, true, false]);
}
