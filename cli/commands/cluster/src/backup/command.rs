//! The commands of `skep backup`.

use clap::Subcommand;
use skep_client::Client;
use skep_terminal::Running;

use super::{cat, ls, now, rm, status, target, unlock, verify};

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub enum Command {
    /// Print a backup that is the output of a command.
    Cat(cat::Cat),
    /// List backups.
    #[command(alias = "list")]
    Ls(ls::Ls),
    /// Back up volumes and the swarm's state now.
    Now(now::Now),
    /// Remove backups.
    #[command(alias = "remove")]
    Rm(rm::Rm),
    /// Show what would be lost if a node died now.
    Status(status::Status),
    /// Manage the buckets and directories that backups go to.
    #[command(subcommand)]
    Target(target::Command),
    /// Remove the locks that a dead host has left.
    Unlock(unlock::Unlock),
    /// Read all backups and check that they are intact.
    Verify(verify::Verify),
}

impl Command {
    pub fn run(self, client: &Client) -> Running<'_> {
        Box::pin(async move {
            match self {
                Self::Cat(cat) => cat.run(client).await,
                Self::Ls(ls) => ls.run(client).await,
                Self::Now(now) => now.run(client).await,
                Self::Rm(rm) => rm.run(client).await,
                Self::Status(status) => status.run(client).await,
                Self::Target(command) => command.run(client).await,
                Self::Unlock(unlock) => unlock.run(client).await,
                Self::Verify(verify) => verify.run(client).await,
            }
        })
    }
}
