//! Finds backups and copies that fail or are late, and failovers that nobody has watched.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use skep_model::{
    BackupTarget, Check, Finding, HeldCopy, Node, OperationKind, Timestamp, Volume, VolumeGroup,
};
use skep_plan::groups::{describe_operation, protection, unsaved_data};
use skep_store::View;

/// Long enough for somebody to look in the morning.
const FAILOVER_SHOWN: Duration = Duration::from_secs(24 * 3600);

pub(super) fn findings(view: &View, now: Timestamp) -> Vec<Finding> {
    let volumes = view.volume_groups().flat_map(|group| {
        group.volumes.iter().flat_map(move |volume| protection(view, now, group, volume).problems)
    });
    let volumes = volumes
        .chain(unsaved_data(view))
        .chain(skep_plan::split_volumes(view))
        .chain(survivors(view))
        .chain(view.nodes().flat_map(|node| copies_set_aside(node)));
    let volumes =
        volumes.chain(view.volume_groups().filter_map(|group| automatic_failover(view, group, now)));
    volumes.chain(view.backup_targets().filter_map(|own| target(own))).chain(leases(view)).collect()
}

/// Everything works again afterwards, so nothing else says that writes are missing.
fn automatic_failover(view: &View, group: &VolumeGroup, now: Timestamp) -> Option<Finding> {
    let operation = group
        .operation
        .as_ref()
        .filter(|operation| operation.automatic && operation.kind == OperationKind::Failover)?;
    if group.active().is_some()
        || !operation.error.is_empty()
        || now.since(operation.ended_at) > FAILOVER_SHOWN
    {
        return None;
    }
    let name = &group.volumes.first()?.name;
    let finding = Finding::warning(
        Check::Services,
        format!("volume {name} has failed over, and may lack its last writes"),
    )
    .cause(format!("it {}", describe_operation(view, group, operation)))
    .fix(format!(
        "if you need them: they are on the disk of {}, in volume {name}, or in {name}{} once that node has returned. This is shown for a day",
        operation.from,
        operation.suffix()
    ));
    Some(finding.at(name).about(format!("failover-{}", operation.id)))
}

/// A host that was removed, and has joined again, may have what its service wrote after the backup or copy that it now runs on.
fn survivors(view: &View) -> Vec<Finding> {
    let is_used = |record: &&Arc<Volume>| skep_plan::user_of(view, record).is_some();
    let leftovers = view.volume_groups().flat_map(|group| &group.leftovers);
    let outdated =
        BTreeSet::from_iter(leftovers.flat_map(|order| order.volumes.iter().map(|name| (order.node, name))));
    let used: BTreeMap<u64, &Arc<Volume>> =
        view.volumes().filter(is_used).map(|record| (record.data.history, record)).collect();
    let mut findings = Vec::new();
    for node in view.nodes() {
        for own in node.description.data.iter().flat_map(|data| &data.volumes) {
            let (name, host) = (&own.name, &node.description.hostname);
            let Some(record) = used.get(&own.id.history) else { continue };
            let is_survivor = record.name == *name
                && record.data.supersedes(own.id)
                && !outdated.contains(&(node.id, name))
                && !view.volumes_named(name, Some(node.id)).any(|record| is_used(&record));
            if is_survivor {
                let finding = Finding::warning(
                    Check::Services,
                    format!("{host} has a volume {name} that may have writes which {} lacks", record.service),
                )
                .cause(format!("the service has gone on from a backup or a copy, on {}", record.hostname))
                .fix(format!(
                    "to go back to it, run \"skep volume restore --node {host} --source {name} {name}\". Otherwise take what you \
                     need from it, and run \"skep volume rm --node {host} {name}\""
                ));
                findings.push(finding.at(name).about(format!("survivor-{host}")).on([node.id]));
            }
        }
    }
    findings
}

fn copies_set_aside(node: &Node) -> impl Iterator<Item = Finding> {
    let host = &node.description.hostname;
    node.description.volumes.iter().filter_map(move |name| {
        let (original, _) = name.rsplit_once(HeldCopy::SET_ASIDE)?;
        let finding = Finding::warning(
            Check::Services,
            format!("{host} has set aside its copy of {original}, as volume {name}"),
        )
        .cause("no volume descends from that copy, so it may have writes that exist nowhere else")
        .fix(format!(
            "to go back to it, run \"skep volume restore --source {name} {original}\". Otherwise take what you need from it, and run \
             \"skep volume rm --node {host} {name}\""
        ));
        Some(finding.at(name).about(format!("set-aside-{host}")).on([node.id]))
    })
}

fn target(target: &BackupTarget) -> Option<Finding> {
    let name = &target.name;
    let finding = if target.paused {
        Finding::warning(Check::Managers, format!("nothing is saved to the backup target {name}"))
            .cause("it is paused: by hand, because this swarm was restored from a backup, because its only manager's data directory was \
                 moved or copied, or because another swarm has used it")
            .fix(format!("if no other swarm writes to it, run \"skep backup target resume {name}\""))
            .advice()
    } else if target.swarm.failures > 0 {
        Finding::fault(Check::Managers, format!("the swarm's state could not be saved to {name}"))
            .cause(&target.swarm.error)
            .fix("fix the cause, then run \"skep backup now\"")
            .about("backup")
    } else if target.verify_days > 0 && target.verified.failures > 0 {
        Finding::fault(Check::Managers, format!("the verification of the backup target {name} failed"))
            .cause(&target.verified.error)
            .fix("run \"skep backup now\", which stores damaged data again, then \"skep backup verify\"")
            .about("verification")
    } else {
        return None;
    };
    Some(finding.at(name))
}

/// Leases make the managers a single point of failure, unless one of them can be spared.
fn leases(view: &View) -> Option<Finding> {
    let name = &view.services().find(|service| service.spec.is_leased())?.spec.name;
    let count = Some(view.managers().count()).filter(|count| *count < 3)?;
    let finding = Finding::warning(Check::Managers, format!("service {name} stops if one manager is lost"))
        .cause(format!("with 'failover: auto' it runs only while its node reaches a leader, and the swarm has {count} of 3 managers"))
        .fix("promote nodes until there are three managers, or remove 'failover: auto'");
    Some(finding.at(name).about("lease").advice())
}
