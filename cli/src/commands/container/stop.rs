//! `skep stop`.

use clap::Args;
use skep_client::{Client, Failure, Query};
use skep_rest::Service;

use crate::commands::each;
use crate::commands::project_names::full_names;
use crate::commands::service::state::{Change, change};
use crate::commands::stack_services::in_stop_order;

/// Stop containers, services or stacks.
#[derive(Debug, Args)]
pub(crate) struct Stop {
    /// Seconds to wait before killing the container.
    #[arg(short, long, visible_alias = "timeout", value_name = "SECONDS")]
    time: Option<u64>,
    /// Signal to send to the container, instead of its own stop signal.
    #[arg(short, long, value_name = "SIGNAL")]
    signal: Option<String>,
    /// Names or ids; in a project's directory also its services [default: the whole project].
    containers: Vec<String>,
}

impl Stop {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let time = self.time.map(|seconds| seconds.to_string());
        let mut names = full_names(client, &self.containers).await?;
        if names.len() > 1 {
            // Containers can also be stopped on a worker, or outside a swarm.
            let groups = in_stop_order(client.get::<Vec<Service>>("/services").await.unwrap_or_default());
            names.sort_by_key(|name| {
                groups.iter().position(|group| group.iter().any(|service| service.spec.name == *name))
            });
        }
        each(&names, async |name| {
            let path = format!("/containers/{}/stop", Query::segment(name));
            let query =
                Query::new(path).with_some("t", time.as_deref()).with_some("signal", self.signal.as_deref());
            Box::pin(change(client, name, Change::Stop, query.as_str())).await
        })
        .await
    }
}
