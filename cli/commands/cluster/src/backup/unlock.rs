//! `skep backup unlock`.

use clap::Args;
use skep_client::{Client, Failure};
use skep_rest::BackupRepository;
use skep_terminal::output;

use super::ls::{BackupFilter, faults, title};

/// Remove the locks that a dead host has left on backups. Work that is still in progress there fails.
#[derive(Debug, Args)]
pub struct Unlock {
    #[command(flatten)]
    choice: BackupFilter,
}

impl Unlock {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let all: Vec<BackupRepository> =
            client.post(self.choice.query("/backups/unlock").as_str(), &()).await?;
        if all.is_empty() {
            return output::line("Nothing was locked");
        }
        for own in all.iter().filter(|own| own.error.is_empty()) {
            output::line(format!("{} in target {}: unlocked", title(own), own.target))?;
        }
        faults(&all)
    }
}
