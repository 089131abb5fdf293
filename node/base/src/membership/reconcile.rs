//! Follows the managers' instructions to this member: the list of managers, its certificate, and whether it
//! should be a manager.

use std::sync::Weak;
use std::time::Duration;

use skep_identity::NodeIdentity;
use skep_manager::Manager;
use skep_model::{NodeRole, SwarmView, Timestamp, deadlines};
use skep_runtime::Env;

use super::certificate::{self, CertificateStep, in_use, next_step};
use super::errors::FollowError;
use super::{old_log, readdress, removed};
use crate::member::address;
use crate::member::record::Membership;
use crate::member::running::{Member, reached, start_manager};
use crate::state::node::Node;

/// Delay before a failed action is repeated.
const RETRY: Duration = Duration::from_secs(2);
/// The earliest renewal of a certificate, as a fraction of its lifetime (Swarm: 50 to 80 %).
const RENEW_FROM: f64 = 0.5;
/// The range of renewal times, as a fraction of the lifetime, so that not all nodes renew at once.
const RENEW_SPREAD: f64 = 0.3;

/// Runs as long as the node is a member.
pub(crate) async fn follow(node: Weak<Node>, env: Env) {
    let (mut seen, mut heard) = (0, false);
    let spread = env.random().fraction();
    loop {
        let Some(own) = node.upgrade() else { return };
        let Some((swarm, membership, identity)) = own
            .state
            .member(|member| (member.swarm.clone(), member.membership.clone(), member.identity.get()))
        else {
            return;
        };
        let lost = own.state.member(|member| member.manager.as_ref().map(Manager::disk_lost)).flatten();
        drop(own);
        let renew_at = renewal_time(&membership, &identity, spread);
        let (mut view, mut silent) = (None, false);
        tokio::select! {
            biased;
            changed = swarm.changed(seen) => {
                (seen, view) = changed;
                heard = view.is_some();
            }
            () = happens(lost) => {}
            () = env.sleep_until(renew_at) => {}
            () = readdress::until_gone(&env, &membership), if heard => view = swarm.get(),
            () = env.sleep(deadlines::MANAGERS_SILENT), if !heard => silent = true,
        }
        let Some(own) = node.upgrade() else { return };
        if silent && was_removed(&own).await {
            return;
        }
        let settled = match silent {
            true => catch_up(&own).await,
            false => settle(&own, view, renew_at <= env.now()).await,
        };
        if let Err(error) = settled {
            tracing::warn!(%error, "this node cannot carry out the managers' instructions; trying again");
            seen = 0;
            env.sleep(RETRY).await;
        }
    }
}

/// When to renew the certificate. A manager that lost its disk renews it at once.
fn renewal_time(membership: &Membership, identity: &NodeIdentity, spread: f64) -> Timestamp {
    let from = Timestamp::from_nanos(membership.certified_at_ns);
    if membership.lost {
        return from;
    }
    let until = identity.peer().map_or(from, |peer| peer.not_after);
    from.plus(until.since(from).mul_f64(RENEW_FROM + RENEW_SPREAD * spread))
}

/// Carries out the managers' instructions.
async fn settle(node: &Node, view: Option<SwarmView>, due: bool) -> Result<(), FollowError> {
    let _alone = node.state.changing.lock().await;
    let Some(mut membership) = node.state.member(|member| member.membership.clone()) else { return Ok(()) };
    if let Some(view) = &view
        && view.managers != membership.managers
        && !view.managers.is_empty()
    {
        membership.managers.clone_from(&view.managers);
        keep(node, &membership)?;
    }
    if membership.is_clone && view.is_some() {
        membership.is_clone = false;
        keep(node, &membership)?;
    }
    if node.state.member(Member::lost_its_disk).unwrap_or(false) && !membership.lost {
        membership.lost = true;
        keep(node, &membership)?;
        change_role(node, &membership).await?;
    }
    // Only with a session, for which the leader has made sure that this host is no clone.
    let has_moved = view.is_some() && follow_address(node, &mut membership)?;
    let other_role = view.as_ref().is_some_and(|view| !has_role(&membership, view));
    let step = view.as_ref().map_or(CertificateStep::Keep, |view| next_step(&in_use(&membership), view));
    if has_moved || other_role || due || step == CertificateStep::Renew {
        membership = renew(node, membership).await?;
        if let Some(view) = &view {
            check(&membership, view)?;
        }
    } else if let CertificateStep::Trust(root_pem) = step {
        membership.root_pem = root_pem;
        keep(node, &membership)?;
        tracing::info!("the swarm's root certificate was replaced");
    }
    change_role(node, &membership).await?;
    if membership.manages().is_some() && !membership.begun {
        membership.begun = true;
        keep(node, &membership)?;
    }
    match view {
        Some(view) => certificate::report(node, &membership, &view).await,
        None => Ok(()),
    }
}

/// Takes the host's new address. Returns true for a manager: a renewal must tell the others, and only then is it saved.
fn follow_address(node: &Node, membership: &mut Membership) -> Result<bool, FollowError> {
    let before = membership.advertise;
    let Some(now) = readdress::advertised((before, &membership.advertise_interface), &address::of_host())
    else {
        return Ok(false);
    };
    (membership.advertise, membership.advertise_interface) = now;
    if membership.advertise != before {
        tracing::warn!(%before, now = %membership.advertise, "this node's address has changed");
        if membership.raft_id.is_some() {
            return Ok(true);
        }
    }
    keep(node, membership).map(|()| false)
}

/// Checks that the new certificate is the one that the managers want.
fn check(membership: &Membership, view: &SwarmView) -> Result<(), FollowError> {
    if (view.role == NodeRole::Manager) != membership.raft_id.is_some() {
        return Err(FollowError::OtherRole);
    }
    match next_step(&in_use(membership), view) {
        CertificateStep::Renew => Err(FollowError::OtherRoot),
        _ => Ok(()),
    }
}

/// Checks whether managers are silent because they removed this node. If so, there is nothing left to follow.
async fn was_removed(node: &Node) -> bool {
    let Some(membership) = node.state.member(|member| member.membership.clone()) else { return false };
    let removed = removed::is_removed(node, &membership).await;
    if removed {
        removed::dismiss(node).await;
    }
    removed
}

/// Gets a certificate with the new root if the swarm's root was replaced while this node was away. With the
/// old one, managers refuse connections.
async fn catch_up(node: &Node) -> Result<(), FollowError> {
    let _alone = node.state.changing.lock().await;
    let Some(membership) = node.state.member(|member| member.membership.clone()) else { return Ok(()) };
    if certificate::missed_rotation(node, &membership).await? {
        renew(node, membership).await?;
        tracing::info!("the swarm's root certificate was replaced while this node was away");
    }
    Ok(())
}

/// Renews the certificate and saves it.
async fn renew(node: &Node, membership: Membership) -> Result<Membership, FollowError> {
    let certified = certificate::renew(node, &membership).await?;
    let lost = membership.lost_raft_id();
    let membership = membership.renewed(certified);
    keep(node, &membership)?;
    if let Some(raft_id) = lost {
        old_log::set_aside(node, raft_id);
    }
    Ok(membership)
}

/// Saves the membership, then informs the other parts of the node.
fn keep(node: &Node, membership: &Membership) -> Result<(), FollowError> {
    let identity = membership.identity(&node.setup.keys.secrets()?);
    node.records.keep(membership)?;
    let set = node.state.change_member(|member| {
        member.managers.set(reached(membership));
        member.membership = membership.clone();
        member.identity.set(identity)
    });
    Ok(set.unwrap_or(Ok(()))?)
}

/// Whether the node has the role that the managers want. A node that was demoted and immediately promoted
/// again still runs its old manager, which is no longer part of the swarm, so the Raft ids are compared.
fn has_role(membership: &Membership, view: &SwarmView) -> bool {
    match (membership.manages(), view.role) {
        (own, NodeRole::Manager) => own.is_some() && own == view.raft_id,
        (own, NodeRole::Worker) => own.is_none(),
    }
}

/// Stops a manager that should not run, and starts the one that should. The node's tasks continue.
async fn change_role(node: &Node, membership: &Membership) -> Result<(), FollowError> {
    let Some((cluster, identity, runs)) = node.state.member(|member| {
        let runs = member.manager.as_ref().map(|manager| manager.metrics().id);
        (member.cluster, member.identity.clone(), runs)
    }) else {
        return Ok(());
    };
    let wanted = membership.manages();
    if wanted != runs {
        stop_manager(node, membership).await;
    }
    if wanted.is_some() && wanted != runs {
        let manager = start_manager(&node.env, cluster, membership, &identity, &node.setup).await?;
        node.state.change_member(|member| {
            member.manager = Some(manager);
            member.follow_lock(&node.setup.keys);
            member.look_after_backups(&node.setup);
            member.prefetch_job_images();
        });
        tracing::info!("this node is a manager now");
    }
    if membership.raft_id.is_none() {
        // This also covers a node that was demoted while it was locked.
        node.setup.keys.settle_for_worker()?;
    }
    Ok(())
}

async fn stop_manager(node: &Node, membership: &Membership) {
    let manager = node.state.change_member(|member| {
        let manager = member.manager.take();
        member.follow_lock(&node.setup.keys);
        member.look_after_backups(&node.setup);
        member.prefetch_job_images();
        manager
    });
    if let Some(manager) = manager.flatten() {
        let raft_id = manager.metrics().id;
        manager.stop().await;
        old_log::remove(node, membership, raft_id);
        tracing::info!("the manager on this node has stopped");
    }
}

/// Waits for an event; forever if there is none.
async fn happens(event: Option<impl Future<Output = ()>>) {
    match event {
        Some(event) => event.await,
        None => std::future::pending().await,
    }
}
