//! `skep diff`.

use clap::Args;
use skep_client::{Client, Failure, Query};
use skep_rest::FileChange;
use skep_terminal::output;

use crate::names::on_this_node;

/// Show what a container has changed in its file system: A for added, C for changed, D for deleted.
#[derive(Debug, Args)]
pub struct Diff {
    /// Its name or id.
    container: String,
}

impl Diff {
    pub async fn run(self, client: &Client) -> Result<(), Failure> {
        let name = on_this_node(client, &self.container).await?;
        let changes: Option<Vec<FileChange>> =
            client.get(&format!("/containers/{}/changes", Query::segment(&name))).await?;
        changes.unwrap_or_default().into_iter().try_for_each(|change| {
            let letter = match change.kind {
                FileChange::ADDED => 'A',
                FileChange::REMOVED => 'D',
                _ => 'C',
            };
            output::line(format!("{letter} {}", output::one_line(&change.path)))
        })
    }
}
