//! Finds problems of single nodes.

use std::time::Duration;

use skep_model::protocol::IMAGE_PORT;
use skep_model::{Check, Finding, Node, NodeId, NodeState, TaskState, limits};
use skep_plan::groups::usable_copies;

use super::{Answer, Evidence};
use crate::peer_versions::too_old;

/// Clock difference from which it is a fault. A certificate issued now may then not be valid yet on another
/// host.
const CLOCK_FAULT: Duration = Duration::from_secs(60);
/// If fewer nodes than this answered, including the manager itself, the manager may be the one that is cut
/// off.
const WITNESSES_MIN: usize = 2;
/// A node that has been down for this long may be gone for good.
const AWAY_LONG: Duration = Duration::from_secs(3600);
/// Remaining validity below which the root certificate should be replaced.
const ROOT_LEFT: Duration = Duration::from_secs(30 * 24 * 3600);

/// The problem of a node that did not answer.
pub(super) fn silent(evidence: &Evidence<'_>, node: &Node) -> Finding {
    let (name, address) = (evidence.name(node.id), &node.status.address);
    let paths =
        evidence.answers.values().flat_map(|answer| &answer.report.paths).filter(|path| path.peer == node.id);
    let (mut asked, mut reached) = (0, 0);
    for path in paths {
        asked += 1;
        reached += usize::from(!path.is_silent() || path.outside);
    }
    let seen = format!("{reached} of {asked} other nodes reach its host");
    let finding = if evidence.connected.contains(&node.id) {
        let seconds = limits::DOCTOR_DEADLINE.as_secs();
        Finding::fault(Check::Managers, format!("it did not answer within {seconds} s"))
    } else {
        Finding::fault(Check::Managers, "it is not connected to the managers")
    };
    let new_leader = if node.status.state == NodeState::Down { "" } else { "the leader has just changed, " };
    let has_joined_again = evidence.view.nodes().any(|other| {
        other.meta.created_at > node.meta.created_at
            && evidence.connected.contains(&other.id)
            && (&other.description.hostname, &other.status.address) == (&node.description.hostname, address)
    });
    let finding = if has_joined_again {
        finding.cause("its host has joined the swarm again, as another node").fix(format!(
            "if a task waits for its volumes, run \"skep volume failover\" or \"skep volume restore\"; then run \"skep node rm {}\"",
            node.id
        ))
    } else if evidence.view.managers().map(|manager| manager.id).eq([node.id])
        && evidence.connected.contains(&node.id)
    {
        // It is the one that has asked.
        finding
            .cause("its daemon runs, but waits for its disk, or is short of CPU, memory or processes")
            .fix(format!("look at the load of {name} (top), and at the kernel's log (dmesg)"))
    } else if node.is_restarting() {
        let seconds = evidence.now.since(node.status.since).as_secs();
        finding.cause(format!("its daemon was stopped or restarted {seconds} s ago ({seen})")).fix(format!(
            "wait for it, or start the daemon on {name}; to replace its tasks now: skep node drain {name}"
        ))
    } else if reached > 0
        && let Some(refusal) = too_old(&node.description)
    {
        finding.cause(refusal.to_string()).fix(format!("upgrade Skep on {name}, and restart its daemon"))
    } else if reached > 0 {
        let cause = format!(
            "{new_leader}its daemon hangs or does not run, or it cannot reach the managers' port ({seen})"
        );
        finding.cause(cause).fix(format!(
            "run \"skep doctor\" again in a minute; if the problem remains, run it on {name} and read the daemon's log there"
        ))
    } else if evidence.answers.len() < WITNESSES_MIN {
        // It is unclear which side is cut off, so the advice must not harm a healthy node.
        finding.cause(format!("{new_leader}the host is off, or this manager is cut off")).fix(format!(
            "run \"skep doctor\" again in a minute; if the problem remains, check that the host ({address}) is running, and run it there"
        ))
    } else {
        let cause = format!("the host is off or cut off from the others ({seen})");
        finding.cause(cause).fix(format!(
            "start the host, or repair its network ({address}){}{}",
            failover(evidence, node),
            removal(evidence, node)
        ))
    };
    finding.at(name)
}

/// The problem of a node whose disk is read-only, broken or stalled.
pub(super) fn cannot_write(evidence: &Evidence<'_>, node: &Node) -> Finding {
    let name = evidence.name(node.id);
    let groups = evidence.view.volume_groups().filter(|group| group.node == node.id);
    let volume = groups.flat_map(|group| &group.volumes).next();
    let rescue = volume.map(|volume| {
        format!(
            "; to run its data elsewhere: \"skep volume move {0}\", or \"skep volume failover --force {0}\"",
            volume.name
        )
    });
    Finding::fault(Check::DiskSpace, "it cannot write to its disk, so it gets no tasks")
        .cause(&node.description.disk_fault)
        .fix(format!(
            "read the kernel's log on {name} (dmesg), and repair or replace the disk{}",
            rescue.unwrap_or_default()
        ))
        .at(name)
        .about("writes")
}

/// Advice on how to start the services that wait for the node because of their volumes.
fn failover(evidence: &Evidence<'_>, node: &Node) -> String {
    let mut groups = evidence.view.volume_groups().filter(|group| group.node == node.id);
    let volume = groups.find_map(|group| {
        group.volumes.iter().find(|volume| usable_copies(evidence.view, group, &volume.name).next().is_some())
    });
    let advice =
        |name| format!("; if it stays off, its volumes need a failover: skep volume failover {name}");
    volume.map(|volume| advice(&volume.name)).unwrap_or_default()
}

/// Advice on how to remove a node that has been down for so long that it may be gone for good. The command
/// has no `--force`, so managers refuse it if the node is still there.
fn removal(evidence: &Evidence<'_>, node: &Node) -> String {
    let away = node.status.state == NodeState::Down && evidence.now.since(node.status.since) >= AWAY_LONG;
    if away {
        format!("; if the host no longer exists: skep node rm {}", evidence.name(node.id))
    } else {
        String::new()
    }
}

/// The problems that a node reported about itself, and those that follow from its answer.
pub(super) fn answered(evidence: &Evidence<'_>, id: NodeId, answer: &Answer) -> Vec<Finding> {
    let name = evidence.name(id);
    let own = answer.report.findings.iter().cloned();
    let judged = [clock(answer), certificate(evidence, answer, &name)].into_iter().flatten();
    let mut found: Vec<Finding> = own.chain(judged).collect();
    found.extend(managers(evidence, id, answer));
    found.extend(unreachable(evidence, id));
    found.extend(not_replicating(evidence, id));
    found.extend(services(evidence, id));
    found.into_iter().map(|finding| finding.at(name.clone()).on([id])).collect()
}

fn clock(answer: &Answer) -> Option<Finding> {
    let ahead_ms = answer.report.clock.ahead_ms(answer.at);
    let apart = Duration::from_millis(ahead_ms.unsigned_abs());
    let side = if ahead_ms < 0 { "behind" } else { "ahead of" };
    let failed = format!("its clock is {:.1} s {side} the leader's", apart.as_secs_f64());
    let finding = match apart {
        Duration::ZERO => return None,
        apart if apart < CLOCK_FAULT => Finding::warning(Check::Clock, failed).advice(),
        _ => Finding::fault(Check::Clock, failed),
    };
    let cause = "no time service runs on one of the two, or it reaches no server";
    Some(
        finding
            .cause(cause)
            .fix("run chrony or systemd-timesyncd on every host; \"chronyc makestep\" sets a clock at once"),
    )
}

fn certificate(evidence: &Evidence<'_>, answer: &Answer, name: &str) -> Option<Finding> {
    let validity = evidence.view.cluster()?.spec.node_certificate_validity;
    let left = answer.certificate_ends.since(evidence.now);
    // Nodes renew their certificates after half of the validity.
    let due = limits::CERTIFICATE_LEFT_FAULT.min(validity / 10);
    (left < due).then(|| {
        let failed =
            format!("its certificate expires in {} minutes and was not renewed", left.as_secs() / 60);
        let fix = format!(
            "look for \"certificate\" in the daemon's log on {name}; restart the daemon to try again"
        );
        Finding::fault(Check::Certificates, failed)
            .cause("managers refused to renew it, or could not be reached")
            .fix(fix)
    })
}

/// The problem that the swarm's root certificate expires soon.
pub(super) fn root(evidence: &Evidence<'_>) -> Option<Finding> {
    let left = evidence.root_ends?.since(evidence.now);
    (left < ROOT_LEFT).then(|| {
        let failed = format!("the root certificate expires in {} days", left.as_secs() / 86_400);
        let finding = if left.is_zero() {
            Finding::fault(Check::Certificates, failed)
        } else {
            Finding::warning(Check::Certificates, failed)
        };
        finding
            .cause("root certificates are not renewed automatically")
            .fix("first check that the leader's clock is right (date), then run: skep swarm ca --rotate")
            .at("swarm")
    })
}

fn managers(evidence: &Evidence<'_>, id: NodeId, answer: &Answer) -> Vec<Finding> {
    let failed = answer.report.managers.iter().filter(|manager| !manager.error.is_empty());
    // A manager that does not answer is reported as a problem of its own.
    let is_silent = |node: &Node| !evidence.answers.contains_key(&node.id);
    // Many routers do not let a host behind NAT reach its own public address, and it need not.
    let is_own = |node: &Node| node.id == id && is_behind_nat(node);
    let failed = failed.filter(|manager| {
        !evidence.manager_at(&manager.address).is_some_and(|node| is_silent(node) || is_own(node))
    });
    let finding = |manager: &skep_model::ManagerReport| {
        let address = &manager.address;
        let whose = evidence.manager_at(address).map(|node| evidence.name(node.id)).unwrap_or_default();
        let port = address.rsplit(':').next().unwrap_or_default();
        Finding::fault(
            Check::Managers,
            format!("it cannot reach the manager {whose} at {address}: {}", manager.error),
        )
        .cause("a firewall blocks the port, or there is no route to the address")
        .fix(format!("allow incoming TCP port {port} on {whose}"))
    };
    let judged = failed.filter_map(|tried| match tried.address.strip_suffix(&format!(":{IMAGE_PORT}")) {
        Some(host) if evidence.manager_at(&tried.address).is_none() => {
            closed_exchange(evidence, id, host, &tried.error)
        }
        _ => Some(finding(tried)),
    });
    judged.collect()
}

/// Only a warning, because a swarm with a registry and without volumes does not need that port.
fn closed_exchange(evidence: &Evidence<'_>, id: NodeId, host: &str, error: &str) -> Option<Finding> {
    let other = evidence.view.nodes().find(|node| {
        node.status.address == host && node.id != id && evidence.answers.contains_key(&node.id)
    })?;
    let name = evidence.name(other.id);
    let finding = Finding::warning(
        Check::Network,
        format!("it cannot exchange images or volumes with {name} at {host}:{IMAGE_PORT}: {error}"),
    );
    Some(
        finding
            .cause("a firewall blocks the port, so drains and copies fail")
            .fix(format!("allow incoming TCP port {IMAGE_PORT} on {name}")),
    )
}

/// The problem of a manager whose agent works, but to which the leader cannot replicate.
fn not_replicating(evidence: &Evidence<'_>, id: NodeId) -> Option<Finding> {
    let node = evidence.view.node(id).filter(|node| node.status.raft_unreachable)?;
    let address = &node.manager.as_ref()?.address;
    let finding = Finding::fault(
        Check::Managers,
        "the leader cannot replicate to it, so it does not count for the quorum",
    )
    .cause(format!("it does not answer at {address}, or cannot write its log"))
    .fix("check its address, firewall and disk; if its address has changed, let it leave and join again");
    Some(finding.about("replication"))
}

/// Whether other nodes reach it at an address that its host does not have.
fn is_behind_nat(node: &Node) -> bool {
    let own = node.description.ranges.as_ref();
    own.is_some_and(|own| node.contact_addresses().any(|address| !own.addresses.contains(&address)))
}

/// The problem of a node that the scheduler avoids, because no other node reaches it through the tunnel.
fn unreachable(evidence: &Evidence<'_>, id: NodeId) -> Option<Finding> {
    let node = evidence.view.node(id).filter(|node| node.status.unreachable)?;
    let (address, port) = (evidence.address(id), evidence.tunnel_port());
    let failed =
        format!("no other node reaches it at {address}, so it gets no new tasks with networks or ports");
    let (cause, fix) = match is_behind_nat(node) {
        true => (
            "its host does not have that address, and no router translates it in both directions",
            format!(
                "forward UDP ports {port} and {} from {address} to the host",
                port + limits::SEALED_PORT_ABOVE
            ),
        ),
        false => (
            "a firewall drops the tunnel's packets, or other nodes have no route to that address",
            format!("allow UDP port {port} between it and all other nodes"),
        ),
    };
    let fix =
        format!("{fix}; if the address is wrong, let the node leave and join again with --data-path-addr");
    Some(Finding::fault(Check::Services, failed).cause(cause).fix(fix).about("unreachable"))
}

/// The problem that other nodes cannot reach the node's tasks.
fn services(evidence: &Evidence<'_>, id: NodeId) -> Option<Finding> {
    let node = evidence.view.node(id)?;
    let running = evidence.view.node_tasks(id).filter(|task| task.status.state == TaskState::Running);
    let count = running.filter(|task| task.is_wanted()).count();
    let alone = evidence.view.nodes().nth(1).is_none();
    (count > 0 && !alone && node.as_peer().is_none()).then(|| {
        let failed = format!("other nodes cannot reach the tasks that run on it ({count})");
        Finding::fault(Check::Services, failed)
            .about("address")
            .cause(format!(
                "managers know this node only by an address that other nodes cannot use: {}",
                node.status.address
            ))
            .fix(
                "drain the node (skep node update --availability drain) and demote it if it is a manager; then let it leave, and \
                 join again with --advertise-addr and an address that other nodes can reach",
            )
    })
}
