//! `skep restart`.

use clap::Args;
use skep_client::{Client, Failure, Query};
use skep_terminal::each;

use crate::project_names::full_names;
use crate::service::state::{Change, change};

/// Restart containers, services or stacks.
#[derive(Debug, Args)]
pub struct Restart {
    /// Seconds to wait before killing the container.
    #[arg(short, long, visible_alias = "timeout", value_name = "SECONDS")]
    time: Option<u64>,
    /// Signal to send to the container, instead of its own stop signal.
    #[arg(short, long, value_name = "SIGNAL")]
    signal: Option<String>,
    /// Names or ids; in a project's directory also its services [default: the whole project].
    containers: Vec<String>,
}

impl Restart {
    pub async fn run(self, client: &Client) -> Result<(), Failure> {
        let time = self.time.map(|seconds| seconds.to_string());
        each(&full_names(client, &self.containers).await?, async |name| {
            let path = format!("/containers/{}/restart", Query::segment(name));
            let query =
                Query::new(path).with_some("t", time.as_deref()).with_some("signal", self.signal.as_deref());
            Box::pin(change(client, name, Change::Restart, query.as_str())).await
        })
        .await
    }
}
