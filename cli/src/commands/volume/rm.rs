//! `skep volume rm`.

use clap::Args;
use skep_client::{Client, Failure, Filters, Nothing, Query};
use skep_rest::Volumes;

use crate::commands::each;
use crate::output;

/// Remove one or more volumes and their data. A volume that a container uses is not removed.
#[derive(Debug, Args)]
pub(crate) struct Rm {
    /// Do not error if the volume does not exist. With --node: also if a service needs it, or its node is down.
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
        each(&self.volumes, async |name| {
            let query =
                Query::new(format!("/volumes/{}", Query::segment(name))).with_flag("force", self.force);
            client.delete::<Nothing>(query.as_str()).await?;
            // No container had it, or it would still be there.
            if in_use.iter().flatten().any(|volume| volume.name == *name) {
                output::warning(&format!(
                    "WARNING: a service mounts volume {name}; its next task on this node starts with an empty one"
                ));
            }
            output::line(name)
        })
        .await
    }
}
