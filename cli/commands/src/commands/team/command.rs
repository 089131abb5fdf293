//! The commands about access.

use clap::Subcommand;
use skep_client::{Client, Failure};

use super::{audit, token, user};

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub(crate) enum Command {
    /// Manage access tokens for CI and other programs.
    #[command(subcommand)]
    Token(token::Command),
    /// Manage users and their roles.
    #[command(subcommand)]
    User(user::Command),
    /// Show the audit log: who did what, when, and from where.
    Audit(audit::Audit),
}

impl Command {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        match self {
            Self::Token(command) => command.run(client).await,
            Self::User(command) => command.run(client).await,
            Self::Audit(audit) => audit.run(client).await,
        }
    }
}
