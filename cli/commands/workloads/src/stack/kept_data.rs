//! Labels the services of `skep up`, so that their anonymous volumes and the project's directories count as data.

use std::path::Path;

use skep_client::{Client, Failure};
use skep_model::{KEEP_DATA_LABEL, Mount, MountKind, PROJECT_NODE_LABEL, PROJECT_PATHS_LABEL, StackSpec};
use skep_rest::Info;

use super::{ComposeFile, deployed};

impl ComposeFile {
    /// Labels that the file sets itself stay.
    pub(crate) async fn keep_data(&self, client: &Client, stack: &mut StackSpec) -> Result<(), Failure> {
        let (node, deployed) =
            (client.get::<Info>("/info").await?.swarm.node_id, deployed::specs(client, &stack.name).await?);
        let is_in_project = |mount: &&Mount| {
            self.base.parent().is_some()
                && matches!(&mount.kind, MountKind::Bind { source, .. } if Path::new(source).starts_with(&self.base))
        };
        for spec in &mut stack.services {
            let mut targets: Vec<_> =
                spec.task.container.mounts.iter().filter(is_in_project).map(|it| it.target.clone()).collect();
            targets.sort();
            spec.labels.entry(KEEP_DATA_LABEL.into()).or_insert_with(|| "true".into());
            if !targets.is_empty() && !spec.mode.is_global() {
                let first = deployed.get(&spec.name).and_then(|known| known.labels.get(PROJECT_NODE_LABEL));
                spec.labels.entry(PROJECT_PATHS_LABEL.into()).or_insert_with(|| targets.join(":"));
                spec.labels
                    .entry(PROJECT_NODE_LABEL.into())
                    .or_insert_with(|| first.unwrap_or(&node).clone());
            }
        }
        Ok(())
    }
}
