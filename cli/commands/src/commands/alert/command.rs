//! The commands of `skep alert`.

use clap::Subcommand;
use skep_client::{Client, Failure, Nothing, Query};
use skep_rest::Alerts;
use skep_terminal::each;
use skep_terminal::output;
use skep_terminal::output::ListingFlags;

use super::{add, ls, silence};

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub(crate) enum Command {
    /// Add a receiver for the problems that `skep doctor` shows.
    Add(add::Add),
    /// List receivers, silences and open alerts.
    #[command(alias = "list")]
    Ls(ListingFlags),
    /// Remove receivers.
    #[command(alias = "remove")]
    Rm {
        /// Names of the receivers.
        #[arg(required = true, value_name = "RECEIVER")]
        receivers: Vec<String>,
    },
    /// Hold back new alerts for a while.
    Silence(silence::Silence),
    /// Send a test message, and fail unless it is accepted.
    Test {
        /// Names of the receivers; all if none is given.
        #[arg(value_name = "RECEIVER")]
        receivers: Vec<String>,
    },
}

impl Command {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        match self {
            Self::Add(add) => add.run(client).await,
            Self::Ls(listing) => ls::run(client, &listing).await,
            Self::Rm { receivers } => {
                let remove = async |name: &String| {
                    let _: Nothing = client.delete(&path(name)?).await?;
                    output::line(name)
                };
                each(&receivers, remove).await
            }
            Self::Silence(silence) => silence.run(client).await,
            Self::Test { receivers } => test(client, receivers).await,
        }
    }
}

async fn test(client: &Client, mut names: Vec<String>) -> Result<(), Failure> {
    if names.is_empty() {
        names.extend(
            client.get::<Alerts>("/alerts").await?.receivers.into_iter().map(|receiver| receiver.name),
        );
    }
    if names.is_empty() {
        return Err(Failure::operation("nothing was sent", "add a receiver with \"skep alert add URL\""));
    }
    let send = async |name: &String| {
        let _: Nothing = client.post(&format!("{}/test", path(name)?), &()).await?;
        output::line(format!("{name}: delivered"))
    };
    each(&names, send).await
}

/// A URL is a secret, so it must not become part of a path, which errors and logs show.
fn path(name: &str) -> Result<String, Failure> {
    if name.contains("://") {
        return Err(Failure::operation(
            "expected the name of a receiver, not its URL",
            "see \"skep alert ls\"",
        ));
    }
    Ok(format!("/alerts/receivers/{}", Query::segment(name)))
}
