//! `skep service cp`.

use clap::Args;
use skep_client::{Client, Failure};

use crate::container::cp::{CopyFlags, RemoteKind};

/// Copy files between a task on any node and this machine.
#[derive(Debug, Args)]
pub struct Cp {
    #[command(flatten)]
    flags: CopyFlags,
    /// What to copy: SERVICE[.SLOT]:PATH, TASK:PATH, a local path, or '-' for a tar archive on standard input.
    source: String,
    /// Where to: SERVICE[.SLOT]:PATH, TASK:PATH, a local path, or '-' for a tar archive on standard output.
    destination: String,
}

impl Cp {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        self.flags.run(client, RemoteKind::Task, &self.source, &self.destination).await
    }
}
