//! Tests of plans, and of the problems that prevent them.

use skep_rest::{Info, Node};

use super::access::Access;
use super::paths;
use super::plan::{Entry, Existing, Plan, Request, Role};
use crate::hosts::{Binaries, Binary, Facts};

/// A fresh host. The given lines come first, so they count.
pub(super) fn host(number: u8, lines: &str) -> Facts {
    let usual = format!(
        "root=\nclock=1000\nname=h{number}\nsystem=Linux\nkernel=6.1.0-18-amd64\nmachine=x86_64\nsystemd=\ntun=\nroots=\n\
         reached=10.0.0.{number}\naddress=lo 127.0.0.1\naddress=eth0 10.0.0.{number}\naddress=eth1 192.168.7.{number}\nuplink=eth1"
    );
    Facts::new(&format!("root@h{number}"), format!("{lines}\n{usual}"), (1000, 1001))
}

pub(super) fn member(number: u8, role: &str) -> (Facts, Node) {
    let (mut facts, mut node, mut info) = (
        host(number, "running=\nservice=\nenabled=\ntester=\nprogram=/usr/bin/skep"),
        Node::default(),
        Info::default(),
    );
    (node.id, node.spec.role, node.description.hostname) =
        (number.to_string(), role.into(), format!("h{number}"));
    node.status.state = "ready".into();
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
    plan_for(hosts, &Existing { nodes, ..Existing::default() }, change)
}

pub(super) fn plan_for(
    hosts: &[Facts],
    swarm: &Existing,
    change: impl FnOnce(&mut Request<'_>),
) -> Result<Plan, String> {
    let binaries = Binaries(vec![Binary { architecture: "amd64", ..Binary::default() }]);
    let mut request = Request {
        hosts: hosts.iter().collect(),
        named: hosts.len(),
        swarm: Some(swarm).filter(|it| !it.nodes.is_empty()),
        name: "shop",
        clients: &[],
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
    plan.unwrap().hosts.iter().enumerate().filter(|it| it.1.role == Role::Promoted).map(|it| it.0).collect()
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
    let plan = plan_with(&[first, second, host(3, "tester=\nprogram=/usr/bin/skep")], vec![one, two], |_| {})
        .unwrap();
    let left =
        plan.hosts.iter().map(|it| (it.upload.is_some(), it.installs, it.entry, it.role == Role::Promoted));
    let done = (false, false, Entry::IsThere, false);
    assert_eq!(left.collect::<Vec<_>>(), [done, done, (false, true, Entry::Joins, true)]);
}

#[test]
fn a_node_that_has_lost_its_address_is_let_in_with_the_new_one() {
    for (state, wanted) in [("down", "10.0.0.2"), ("ready", "10.0.0.99")] {
        let ((_, manager), (host, mut node)) = (member(1, "manager"), member(2, "worker"));
        node.status.addr = "10.0.0.99".into();
        node.status.state = state.into();
        let plan = plan_with(&[host], vec![manager, node], |_| {}).unwrap();
        assert_eq!(plan.hosts[0].address.to_string(), wanted);
    }
}

#[test]
fn one_public_address_turns_encryption_on() {
    assert!(!plan(&[host(1, ""), host(2, "reached=100.100.0.2")]).unwrap().network.encrypts);
    let hosts = [host(1, ""), host(2, "reached=203.0.113.2")];
    assert!(plan(&hosts).unwrap().network.encrypts);
    for network in ["eth1", "192.168.0.0/16"] {
        let private = plan_with(&hosts, Vec::new(), |it| it.network = Some(network)).unwrap();
        assert_eq!((private.network.encrypts, private.hosts[1].address.octets()), (false, [192, 168, 7, 2]));
    }
    assert_eq!(plan(&[host(1, "reached=2001:db8::1")]).unwrap().hosts[0].address.octets(), [192, 168, 7, 1]);
}

#[test]
fn ports_of_other_servers_and_of_the_users_rules_stay_as_they_are() {
    let ports = |lines: &str| {
        Access::of(&host(1, &format!("firewall=ufw\ntester=\nunlisted=80\n{lines}")), Entry::IsThere)
            .web_ports
    };
    assert_eq!([ports("unlisted=443"), ports("unit=\nrecords=")], [vec![80, 443], vec![80]]);
    for closed in ["listening=0050", "granted=port:80", "unit="] {
        assert_eq!(ports(closed), [0; 0], "{closed}");
    }
    let beside_nginx = Access::of(&host(1, "firewall=ufw\ntester=\nlistening=0050"), Entry::Joins);
    assert_eq!(beside_nginx.records, ["port:443"], "a later run may open port 80");
}

#[test]
fn a_user_is_admitted_only_once() {
    let access =
        |lines: &str| Access::of(&Facts::new("a", format!("user=ann\n{lines}"), (0, 0)), Entry::IsThere);
    assert!(access("granted=user:bob").admits_user && !access("granted=user:ann").admits_user);
    assert_eq!(access("grouped=").records, ["user:ann", "port:80", "port:443"]);
    assert!(!access("admitted-earlier=").admits_user);
}

#[test]
fn a_new_manager_lets_in_the_clients_that_no_other_has_shut_out() {
    let ((mut first, one), (mut second, two)) = (member(1, "manager"), member(2, "manager"));
    first.add("firewall=ufw\nclients=192.0.2.0/24\nclients=198.51.100.7/32");
    second.add("firewall=ufw\nclients=192.0.2.0/24");
    let hosts = [host(3, "firewall=ufw"), host(4, "firewall=ufw"), first, second];
    let clients = plan_with(&hosts, vec![one, two], |_| {}).unwrap().hosts.into_iter().map(|it| it.clients);
    assert_eq!(Vec::from_iter(clients), [vec!["192.0.2.0/24".parse().unwrap()], vec![], vec![], vec![]]);
}

#[test]
fn a_node_keeps_its_address_and_a_later_host_takes_the_managers_network() {
    let (first, node) = member(1, "manager");
    let hosts = [first, host(2, "reached=203.0.113.2\nsource=10.0.0.2")];
    assert_eq!(
        plan_with(&hosts, vec![node.clone()], |_| {}).unwrap().hosts[1].address.octets(),
        [10, 0, 0, 2]
    );
    assert!(
        plan_with(&hosts, vec![node], |it| it.network = Some("eth1")).unwrap_err().contains("cannot change")
    );
}

#[test]
fn a_path_is_blocked_unless_its_probe_has_arrived() {
    let (first, node) = member(1, "manager");
    let hosts = [first, host(2, "tester=")];
    let facts = Vec::from_iter(&hosts);
    let mut all = paths::needed(&plan_with(&hosts, vec![node.clone()], |_| {}).unwrap(), &facts, &[node]);
    assert_eq!(paths::arguments(&all, 1), ["echo/4789", "tcp/10.0.0.1:2377", "tcp/10.0.0.1:7946"]);
    let printed = ["blocked=udp/10.0.0.2:4789", "answered=4789\nblocked=tcp/10.0.0.1:2377"].map(String::from);
    all.retain(|path| paths::is_blocked(path, &printed));
    assert_eq!(paths::describe(&all, &facts), ["h2 cannot reach h1 at 10.0.0.1: 2377/tcp"]);
}

#[test]
fn a_problem_is_named_with_its_host() {
    for (lines, words) in [
        ("system=Darwin", "it runs Darwin"),
        ("clock=1300", "its clock is 299 s ahead of the others"),
        ("clock=900", "its clock is 100 s behind the others"),
        ("name=h1", "its hostname h1 is also that of root@h1"),
        ("reached=10.0.0.1", "another node has its address 10.0.0.1"),
        ("program=/usr/bin/skep", "its /usr/bin/skep is older than Skep"),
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

#[test]
fn a_clone_is_not_taken_for_its_original() {
    let (original, node) = member(1, "manager");
    for (lines, is_refused) in [("", true), ("name=h1", false), ("address=eth2 10.0.0.1", false)] {
        let mut other = host(2, lines);
        other.info.clone_from(&original.info);
        let refusal = plan_with(&[other], vec![node.clone()], |_| {}).err().unwrap_or_default();
        assert_eq!(refusal.contains("identity of node h1"), is_refused, "{lines}: {refusal}");
    }
}

#[test]
fn a_worker_that_knows_only_lost_managers_is_not_waited_for() {
    let (_, mut manager) = member(1, "manager");
    manager.manager_status.get_or_insert_default().addr = "10.0.0.1:2377".into();
    for (address, is_refused) in [("10.0.0.1:2377", false), ("10.0.0.9:2377", true)] {
        let (mut worker, mut node) = member(2, "worker");
        node.status.state = "unknown".into();
        worker.info.as_mut().unwrap().swarm.remote_managers =
            Some(vec![skep_rest::Peer { node_id: String::new(), addr: address.into() }]);
        assert_eq!(plan_with(&[worker], vec![manager.clone(), node], |_| {}).is_err(), is_refused);
    }
}

#[test]
fn workers_that_a_service_needs_are_promoted_only_on_request() {
    let ((first, manager), (second, worker)) = (member(1, "manager"), member(2, "worker"));
    let swarm = Existing {
        nodes: vec![manager, worker],
        needing_workers: vec!["shop_db".into()],
        ..Existing::default()
    };
    let hosts = [first, second, host(3, "")];
    assert!(promoted(plan_for(&hosts, &swarm, |_| {})).is_empty());
    assert_eq!(promoted(plan_for(&hosts, &swarm, |request| request.managers = Some(3))), [1, 2]);
}

#[test]
fn a_worker_that_a_service_needs_returns_as_a_worker() {
    let ((first, manager), (_, mut former)) = (member(1, "manager"), member(2, "worker"));
    former.status.state = "down".into();
    let mut swarm = Existing { nodes: vec![manager], former_nodes: vec![former], ..Existing::default() };
    let hosts = [first, host(2, ""), host(3, "")];
    assert_eq!(promoted(plan_for(&hosts, &swarm, |_| {})), [1, 2]);
    swarm.needing_workers = vec!["shop_db".into()];
    assert!(promoted(plan_for(&hosts, &swarm, |_| {})).is_empty());
}

#[test]
fn a_former_manager_that_knows_nobody_is_not_waited_for() {
    let ((_, manager), (mut former, mut node)) = (member(1, "manager"), member(2, "worker"));
    node.status.state = "unknown".into();
    let swarm = &mut former.info.as_mut().unwrap().swarm;
    (swarm.control_available, swarm.remote_managers) = (true, Some(Vec::new()));
    let refusal = plan_with(&[former], vec![manager, node], |_| {}).unwrap_err();
    assert!(format!("{refusal:?}").contains("skep node rm 2"), "{refusal:?}");
}
