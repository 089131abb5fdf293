//! `skep volume keep`.

use clap::Args;
use skep_client::{Client, Failure};

use super::operation::ChosenVolume;

/// Go on with a volume that is behind its copy, for example because its disk was rolled back on purpose. The copy is set aside
/// as another volume.
#[derive(Debug, Args)]
pub struct Keep {
    #[command(flatten)]
    volume: ChosenVolume,
}

impl Keep {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        self.volume.request(client, "keep").await
    }
}
