//! `skep swarm join`.

use clap::Args;
use skep_client::{Client, Failure, Nothing};
use skep_rest::{Info, SwarmJoin};
use skep_terminal::output;
use skep_terminal::swarm_warnings;

use super::node_flags::NodeFlags;
use crate::host_check;

/// Join a swarm as a worker or manager.
#[derive(Debug, Args)]
pub struct Join {
    #[command(flatten)]
    node: NodeFlags,
    /// Join token; run "skep swarm join-token" on a manager to show it.
    #[arg(long, value_name = "TOKEN")]
    token: String,
    /// Address of a manager.
    #[arg(value_name = "HOST:PORT")]
    manager: String,
}

impl Join {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let request = SwarmJoin {
            listen_addr: self.node.listen_addr.unwrap_or_default(),
            advertise_addr: self.node.advertise_addr.unwrap_or_default(),
            data_path_addr: self.node.data_path_addr.unwrap_or_default(),
            availability: self.node.availability,
            remote_addrs: vec![self.manager],
            join_token: self.token,
        };
        let _: Nothing = host_check::after(client, client.post("/swarm/join", &request)).await?;
        let swarm = client.get::<Info>("/info").await?.swarm;
        output::line(match swarm.control_available {
            true => "This node joined a swarm as a manager.",
            false => "This node joined a swarm as a worker.",
        })?;
        swarm_warnings::warn_of_overlaps(client).await?;
        host_check::node_ports(client).await?;
        swarm_warnings::warn(client).await
    }
}
