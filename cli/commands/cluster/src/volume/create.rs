//! `skep volume create`.

use clap::Args;
use skep_client::{Client, Failure};
use skep_rest::{Volume, VolumeCreate};
use skep_terminal::flag_values::pairs;
use skep_terminal::output;

/// Create a volume on this node.
#[derive(Debug, Args)]
pub struct Create {
    /// Volume driver: local is the only one.
    #[arg(short, long, default_value = "local")]
    driver: String,
    /// Set metadata for the volume.
    #[arg(long, value_name = "KEY=VALUE")]
    label: Vec<String>,
    /// Set driver options: type, device and o, as for mount(8).
    #[arg(short, long = "opt", value_name = "KEY=VALUE")]
    opt: Vec<String>,
    /// Name of the volume [default: a random name].
    name: Option<String>,
}

impl Create {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let request = VolumeCreate {
            owner: None,
            name: self.name.unwrap_or_default(),
            driver: self.driver,
            driver_opts: Some(pairs(&self.opt)),
            labels: Some(pairs(&self.label)),
        };
        let volume: Volume = client.post("/volumes/create", &request).await?;
        output::line(volume.name)
    }
}
