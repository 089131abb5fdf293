//! Finds the backups that protect nothing, because their target is a directory on the disk of the data, or one that its node lacks.

use std::collections::BTreeMap;

use futures::{StreamExt, stream};
use skep_api_base::context::api::Api;
use skep_api_base::relay::paths::look;
use skep_model::{Check, Finding, NodeId, VolumeGroup};
use skep_rest::NodePath;
use skep_store::View;

const GROUPS_AT_ONCE: usize = 32;

/// What is wrong with the last backup of each such volume, by its node and name. A node that does not answer is left out.
pub async fn flaws(api: &Api, view: &View) -> BTreeMap<(NodeId, String), String> {
    let asking = Vec::from_iter(view.volume_groups().map(|group| of_group(api, view, group)));
    let answers: Vec<_> = stream::iter(asking).buffer_unordered(GROUPS_AT_ONCE).collect().await;
    answers.into_iter().flatten().collect()
}

/// The same for `doctor`.
pub async fn findings(api: &Api, view: &View) -> Vec<Finding> {
    let mut by_flaw = BTreeMap::<_, Vec<String>>::new();
    for ((node, volume), flaw) in flaws(api, view).await {
        by_flaw.entry((node, flaw)).or_default().push(volume);
    }
    let finding = |((node, flaw), volumes): ((NodeId, String), Vec<String>)| {
        let volumes = volumes.join(", ");
        Finding::warning(Check::Services, format!("no backup of {volumes} could be restored if its disk failed"))
            .cause(flaw)
            .fix("back up to a bucket, or to a file server that all nodes have mounted: see \"skep backup target add\"")
            .at(&volumes)
            .about("local-target")
            .on([node])
            .advice()
    };
    by_flaw.into_iter().map(finding).collect()
}

async fn of_group(api: &Api, view: &View, group: &VolumeGroup) -> Vec<((NodeId, String), String)> {
    let mut flaws = Vec::new();
    for volume in &group.volumes {
        let target = view.backup_target(&volume.backup.target).filter(|target| target.url.starts_with('/'));
        let is_up = view.node(group.node).is_some_and(|node| node.may_be_up());
        let Some(target) = target.filter(|_| is_up && !volume.backup.target.is_empty()) else { continue };
        let paths = [target.url.clone(), volume.directory.clone()];
        let Ok(found) = look(api, group.node, &paths, None).await else { break };
        let [of_target, of_directory] = &found[..] else { break };
        let data = if volume.directory.is_empty() { Some(0) } else { of_directory.disk };
        let (name, host) = (&target.name, &group.hostname);
        let flaw = flaw(of_target, data).map(|flaw| format!("on {host}, the target {name} {flaw}"));
        flaws.extend(flaw.map(|flaw| ((group.node, volume.name.clone()), flaw)));
    }
    flaws
}

fn flaw(target: &NodePath, disk_of_data: Option<u64>) -> Option<&'static str> {
    match target {
        NodePath { exists: false, .. } => Some("does not exist"),
        NodePath { disk: Some(disk), .. } if Some(*disk) == disk_of_data => {
            Some("is on the disk of the data")
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_server_and_another_disk_protect() {
        let protects =
            |exists, disk, data| flaw(&NodePath { exists, disk, ..NodePath::default() }, data).is_none();
        assert!(
            protects(true, None, Some(0))
                && protects(true, Some(7), Some(0))
                && protects(true, Some(0), Some(7))
        );
        assert!(
            !protects(true, Some(0), Some(0))
                && !protects(true, Some(7), Some(7))
                && !protects(false, None, Some(0))
        );
    }
}
