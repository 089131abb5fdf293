//! Finds tasks that run with a copy of a project file whose original has changed since.
//!
//! That is the case after a rollback, and on other nodes after an edit or a renewed certificate. Only the node with the original
//! can tell, and it is asked only if some task has a copy.

use std::collections::BTreeMap;

use futures::future::join_all;
use skep_api_base::context::api::Api;
use skep_api_base::relay::paths::look;
use skep_manager::copied_files;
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

async fn check(api: &Api, view: &View, service: &str, node: NodeId, file: &ProjectFile) -> Option<Finding> {
    let found =
        look(api, node, std::slice::from_ref(&file.source), Some(("modified", file.modified.to_string())))
            .await
            .ok()?
            .pop()?;
    if !found.exists || found.digest == file.digest {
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
