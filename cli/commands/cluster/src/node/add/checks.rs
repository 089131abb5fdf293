//! Why a host cannot be added.

use std::ops::RangeInclusive;

use skep_model::limits::CLUSTER_PORT_DEFAULT;
use skep_rest::Node;

use super::plan::Request;
use crate::hosts::Facts;

/// Clocks that differ by more seconds than this are not synchronised.
const CLOCKS_APART: i64 = 10;

/// The problems of a host that is not yet a node of the swarm, for users.
pub(super) fn problems(request: &Request<'_>, host: &Facts) -> Vec<String> {
    if host.get("system") != "Linux" {
        return vec![format!("it runs {}, and nodes need Linux", host.get("system"))];
    }
    if let Some(problem) = other_swarm(host) {
        return vec![problem];
    }
    [clock(request, host), name(request, host), service(host)].into_iter().flatten().collect()
}

/// After all managers have moved, or a restore on another host, the workers go on calling the old addresses.
/// No repair of their hosts changes that.
pub(super) fn lost_managers(request: &Request<'_>, host: &Facts, node: &Node) -> Option<String> {
    let swarm = &host.info.as_ref()?.swarm;
    let known =
        swarm.remote_managers.as_ref().filter(|known| swarm.control_available || !known.is_empty())?;
    let mut present = request
        .nodes()
        .iter()
        .filter(|node| node.spec.role == "manager")
        .filter_map(|node| node.manager_status.as_ref());
    let knows_one = present.any(|manager| known.iter().any(|peer| peer.addr == manager.addr));
    (node.status.state != "ready" && node.spec.role == "worker" && !knows_one).then(|| {
        if swarm.control_available {
            return format!(
                "it was a manager, and has not found the present ones. If their addresses have changed, run \"skep swarm leave --force\" \
                 there, which keeps its volumes, and the command from \"skep swarm join-token worker\". Once its tasks run again, remove \
                 its old node with \"skep node rm {}\", and try again",
                node.id
            );
        }
        "it knows none of the present managers. If they have new addresses, run the command from \"skep swarm join-token worker\" \
         there, which keeps its tasks. If the swarm was restored, run \"skep swarm leave --force\" there, which keeps its volumes, \
         and try again".into()
    })
}

fn other_swarm(host: &Facts) -> Option<String> {
    if host.is_locked() {
        Some("it is a manager, and locked: run \"skep swarm unlock\" there".into())
    } else if host.is_in_swarm() {
        Some(format!(
            "it belongs to another swarm. To add hosts to that one, choose it with --context or --host; to move this host, \
             run \"skep swarm leave\" there first (skep -H ssh://{} info)",
            host.destination
        ))
    } else if host.has("keys") && !host.has("running") {
        Some("it has the data of a swarm, but its daemon is not running: start that, and try again".into())
    } else {
        host.listens_on(CLUSTER_PORT_DEFAULT).then(|| {
            format!("port {CLUSTER_PORT_DEFAULT} is in use. If Docker is in a swarm there, run \"docker swarm leave\" first")
        })
    }
}

/// A clock is wrong if it disagrees with most others. This computer's is one of them.
fn clock(request: &Request<'_>, host: &Facts) -> Option<String> {
    let own = host.clock_ahead();
    let others =
        request.hosts.iter().filter(|other| !std::ptr::eq(**other, host)).map(|other| other.clock_ahead());
    let gap = |other: RangeInclusive<i64>| {
        own.start()
            .saturating_sub(*other.end())
            .max(0)
            .saturating_add(own.end().saturating_sub(*other.start()).min(0))
    };
    let gaps: Vec<i64> =
        others.chain([0..=0]).map(gap).filter(|gap| gap.saturating_abs() > CLOCKS_APART).collect();
    let gap = gaps.last().filter(|_| gaps.len() * 2 > request.hosts.len())?;
    let side = if *gap > 0 { "ahead of" } else { "behind" };
    let others = if request.hosts.len() == 1 { "this computer's" } else { "the others" };
    Some(format!(
        "its clock is {} s {side} {others}: synchronise it, as with \"timedatectl set-ntp true\"",
        gap.unsigned_abs()
    ))
}

fn name(request: &Request<'_>, host: &Facts) -> Option<String> {
    let (name, rename) = (host.name(), "rename one with \"hostnamectl set-hostname NAME\"");
    if let Some(node) = request.nodes().iter().find(|node| node.description.hostname == name) {
        if node.status.state == "down" && node.spec.role == "manager" {
            return Some(format!(
                "the swarm already has a manager named {name}, which is down. If this host was that node, run \"skep node demote \
                 {name}\" and try again. Otherwise {rename}"
            ));
        }
        return Some(format!(
            "the swarm already has a node named {name}: {rename}. If that node is gone, run \"skep node rm {}\". If it is this \
             host and has volumes, first join it by hand (\"skep swarm join-token worker\"), or their tasks start empty elsewhere",
            node.id
        ));
    }
    let earlier =
        request.hosts.iter().take_while(|other| !std::ptr::eq(**other, host)).find(|it| it.name() == name)?;
    Some(format!("its hostname {name} is also that of {}: {rename}", earlier.destination))
}

fn service(host: &Facts) -> Option<String> {
    (!host.has("systemd") && !host.has("running")).then(|| {
        "it has no systemd: install Skep there and start its daemon yourself, then try again".to_owned()
    })
}
