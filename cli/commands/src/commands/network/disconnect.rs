//! `skep network disconnect`.

use clap::Args;
use skep_client::{Client, Failure, Nothing, Query};
use skep_rest::NetworkDisconnect;

/// Disconnect a container from a network.
#[derive(Debug, Args)]
pub(crate) struct Disconnect {
    /// Accepted for compatibility: the container is always disconnected.
    #[arg(short, long)]
    force: bool,
    /// Name or id of the network.
    network: String,
    /// Name or id of the container.
    container: String,
}

impl Disconnect {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let request = NetworkDisconnect { container: self.container, force: self.force };
        let path = format!("/networks/{}/disconnect", Query::segment(&self.network));
        client.post::<Nothing>(&path, &request).await.map(drop)
    }
}
