//! Tests of plans, and of the problems that prevent them.

use skep_rest::{Info, Node};

use super::plan::{Entry, Existing, Plan, Request};
use crate::commands::hosts::{Binaries, Binary, Facts};

/// A fresh host. The given lines come first, so they count.
fn host(number: u8, lines: &str) -> Facts {
    let usual = format!(
        "root=\nclock=1000\nname=h{number}\nsystem=Linux\nkernel=6.1.0-18-amd64\nmachine=x86_64\nsystemd=\ntun=\nroots=\n\
         reached=10.0.0.{number}\naddress=lo 127.0.0.1\naddress=eth0 10.0.0.{number}\naddress=eth1 192.168.7.{number}\nuplink=eth1"
    );
    Facts::new(&format!("root@h{number}"), format!("{lines}\n{usual}"), (1000, 1001))
}

fn member(number: u8, role: &str) -> (Facts, Node) {
    let (mut facts, mut node, mut info) =
        (host(number, "running=\nprogram=/usr/bin/skep"), Node::default(), Info::default());
    (node.id, node.spec.role, node.description.hostname) =
        (number.to_string(), role.into(), format!("h{number}"));
    node.status.addr = format!("10.0.0.{number}");
    (info.swarm.node_id, info.swarm.local_node_state) = (number.to_string(), "active".into());
    facts.info = Some(info);
    (facts, node)
}

fn plan_with(
    hosts: &[Facts],
    nodes: Vec<Node>,
    change: impl FnOnce(&mut Request<'_>),
) -> Result<Plan, String> {
    let binaries = Binaries(vec![Binary { architecture: "amd64", ..Binary::default() }]);
    let swarm = Some(Existing { nodes, ..Existing::default() }).filter(|it| !it.nodes.is_empty());
    let mut request = Request {
        hosts: hosts.iter().collect(),
        named: hosts.len(),
        swarm: swarm.as_ref(),
        context: None,
        entrance: "ssh://root@h1",
        binaries: &binaries,
        managers: None,
        network: None,
    };
    change(&mut request);
    Plan::new(&request).map_err(|problems| problems.join("\n"))
}

fn plan(hosts: &[Facts]) -> Result<Plan, String> {
    plan_with(hosts, Vec::new(), |_| {})
}

fn promoted(plan: Result<Plan, String>) -> Vec<usize> {
    plan.unwrap().hosts.iter().enumerate().filter(|it| it.1.is_promoted).map(|it| it.0).collect()
}

#[test]
fn a_swarm_gets_one_manager_or_three() {
    let fresh = |count: u8| (1..=count).map(|number| host(number, "")).collect::<Vec<_>>();
    assert_eq!([2, 3, 6].map(|count| promoted(plan(&fresh(count)))), [vec![], vec![1, 2], vec![1, 2]]);
    assert_eq!(promoted(plan_with(&fresh(6), Vec::new(), |it| it.managers = Some(5))), [1, 2, 3, 4]);
    assert!(
        plan_with(&fresh(2), Vec::new(), |it| it.managers = Some(3)).unwrap_err().contains("1 to 2 managers")
    );

    let ((_, first), (worker, second)) = (member(1, "manager"), member(2, "worker"));
    let nodes = vec![first, second];
    assert_eq!(
        promoted(plan_with(&[host(3, "")], nodes.clone(), |_| {})),
        [0; 0],
        "two are no safer than one"
    );
    assert_eq!(promoted(plan_with(&[host(3, ""), worker.clone()], nodes.clone(), |it| it.named = 1)), [0; 0]);
    assert_eq!(promoted(plan_with(&[host(3, ""), worker], nodes, |_| {})), [0, 1]);
}

#[test]
fn a_second_run_does_what_is_left() {
    let ((first, one), (second, two)) = (member(1, "manager"), member(2, "manager"));
    let plan = plan_with(&[first, second, host(3, "program=/usr/bin/skep")], vec![one, two], |_| {}).unwrap();
    let left = plan.hosts.iter().map(|it| (it.upload.is_some(), it.starts, it.entry, it.is_promoted));
    let done = (false, false, Entry::IsThere, false);
    assert_eq!(left.collect::<Vec<_>>(), [done, done, (false, true, Entry::Joins, true)]);
}

#[test]
fn one_public_address_turns_encryption_on() {
    assert!(!plan(&[host(1, ""), host(2, "reached=100.100.0.2")]).unwrap().encrypts);
    let hosts = [host(1, ""), host(2, "reached=203.0.113.2")];
    assert!(plan(&hosts).unwrap().encrypts);
    for network in ["eth1", "192.168.0.0/16"] {
        let private = plan_with(&hosts, Vec::new(), |it| it.network = Some(network)).unwrap();
        assert_eq!((private.encrypts, private.hosts[1].address.octets()), (false, [192, 168, 7, 2]));
    }
    assert_eq!(plan(&[host(1, "reached=2001:db8::1")]).unwrap().hosts[0].address.octets(), [192, 168, 7, 1]);
}

#[test]
fn ports_of_other_servers_and_of_the_users_rules_stay_as_they_are() {
    let ports = |lines| plan(&[host(1, lines)]).unwrap().hosts.remove(0).web_ports;
    assert_eq!(
        [ports(""), ports("listening=0050"), ports("ruled=443")],
        [vec![80, 443], vec![443], vec![80]]
    );
}

#[test]
fn a_problem_is_named_with_its_host() {
    for (lines, words) in [
        ("system=Darwin", "it runs Darwin"),
        ("clock=1300", "its clock is 299 s ahead of the others"),
        ("clock=900", "its clock is 100 s behind the others"),
        ("name=h1", "its hostname h1 is also that of root@h1"),
        ("reached=10.0.0.1", "another node has its address 10.0.0.1"),
        ("machine=aarch64", "there is no binary for Linux on arm64: put skep-linux-arm64 beside"),
        ("machine=riscv64", "Skep runs on amd64 and arm64"),
        ("listening=0949", "port 2377 is in use"),
        ("keys=", "it has the data of a swarm"),
    ] {
        let problems = plan(&[host(1, ""), host(2, lines)]).unwrap_err();
        assert!(problems.starts_with(&format!("root@h2: {words}")) && !problems.contains('\n'), "{problems}");
    }
    assert!(plan(&[member(1, "manager").0]).unwrap_err().contains("belongs to another swarm"));
    let with = |host| plan_with(&[host], vec![member(1, "manager").1], |_| {}).unwrap_err();
    assert!(with(member(2, "worker").0).contains("belongs to another swarm"));
    assert!(with(host(1, "")).contains("already has a node named h1"));
    let mut locked = member(2, "manager").0;
    locked.info.iter_mut().for_each(|info| info.swarm.local_node_state = "locked".into());
    assert!(with(locked).contains("run \"skep swarm unlock\" there"));
    assert!(
        plan(&[host(1, "clock=5000"), host(2, "clock=5000")]).is_ok(),
        "this computer's clock is the wrong one"
    );
}
