//! `skep run`.

use clap::Args;
use skep_client::{Client, Failure, Nothing};
use skep_terminal::exit_code::not_run;
use skep_terminal::output;

use super::attached;
use super::detach_keys::DetachFlag;
use super::flags::Flags;
use super::signals::OnSignal;

/// Create and start a container on this node, and show its output.
#[derive(Debug, Args)]
#[command(disable_help_flag = true)]
pub struct Run {
    /// Run the container in the background and print its id.
    #[arg(short, long)]
    detach: bool,
    #[command(flatten)]
    keys: DetachFlag,
    /// Stop the container when this program is asked to end (Ctrl-C); with 'false', it keeps running.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_value = "true", default_missing_value = "true")]
    sig_proxy: bool,
    #[command(flatten)]
    flags: Flags,
}

impl Run {
    pub async fn run(self, client: &Client) -> Result<(), Failure> {
        self.start(client).await.map_err(not_run)
    }

    async fn start(&self, client: &Client) -> Result<(), Failure> {
        let on_signal = if self.sig_proxy { OnSignal::Stops } else { OnSignal::Ends };
        let session = self.flags.session(on_signal, self.keys.keys());
        if !self.detach {
            session.check()?;
        }
        let id = self.flags.create(client, self.detach).await?;
        if self.detach {
            client.post::<Nothing>(&format!("/containers/{id}/start"), &Nothing::Null).await?;
            return output::line(id);
        }
        attached::start(client, &id, session).await
    }
}
