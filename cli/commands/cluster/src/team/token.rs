//! The commands of `skep token`.

use clap::Subcommand;
use skep_client::{Client, Failure};
use skep_terminal::output;
use skep_terminal::output::ListingFlags;

use super::credentials::{self, RightsFlags};

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub enum Command {
    /// Create an access token for a program, and print it once.
    ///
    /// With the token in SKEP_TOKEN, skep works from any machine that reaches the managers' port.
    Create {
        #[command(flatten)]
        rights: RightsFlags,
        /// Its name in lists and in the audit log [default: a random one].
        name: Option<String>,
    },
    /// List access tokens, and join tokens that have limits.
    #[command(alias = "list")]
    Ls(ListingFlags),
    /// Revoke tokens, and close their connections.
    #[command(aliases = ["remove", "revoke"])]
    Rm {
        /// Names of the tokens.
        #[arg(required = true, value_name = "NAME")]
        names: Vec<String>,
    },
}

impl Command {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        match self {
            Self::Create { rights, name } => {
                let (made, said) = rights.create(client, "token", name.unwrap_or_default()).await?;
                let expiry = credentials::expiry(&made.expires_at);
                output::warning(&format!(
                    "{said} Expires: {expiry}.\nStore it as SKEP_TOKEN; it cannot be shown again."
                ));
                output::line(made.secret)
            }
            Self::Ls(listing) => credentials::list(client, "token", &listing).await,
            Self::Rm { names } => credentials::remove(client, "token", &names).await,
        }
    }
}
