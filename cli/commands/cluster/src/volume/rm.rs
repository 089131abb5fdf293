//! `skep volume rm`.

use std::time::{Duration, Instant};

use clap::Args;
use skep_client::{Client, Failure, Filters, Nothing, Query};
use skep_rest::{Service, SwarmVolume, Volumes};
use skep_terminal::each;
use skep_terminal::output;
use skep_terminal::progress::POLL_PERIOD;

/// How long the swarm may take to hear of a removal.
const REPORT_WAIT: Duration = Duration::from_secs(2);

/// Remove one or more volumes and their data. A volume that a container uses is not removed.
#[derive(Debug, Args)]
pub struct Rm {
    /// Also remove it if a service needs it or, with --node, its node is down. Do not error if it does not exist.
    #[arg(short, long)]
    force: bool,
    /// Remove it from this node of the swarm. Needs a manager.
    #[arg(long, value_name = "NODE", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    node: Option<String>,
    /// Names.
    #[arg(required = true)]
    volumes: Vec<String>,
}

impl Rm {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        if let Some(node) = &self.node {
            return each(&self.volumes, async |name| {
                let query = Query::new(format!("/swarm/volumes/{}", Query::segment(name))).with("node", node);
                client.delete::<Nothing>(query.with_flag("force", self.force).as_str()).await?;
                output::line(name)
            })
            .await;
        }
        let dangling = Filters::default().with("dangling", "false").json();
        let query = Query::new("/volumes").with_some("filters", dangling.as_deref());
        let in_use = client.get::<Volumes>(query.as_str()).await.ok().and_then(|list| list.volumes);
        let listed = own_volumes(client).await;
        each(&self.volumes, async |name| {
            let query =
                Query::new(format!("/volumes/{}", Query::segment(name))).with_flag("force", self.force);
            client.delete::<Nothing>(query.as_str()).await?;
            // The removal waits for the containers of a removed service. No other one had it, or it would still be there.
            if in_use.iter().flatten().any(|volume| volume.name == *name) && !is_of_removed_service(client, &listed, name).await {
                output::warning(&format!(
                    "WARNING: a service mounts volume {name}; its next task on this node starts with an empty one"
                ));
            }
            output::line(name)
        })
        .await?;
        // A restore that follows must not take them for data that it replaces.
        let is_stale =
            |it: &SwarmVolume| it.protection.is_some() && !it.in_use && self.volumes.contains(&it.name);
        let (mut listed, deadline) = (listed, Instant::now() + REPORT_WAIT);
        while listed.iter().any(is_stale) && Instant::now() < deadline {
            tokio::time::sleep(POLL_PERIOD).await;
            listed = own_volumes(client).await;
        }
        Ok(())
    }
}

/// What the swarm knows of this node's volumes. Empty unless it is a manager.
async fn own_volumes(client: &Client) -> Vec<SwarmVolume> {
    client.get("/swarm/volumes?node=self").await.unwrap_or_default()
}

async fn is_of_removed_service(client: &Client, listed: &[SwarmVolume], name: &str) -> bool {
    let users = Vec::from_iter(listed.iter().filter(|it| it.name == name && !it.service.is_empty()));
    for user in &users {
        let found = client.get::<Service>(&format!("/services/{}", Query::segment(&user.service))).await;
        if !found.is_err_and(|failure| failure.is_not_found()) {
            return false;
        }
    }
    !users.is_empty()
}
