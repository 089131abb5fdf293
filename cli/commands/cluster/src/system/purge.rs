//! `skep system purge`, with which packages are removed.

use clap::Args;
use skep_client::Failure;
use skep_terminal::confirm::confirmed;

use crate::DaemonCode;
use crate::daemon::Daemon;

const WARNING: &str = "This will end the daemon and all containers on this host, and delete all of Skep's data here,\n\
                       including volumes, images and the membership in a swarm.";

/// Remove everything that Skep has created on this host, except the binary.
#[derive(Debug, Args)]
pub struct Purge {
    /// Keep the data: containers and the swarm come back with the next daemon.
    #[arg(long)]
    keep_data: bool,
    /// Do not prompt for confirmation.
    #[arg(short, long)]
    force: bool,
}

impl Purge {
    pub(crate) async fn run(self) -> Result<(), Failure> {
        if !self.force && !self.keep_data && !confirmed(WARNING)? {
            return Err(Failure::Invalid("system purge has been cancelled".into()));
        }
        let purged = (DaemonCode::get()?.purge)(Daemon::usual()?, self.keep_data).await;
        purged.map_err(|error| Failure::Invalid(format!("skep system purge: {error}")))
    }
}
