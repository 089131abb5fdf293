//! Tells the operator what draining or removing a node means for the data on it.

use std::collections::BTreeSet;

use skep_client::{Client, Failure};
use skep_rest::{Node, SwarmVolume, VolumeCopy, VolumeProtection, from_rfc3339};
use skep_terminal::output;

/// The volumes that services have, or had.
pub(super) async fn of_services(client: &Client) -> Result<Vec<SwarmVolume>, Failure> {
    let all: Vec<SwarmVolume> = client.get("/swarm/volumes").await?;
    Ok(all.into_iter().filter(|volume| !volume.service.is_empty()).collect())
}

/// Those on a node, given by id.
pub(super) async fn on(client: &Client, node: &str) -> Result<Vec<SwarmVolume>, Failure> {
    Ok(of_services(client).await?.into_iter().filter(|volume| volume.node_id == node).collect())
}

/// The volumes whose data a node has: its own, and its copies of those whose node was removed earlier.
pub(super) fn held_by(all: &[SwarmVolume], node: &Node) -> Vec<SwarmVolume> {
    let has_copy = |volume: &SwarmVolume| {
        let mut copies = volume.protection.iter().flat_map(|protection| &protection.copies);
        copies.any(|copy| copy.node_id == node.id && !copy.time.is_empty())
    };
    let is_held = |volume: &&SwarmVolume| {
        volume.node_id == node.id || (volume.node_state == "removed" && has_copy(volume))
    };
    let hostname = &node.description.hostname;
    all.iter()
        .filter(is_held)
        .map(|volume| SwarmVolume { hostname: hostname.clone(), ..volume.clone() })
        .collect()
}

/// The volumes as they are once these nodes are gone.
pub(super) fn without_copies_on(mut volumes: Vec<SwarmVolume>, nodes: &[Node]) -> Vec<SwarmVolume> {
    for protection in volumes.iter_mut().filter_map(|volume| volume.protection.as_mut()) {
        protection.copies.retain(|copy| !nodes.iter().any(|node| node.id == copy.node_id));
    }
    volumes
}

/// The warning for giving up a node with these volumes, if some exist nowhere else.
pub(super) fn only_data(volumes: &[SwarmVolume]) -> Option<String> {
    let needed =
        volumes.iter().filter(|volume| volume.in_use && volume.slot > 0 && volume.node_state != "ready");
    let lost = needed.filter(|volume| !is_recoverable(volume));
    let lines: String =
        lost.map(|volume| format!("\n  {}.{}: {}", volume.service, volume.slot, volume.name)).collect();
    let host = &volumes.first()?.hostname;
    (!lines.is_empty()).then(|| {
        format!(
            "without {host}, these tasks start with EMPTY volumes:{lines}\nIf another node has an older volume of the same name, they \
             start with that instead. They keep their data if {host} returns or joins again first."
        )
    })
}

/// The warning for removing nodes with the last copies of volumes whose own node is down, and stays in the swarm.
/// Only a forced removal takes a node that is up, so otherwise there is still time to save them.
pub(super) fn last_copies(all: &[SwarmVolume], nodes: &[Node], is_forced: bool) -> Option<String> {
    let mut stranded = all.to_vec();
    stranded.retain(|volume| {
        let stays = nodes.iter().all(|node| node.id != volume.node_id);
        volume.in_use && volume.node_state == "down" && stays && is_recoverable(volume)
    });
    let mut lines = BTreeSet::new();
    let mut advice = "";
    for (now, after) in stranded.iter().zip(without_copies_on(stranded.clone(), nodes)) {
        if is_recoverable(&after) {
            continue;
        }
        lines.insert(format!("\n  {} of {}", now.name, now.hostname));
        let mut copies = now.protection.iter().flat_map(|protection| &protection.copies);
        if !is_forced && copies.any(|copy| !copy.time.is_empty() && copy.node_state == "ready") {
            advice = "\nTo keep it, first run \"skep volume failover VOLUME\", and then drain the node with the copy.";
        }
    }
    if lines.is_empty() {
        return None;
    }
    Some(format!(
        "this gives up the last copy of these volumes, whose own nodes are down:{}\nTheir data is LOST unless one of those hosts returns.{advice}",
        String::from_iter(lines)
    ))
}

/// Whether a task could start from a copy or a backup of it.
fn is_recoverable(volume: &SwarmVolume) -> bool {
    let Some(VolumeProtection { copies, backup, .. }) = &volume.protection else { return false };
    let has_backup = !backup.last_success.is_empty() && !backup.dump;
    has_backup || copies.iter().any(|copy| !copy.time.is_empty())
}

/// Warns of each volume of a node that was drained or, with `removed`, removed.
pub(super) fn warn(volumes: &[SwarmVolume], removed: bool) {
    for SwarmVolume { hostname, service, slot, directory, .. } in volumes.iter().filter(|it| it.host_path) {
        warn_of_host_path(service, *slot, directory, hostname);
    }
    for SwarmVolume { name, hostname, node_state, service, slot, protection, in_use, directory, .. } in
        volumes.iter().filter(|it| !it.host_path && !has_another_user(it, volumes))
    {
        let protection = protection.clone().unwrap_or_default();
        let has_copy = protection.copies.iter().any(|copy| !copy.time.is_empty());
        let has_backup = !protection.backup.last_success.is_empty();
        let outcome = match (removed || node_state == "down", slot) {
            (true, 0) => format!("the global service {service} loses this data"),
            (false, 0) => continue,
            (true, _) if !in_use && (has_copy || has_backup) => {
                "only its copies and backups are left".to_owned()
            }
            (true, _) if !in_use => "a service that mounts it again starts WITHOUT this data".to_owned(),
            (false, _) if !in_use && !directory.is_empty() => format!("it stays there, in {directory}"),
            (false, _) if !in_use => format!(
                "it stays there, as no task uses it. To move it: skep volume move --from {hostname} {name}"
            ),
            (false, _) if !directory.is_empty() => format!(
                "{service}.{slot} stops until {hostname} is active again: Skep does not move the directory {directory}"
            ),
            (true, _) if has_copy => match awaited_copy(&protection) {
                Some(copy) => format!(
                    "{service}.{slot} waits for its copy on {}, whose node is down: see \"skep doctor\"",
                    copy.hostname
                ),
                None => format!(
                    "{service}.{slot} starts from its newest copy or backup, WITHOUT the writes since"
                ),
            },
            (true, _) if protection.backup.damaged && !protection.backup.dump => {
                format!("{service}.{slot} waits, because its last backup is damaged: see \"skep doctor\"")
            }
            (true, _) if has_backup && protection.backup.dump => {
                format!(
                    "{service}.{slot} starts EMPTY on another node: load its dump with \"skep backup cat\""
                )
            }
            (true, _) if protection.recovered_from() != protection.backup.last_success => format!(
                "{service}.{slot} may start from its backup of {}, WITHOUT the writes since: another of its volumes has no later one",
                output::ago(protection.recovered_from()).to_lowercase()
            ),
            (true, _) if has_backup => {
                format!("{service}.{slot} starts from its last backup, WITHOUT the writes since")
            }
            (true, _) => format!("{service}.{slot} starts on another node WITHOUT this data"),
            (false, _) => format!(
                "it moves with {service}.{slot}; if no other node can take it, the task stops and waits until {hostname} is \
                 active again. Keep the node running until \"skep node drain {hostname}\" returns"
            ),
        };
        let place = if node_state == "removed" { "has a copy on" } else { "is on" };
        output::warning(&format!("WARNING: volume {name} {place} {hostname}, so {outcome}"));
    }
}

/// The newest copy, if the nodes of all copies are down and no backup is newer.
fn awaited_copy(protection: &VolumeProtection) -> Option<&VolumeCopy> {
    let mut complete = protection.copies.iter().filter(|copy| !copy.time.is_empty());
    let newest = complete.clone().max_by_key(|copy| from_rfc3339(&copy.time))?;
    let has_newer_backup =
        !protection.backup.dump && from_rfc3339(protection.recovered_from()) > from_rfc3339(&newest.time);
    (!has_newer_backup && complete.all(|copy| copy.node_state == "down")).then_some(newest)
}

/// Whether this is the record of a former user of a volume that is in use. The present user decides what happens to the data.
fn has_another_user(record: &SwarmVolume, on_node: &[SwarmVolume]) -> bool {
    !record.in_use && on_node.iter().any(|other| other.in_use && other.name == record.name)
}

fn warn_of_host_path(service: &str, slot: u32, path: &str, host: &str) {
    output::warning(&format!(
        "WARNING: what {service}.{slot} has written to {path} stays on {host}: on another node, it has that node's {path}"
    ));
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node(name: &str) -> Node {
        let mut node = Node { id: name.into(), ..Node::default() };
        node.description.hostname = name.into();
        node
    }

    #[tokio::test]
    async fn a_failed_read_does_not_count_as_a_node_without_volumes() {
        let directory = tempfile::tempdir().unwrap();
        let host = format!("unix://{}", directory.path().join("absent").display());
        let client = Client::new(Some(&host), false).unwrap();
        assert!(on(&client, "node").await.is_err());
    }

    #[test]
    fn a_volume_that_a_global_service_has_taken_over_is_not_called_unused() {
        let record = |name: &str, slot, in_use| SwarmVolume {
            name: name.into(),
            slot,
            in_use,
            ..SwarmVolume::default()
        };
        let on_node = [record("data", 1, false), record("data", 0, true), record("old", 1, false)];
        assert_eq!(on_node.each_ref().map(|record| has_another_user(record, &on_node)), [true, false, false]);
    }

    #[test]
    fn data_is_given_up_if_no_task_could_start_from_a_copy_or_backup() {
        for (protection, is_lost) in [
            ("null", true),
            (r#"{"Copies": [{"Time": "2026-01-01", "NodeID": "removed"}]}"#, true),
            (r#"{"Copies": [{"Time": "2026-01-01", "Hostname": "removed", "NodeID": "new"}]}"#, false),
            (r#"{"Copies": [{"Time": "2026-01-01"}]}"#, false),
            (r#"{"Backup": {"LastSuccess": "2026-01-01"}}"#, false),
            (r#"{"Backup": {"LastSuccess": "2026-01-01", "Dump": true}}"#, true),
        ] {
            let protection = serde_json::from_str(protection).unwrap();
            let volume = SwarmVolume {
                in_use: true,
                slot: 1,
                node_state: "down".into(),
                protection,
                ..SwarmVolume::default()
            };
            assert_eq!(only_data(&without_copies_on(vec![volume], &[node("removed")])).is_some(), is_lost);
        }
    }

    #[test]
    fn the_last_copy_is_the_data_once_its_home_is_removed() {
        let warning = |home_state: &str| {
            let protection =
                serde_json::from_str(r#"{"Copies": [{"Time": "2026-01-01", "NodeID": "spare"}]}"#).unwrap();
            let volume = SwarmVolume {
                in_use: true,
                slot: 1,
                node_state: home_state.into(),
                protection,
                ..SwarmVolume::default()
            };
            only_data(&without_copies_on(held_by(&[volume], &node("spare")), &[node("spare")]))
        };
        assert!(warning("removed").unwrap().starts_with("without spare, "));
        assert_eq!(warning("ready"), None);
    }

    #[test]
    fn a_failover_is_advised_only_if_the_last_copy_is_in_reach() {
        for (state, is_forced, is_advised) in
            [("ready", false, true), ("ready", true, false), ("down", false, false)]
        {
            let copies = format!(
                r#"{{"Copies": [{{"Time": "2026-01-01", "NodeID": "spare", "NodeState": "{state}"}}]}}"#
            );
            let protection = serde_json::from_str(&copies).unwrap();
            let volume =
                SwarmVolume { in_use: true, node_state: "down".into(), protection, ..SwarmVolume::default() };
            let warning = last_copies(&[volume], &[node("spare")], is_forced).unwrap();
            assert_eq!(warning.contains("skep volume failover"), is_advised, "{warning}");
        }
    }

    #[test]
    fn the_last_copy_is_missed_while_its_home_is_down() {
        let spare = r#"{"Time": "2026-01-01", "NodeID": "spare"}"#;
        let third = r#"{"Time": "2026-01-01", "NodeID": "third"}"#;
        for (home_state, copies, removed, is_warned) in [
            ("down", &[spare][..], &["spare"][..], true),
            ("down", &[spare, third], &["spare", "third"], true),
            ("down", &[spare, third], &["spare"], false),
            ("down", &[], &["spare"], false),
            ("ready", &[spare], &["spare"], false),
            // That has the warning of an empty start.
            ("down", &[spare], &["spare", "home"], false),
        ] {
            let protection =
                serde_json::from_str(&format!(r#"{{"Copies": [{}]}}"#, copies.join(","))).unwrap();
            let volume = SwarmVolume {
                in_use: true,
                node_id: "home".into(),
                node_state: home_state.into(),
                protection,
                ..SwarmVolume::default()
            };
            let nodes = Vec::from_iter(removed.iter().copied().map(node));
            assert_eq!(
                last_copies(&[volume], &nodes, false).is_some(),
                is_warned,
                "{home_state} {copies:?} {removed:?}"
            );
        }
    }
}
