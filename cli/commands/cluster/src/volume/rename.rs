//! `skep volume rename`.

use clap::Args;
use skep_client::{Client, Failure, Nothing, Query};
use skep_rest::Info;
use skep_terminal::output;

/// Give a volume another name, for example for a stack that is renamed. It keeps its copies and backups. In a swarm, this
/// runs on a manager.
#[derive(Debug, Args)]
pub struct Rename {
    /// The node whose volume is meant, if several have one of this name.
    #[arg(long, value_name = "NODE")]
    from: Option<String>,
    /// Name of the volume.
    volume: String,
    /// Its new name.
    name: String,
}

impl Rename {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let is_alone =
            self.from.is_none() && client.get::<Info>("/info").await?.swarm.local_node_state == "inactive";
        let path = format!(
            "{}/volumes/{}/rename",
            if is_alone { "" } else { "/swarm" },
            Query::segment(&self.volume)
        );
        let query = Query::new(path).with("name", &self.name).with_some("node", self.from.as_deref());
        let _: Nothing = client.post(query.as_str(), &()).await?;
        output::line(self.name)
    }
}
