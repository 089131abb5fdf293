//! `skep kill`.

use clap::Args;
use skep_client::{Client, Failure, Nothing, Query};
use skep_rest::Info;
use skep_terminal::each;
use skep_terminal::output;

use crate::project_names::{service_here, split_slot};
use crate::service::exec::wanted_tasks;

/// Send a signal to containers.
#[derive(Debug, Args)]
pub struct Kill {
    /// Signal to send to the container (default SIGKILL).
    #[arg(short, long)]
    signal: Option<String>,
    /// Names or ids; in a project's directory also its services.
    #[arg(required = true)]
    containers: Vec<String>,
}

impl Kill {
    pub async fn run(self, client: &Client) -> Result<(), Failure> {
        each(&self.containers, async |name| {
            let containers = match Box::pin(service_here(client, name)).await {
                Some(service) => containers_of(client, &service.full).await?,
                None => vec![name.to_owned()],
            };
            for container in containers {
                let path = format!("/containers/{}/kill", Query::segment(&container));
                let query = Query::new(path).with_some("signal", self.signal.as_deref());
                client.post::<Nothing>(query.as_str(), &Nothing::Null).await?;
            }
            output::line(name)
        })
        .await
    }
}

/// The ids of the running containers of a service, or of one slot as in `shop_db.2`. All must be on this node.
async fn containers_of(client: &Client, name: &str) -> Result<Vec<String>, Failure> {
    let (service, slot) = split_slot(name);
    let mut tasks = wanted_tasks(client, service).await?;
    tasks.retain(|task| {
        matches!(task.status.known_state(), "starting" | "running")
            && slot.is_none_or(|slot| task.slot == slot)
    });
    let here = client.get::<Info>("/info").await?.swarm.node_id;
    if tasks.iter().any(|task| task.node_id != here) {
        return Err(Failure::Invalid(format!(
            "{name} runs on another node, and signals reach only this one's containers. Use skep restart, or skep exec {name} kill 1"
        )));
    }
    let containers =
        Vec::from_iter(tasks.into_iter().filter_map(|task| Some(task.status.container_status?.container_id)));
    if containers.is_empty() {
        Err(Failure::Invalid(format!("{name} is not running")))
    } else {
        Ok(containers)
    }
}
