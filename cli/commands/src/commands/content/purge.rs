//! `skep secret purge` and `skep config purge`.

use clap::Args;
use skep_client::{Client, Failure};
use skep_rest::ContentPurged;
use skep_terminal::each;
use skep_terminal::output;

use super::noun::Noun;

/// Delete all earlier contents of one or more secrets or configs, for example after a leak.
///
/// Rollbacks of services and stacks then use the current content.
#[derive(Debug, Args)]
pub(crate) struct Purge {
    /// Names or ids.
    #[arg(required = true)]
    names: Vec<String>,
}

impl Purge {
    pub(crate) async fn run(self, noun: Noun, client: &Client) -> Result<(), Failure> {
        each(&self.names, async |name| {
            let ContentPurged { versions } = client.post(&format!("{}/purge", noun.path(name)), &()).await?;
            let (kind, numbers) =
                (noun.word(), versions.iter().map(u64::to_string).collect::<Vec<_>>().join(", "));
            output::line(match versions.len() {
                0 => format!(
                    "{name} has only its current content; to replace that: skep {kind} update {name} FILE"
                ),
                1 => format!("Deleted version {numbers} of {name}"),
                _ => format!("Deleted versions {numbers} of {name}"),
            })
        })
        .await
    }
}
