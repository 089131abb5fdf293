//! The commands of `skep swarm`.

use clap::Subcommand;
use skep_client::Client;
use skep_terminal::Running;

use super::{backup, ca, init, join, join_token, leave, restore, unlock, unlock_key, update, upgrade};

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub enum Command {
    /// Save the swarm's complete state to a file.
    Backup(backup::Backup),
    /// Display and rotate the root CA.
    Ca(ca::Ca),
    /// Initialize a swarm.
    Init(init::Init),
    /// Join a swarm as a worker or manager.
    Join(join::Join),
    /// Manage join tokens.
    JoinToken(join_token::JoinToken),
    /// Leave the swarm.
    Leave(leave::Leave),
    /// Restore a swarm from a backup, with this node as its only manager.
    Restore(restore::Restore),
    /// Unlock the swarm on this manager after a restart.
    Unlock(unlock::Unlock),
    /// Manage the unlock key.
    UnlockKey(unlock_key::UnlockKey),
    /// Update the swarm.
    Update(update::Update),
    Upgrade(upgrade::Upgrade),
}

impl Command {
    pub fn run(self, client: &Client) -> Running<'_> {
        Box::pin(async move {
            match self {
                Self::Backup(backup) => backup.run(client).await,
                Self::Ca(ca) => ca.run(client).await,
                Self::Init(init) => init.run(client).await,
                Self::Join(join) => join.run(client).await,
                Self::JoinToken(token) => token.run(client).await,
                Self::Leave(leave) => leave.run(client).await,
                Self::Restore(restore) => restore.run(client).await,
                Self::Unlock(unlock) => unlock.run(client).await,
                Self::UnlockKey(key) => key.run(client).await,
                Self::Update(update) => update.run(client).await,
                Self::Upgrade(upgrade) => Box::pin(upgrade.run(client)).await,
            }
        })
    }
}
