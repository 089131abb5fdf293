//! The commands about access.

use clap::Subcommand;
use skep_client::Client;
use skep_terminal::Running;

use super::{audit, token, user};

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub enum Command {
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
    pub fn run(self, client: &Client) -> Running<'_> {
        Box::pin(async move {
            match self {
                Self::Token(command) => command.run(client).await,
                Self::User(command) => command.run(client).await,
                Self::Audit(audit) => audit.run(client).await,
            }
        })
    }
}
