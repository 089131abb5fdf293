//! The commands of `skep route`.

use clap::Subcommand;
use skep_client::{Client, Failure};

use super::change::{Host, Target, change};
use super::{ca, ls};

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub(crate) enum Command {
    /// Print the root certificate for private names, like those below .internal.
    Ca,
    /// List routes with their tasks, certificates and requests.
    #[command(alias = "list")]
    Ls(ls::Ls),
    /// Serve a maintenance page instead of the tasks.
    Pause(Target),
    /// Order the certificate of a host name now.
    Renew(Host),
    /// Send requests to the tasks again.
    Resume(Target),
}

impl Command {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        match self {
            Self::Ca => ca::run(client).await,
            Self::Ls(ls) => ls.run(client).await,
            Self::Pause(Target { route }) => change(client, "pause", &route).await,
            Self::Renew(Host { host }) => change(client, "renew", &host).await,
            Self::Resume(Target { route }) => change(client, "resume", &route).await,
        }
    }
}
