//! Finds tasks that run with a copy of a project file whose original has changed since.
//!
//! That is the case after a rollback, and on other nodes after an edit or a renewed certificate. Only the node with the original
//! can tell, and it is asked only if some task has a copy.

use std::collections::BTreeMap;

use futures::future::join_all;
use skep_api_base::context::api::Api;
use skep_api_base::relay::paths::look;
use skep_manager::copied_files;
use skep_manager::intent::ChangedOriginal;
use skep_model::{Check, Finding, NodeId, ProjectFile, Service, TaskState};
use skep_store::View;

/// A finding for each stale copy that a running task of these services has.
pub async fn stale_copies(api: &Api, view: &View, services: &[&Service]) -> Vec<Finding> {
    let mut copies = BTreeMap::new();
    for service in services {
        for task in view.wanted_tasks(service.id).filter(|task| task.status.state == TaskState::Running) {
            for file in copied_files(view, task) {
                copies.extend(
                    file.node.map(|node| ((&service.spec.name, &file.target, &file.digest), (node, file))),
                );
            }
        }
    }
    let checks =
        copies.into_iter().map(|((service, ..), (node, file))| check(api, view, service, node, file));
    join_all(checks.collect::<Vec<_>>()).await.into_iter().flatten().collect()
}

/// The originals that the node's tasks may write, and that differ from the copies which another node would get. Those that count as
/// data are left out, since they move with their tasks. So are all of a node that is down.
pub async fn changed_originals(api: &Api, view: &View, reference: &str) -> Vec<ChangedOriginal> {
    let Some(leaving) = view.find_node(reference).ok().filter(|node| node.may_be_up()) else {
        return Vec::new();
    };
    let (node, hostname) = (leaving.id, &leaving.description.hostname);
    let mut originals = BTreeMap::new();
    for task in view.node_wanted(node).filter(|task| task.status.state == TaskState::Running) {
        let Some(spec) = view.task_spec(task).filter(|spec| spec.is_placed_by_data()) else { continue };
        let (container, copied) = (&spec.task.container, copied_files(view, task));
        for mount in
            container.mounts.iter().filter(|mount| !mount.read_only && !spec.is_disposable(&mount.target))
        {
            let is_original = |file: &&ProjectFile| {
                file.is_copy_of(mount) && file.node == Some(node) && !copied.contains(file)
            };
            let file =
                container.project_files.iter().find(is_original).filter(|_| !spec.keeps_original(mount));
            originals.extend(file.map(|file| ((spec.name.clone(), file.source.clone()), file)));
        }
    }
    let changed = join_all(Vec::from_iter(originals.values().map(|file| has_changed(api, node, file)))).await;
    let open = originals.into_keys().zip(changed).filter(|(_, has_changed)| *has_changed != Some(false));
    open.map(|((service, path), answer)| ChangedOriginal {
        service,
        hostname: hostname.clone(),
        path,
        is_certain: answer.is_some(),
    })
    .collect()
}

/// None if the node does not answer. False if the original is gone.
async fn has_changed(api: &Api, node: NodeId, file: &ProjectFile) -> Option<bool> {
    let modified = Some(("modified", file.modified.to_string()));
    let found = look(api, node, std::slice::from_ref(&file.source), modified).await.ok()?.pop()?;
    Some(found.exists && found.digest != file.digest)
}

async fn check(api: &Api, view: &View, service: &str, node: NodeId, file: &ProjectFile) -> Option<Finding> {
    if !has_changed(api, node, file).await? {
        return None;
    }
    let (source, host) = (&file.source, &view.node(node)?.description.hostname);
    let finding = Finding::warning(
        Check::Services,
        format!("service {service} runs with a stale copy at {}", file.target),
    )
    .cause(format!("{source} on {host} has changed since it was sent"))
    .fix(format!(
        "if that is the version that should run, send it with \"skep up\" on {host}; otherwise undo the edit"
    ));
    Some(finding.at(service).about(format!("copy {}", file.target)))
}
