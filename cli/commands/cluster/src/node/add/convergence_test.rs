//! Tests that the same hosts give the same swarm in any order and grouping.

use std::collections::{BTreeMap, BTreeSet};

use super::access::Access;
use super::plan::{Existing, Role};
use super::plan_test::{host, member, plan_for};
use crate::hosts::Facts;

/// A swarm, and all that was done to each host.
#[derive(Default)]
struct Site {
    swarm: Existing,
    done: BTreeMap<u8, BTreeSet<String>>,
}

impl Site {
    /// ssh reaches the host at a public address, as a user with sudo. `network` has the first three bytes of the managers' addresses.
    fn facts(&self, number: u8, network: &str) -> Facts {
        let lines = format!(
            "user=ann\nname=h{number}\nsystem=Linux\nsystemd=\ntun=\ntester=\nfirewall=ufw\nunlisted=80\nunlisted=443\n\
             reached=203.0.113.{number}\naddress=eth1 10.0.0.{number}\nsource={network}.{number}"
        );
        let mut facts = Facts::new(&format!("ann@h{number}"), lines, (0, 0));
        if self.done.contains_key(&number) {
            facts.info = member(number, "").0.info;
        }
        facts
    }

    fn add(&mut self, named: &[u8], is_private: bool) {
        let numbers = Vec::from_iter(named.iter().chain(self.done.keys()).copied());
        let hosts = Vec::from_iter(
            numbers.iter().map(|it| self.facts(*it, if is_private { "10.0.0" } else { "203.0.113" })),
        );
        let flag = (is_private && self.done.is_empty()).then_some("eth1");
        let plan = plan_for(&hosts, &self.swarm, |it| (it.named, it.network) = (named.len(), flag)).unwrap();
        self.swarm.swarm.cluster.spec.encryption_config.encrypt_networks = Some(plan.network.encrypts);
        self.swarm.nodes.clear();
        for ((own, facts), number) in plan.hosts.iter().zip(&hosts).zip(numbers) {
            let (_, mut node) = member(number, if own.is_manager() { "manager" } else { "worker" });
            node.status.addr = own.address.to_string();
            if own.role == Role::WorkerByDefault {
                node.spec.labels.insert(skep_model::Node::PROMOTABLE_LABEL.into(), "true".into());
            }
            self.swarm.nodes.push(node);
            let (done, access) = (self.done.entry(number).or_default(), Access::of(facts, own.entry));
            done.extend(
                plan.network
                    .peers
                    .iter()
                    .map(ToString::to_string)
                    .chain(access.web_ports.iter().map(u16::to_string)),
            );
            let steps =
                [("unit", own.installs), ("group", access.admits_user), ("manager", own.is_manager())];
            done.extend(steps.iter().filter(|(_, is_done)| *is_done).map(|(step, _)| (*step).to_owned()));
        }
    }
}

#[test]
fn three_hosts_end_alike_in_any_order_and_grouping() {
    for (is_private, peers) in
        [(true, "10.0.0.1 10.0.0.2 10.0.0.3"), (false, "203.0.113.1 203.0.113.2 203.0.113.3")]
    {
        let expected =
            BTreeSet::from_iter(format!("{peers} 80 443 unit group manager").split(' ').map(String::from));
        for order in [[1, 2, 3], [1, 3, 2], [2, 1, 3], [2, 3, 1], [3, 1, 2], [3, 2, 1]] {
            for cuts in [&[0, 3][..], &[0, 1, 3], &[0, 2, 3], &[0, 1, 2, 3]] {
                let mut site = Site::default();
                cuts.windows(2).for_each(|cut| site.add(&order[cut[0]..cut[1]], is_private));
                assert_eq!(Vec::from_iter(site.done.values()), [&expected; 3], "{order:?} {cuts:?}");
                assert_eq!(
                    site.swarm.swarm.cluster.spec.encryption_config.encrypt_networks,
                    Some(!is_private)
                );
            }
        }
    }
}

#[test]
fn encryption_begins_with_the_first_public_path() {
    for (nodes, first, begins) in [(1, "203.0.113.1", true), (2, "10.0.0.1", true), (2, "203.0.113.1", false)]
    {
        let (mut hosts, mut nodes): (Vec<_>, Vec<_>) =
            (1..=nodes).map(|number| member(number, "manager")).unzip();
        nodes[0].status.addr = first.into();
        hosts.push(host(3, "source=203.0.113.3"));
        let plan = plan_for(&hosts, &Existing { nodes, ..Existing::default() }, |_| {}).unwrap();
        assert_eq!(plan.network.begins_to_encrypt, begins);
    }
}
