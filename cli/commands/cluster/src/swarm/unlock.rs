//! `skep swarm unlock`.

use clap::Args;
use skep_client::{Client, Failure, Nothing};
use skep_rest::{Info, SwarmUnlockKey};
use skep_terminal::secret_input;

/// Unlock the swarm on this manager. Asks for the key, or reads it from standard input.
#[derive(Debug, Args)]
pub struct Unlock {}

impl Unlock {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        // Only ask for a key if one is needed.
        match client.get::<Info>("/info").await?.swarm.local_node_state.as_str() {
            "locked" => {}
            "inactive" => return Err(Failure::Invalid("Error: This node is not part of a swarm".into())),
            _ => return Err(Failure::Invalid("Error: swarm is not locked".into())),
        }
        let unlock_key = secret_input::read("Enter unlock key: ").await?;
        let _: Nothing = client.post("/swarm/unlock", &SwarmUnlockKey { unlock_key }).await?;
        Ok(())
    }
}
