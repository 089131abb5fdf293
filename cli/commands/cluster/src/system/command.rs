//! The commands of `skep system`.

use clap::Subcommand;
use skep_client::Client;
use skep_terminal::Running;

use super::{df, dial_stdio, drain, events, info, prune, restart};

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub enum Command {
    /// Show the disk usage of images, containers and volumes.
    Df(df::Df),
    Drain(drain::Drain),
    /// Join standard input and output with the daemon's socket. Clients on other hosts run this over ssh.
    #[command(hide = true)]
    DialStdio(dial_stdio::DialStdio),
    /// Show events as they happen.
    Events(events::Events),
    /// Show information on the daemon and its host.
    Info(info::Info),
    /// Make this host's daemon a systemd service that starts at boot; containers keep running.
    #[cfg(feature = "daemon")]
    Install(super::install::Install),
    /// Remove unused data.
    Prune(prune::Prune),
    /// Remove everything that Skep has created on this host, except the binary.
    #[command(hide = true)]
    #[cfg(feature = "daemon")]
    Purge(super::purge::Purge),
    Restart(restart::Restart),
}

impl Command {
    pub fn run(self, client: &Client) -> Running<'_> {
        Box::pin(async move {
            match self {
                Self::Df(df) => df.run(client).await,
                Self::Drain(drain) => drain.run(client).await,
                Self::DialStdio(dial) => dial.run(client).await,
                Self::Events(events) => events.run(client).await,
                Self::Info(info) => info.run(client).await,
                #[cfg(feature = "daemon")]
                Self::Install(install) => install.run(client).await,
                Self::Prune(prune) => prune.run(client).await,
                #[cfg(feature = "daemon")]
                Self::Purge(purge) => purge.run().await,
                Self::Restart(restart) => restart.run(client).await,
            }
        })
    }
}
