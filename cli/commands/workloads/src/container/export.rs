//! `skep export`.

use std::path::PathBuf;

use clap::Args;
use skep_client::{Client, Failure, Query};
use skep_terminal::saved::{check_output, write_archive};

use crate::names::on_this_node;

/// Export a container's file system as a tar archive.
#[derive(Debug, Args)]
pub struct Export {
    /// Write to a file instead of standard output.
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
    /// Its name or id.
    container: String,
}

impl Export {
    pub async fn run(self, client: &Client) -> Result<(), Failure> {
        check_output(self.output.as_deref())?;
        let name = on_this_node(client, &self.container).await?;
        let body = client.stream(&format!("/containers/{}/export", Query::segment(&name))).await?;
        write_archive(body, self.output.as_deref()).await
    }
}
