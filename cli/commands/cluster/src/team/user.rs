//! The commands of `skep user`.

use clap::Subcommand;
use skep_client::{Client, Failure};
use skep_terminal::output;
use skep_terminal::output::ListingFlags;

use super::credentials::{self, RightsFlags};
use super::login::Login;

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub enum Command {
    /// Add a user, and print a one-time invitation.
    Add {
        #[command(flatten)]
        rights: RightsFlags,
        /// Name of the user.
        name: String,
    },
    /// Accept an invitation: make a key, and a context that uses it.
    Login(Login),
    /// List users.
    #[command(alias = "list")]
    Ls(ListingFlags),
    /// Remove users, and close their connections.
    #[command(alias = "remove")]
    Rm {
        /// Names of the users.
        #[arg(required = true, value_name = "NAME")]
        names: Vec<String>,
    },
    /// Show who you are to the swarm, and your role.
    Whoami,
}

impl Command {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        match self {
            Self::Add { rights, name } => {
                let (made, said) = rights.create(client, "user", name).await?;
                let expiry = credentials::expiry(&made.expires_at);
                output::warning(&format!(
                    "{said} The invitation works once, until {expiry}.\nOn their own machine, {} runs: skep user login INVITATION",
                    made.name
                ));
                output::line(made.secret)
            }
            Self::Whoami => credentials::whoami(client).await,
            Self::Login(login) => login.run().await,
            Self::Ls(listing) => credentials::list(client, "user", &listing).await,
            Self::Rm { names } => credentials::remove(client, "user", &names).await,
        }
    }
}
