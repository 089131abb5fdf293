//! `skep alert add`.

use std::io::Read;

use clap::Args;
use skep_client::{Client, Failure};
use skep_model::{Channel, limits};
use skep_rest::{ReceiverAdded, ReceiverCreate};
use skep_terminal::output;

/// Add a receiver for the problems that `skep doctor` shows. For a webhook, print the secret that checks its signatures.
#[derive(Args)]
#[command(
    after_help = "For mail, the URL is smtp://USER:PASSWORD@HOST?from=ADDRESS&to=ADDRESS, which uses STARTTLS on port 587, or \
                  the same with smtps:// for TLS on port 465. The URL is never shown again."
)]
pub(crate) struct Add {
    /// Its name; by default that of the format. A receiver that has this name gets the new URL.
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    /// What is sent; by default it follows from the URL. A heartbeat is a request each minute, to a service that
    /// notices when they stop.
    #[arg(long, value_name = "FORMAT", value_parser = Channel::ALL.map(Channel::word))]
    format: Option<String>,
    /// Where to send them; - reads the URL from standard input.
    url: String,
}

impl std::fmt::Debug for Add {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("Add").field("name", &self.name).finish_non_exhaustive()
    }
}

impl Add {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let Self { name, format, mut url } = self;
        if url == "-" {
            url.clear();
            let mut input = std::io::stdin().take(2 * limits::RECEIVER_URL_BYTES_MAX as u64);
            input
                .read_to_string(&mut url)
                .map_err(|error| Failure::operation("the URL cannot be read", error))?;
        }
        let (name, format) = (name.unwrap_or_default(), format.unwrap_or_default());
        let body = ReceiverCreate { name, url: url.trim().into(), format };
        let ReceiverAdded { name, secret } = client.post("/alerts/receivers", &body).await?;
        output::warning(&format!("Added the receiver {name}. Try it with: skep alert test {name}"));
        if secret.is_empty() {
            return Ok(());
        }
        output::warning("Its messages are signed with this secret:");
        output::line(secret)
    }
}
