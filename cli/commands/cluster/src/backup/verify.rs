//! `skep backup verify`.

use clap::Args;
use skep_client::{Client, Failure};
use skep_model::units::decimal_size;
use skep_rest::BackupRepository;
use skep_terminal::output;

use super::ls::{BackupFilter, faults, title};

/// Download all backups, and check that each can be restored. The manager does the reading.
#[derive(Debug, Args)]
#[command(
    after_help = "Exit code: 0 if all are intact, 1 if one is damaged or cannot be read, or if there is none."
)]
pub struct Verify {
    #[command(flatten)]
    choice: BackupFilter,
}

impl Verify {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let all: Vec<BackupRepository> =
            client.post(self.choice.query("/backups/verify").as_str(), &()).await?;
        for own in all.iter().filter(|own| own.error.is_empty()) {
            let (count, size) = (own.backups.len(), decimal_size(own.verified_bytes));
            let backups = if count == 1 { "backup is" } else { "backups are" };
            output::line(format!(
                "{} in target {}: {count} {backups} intact ({size} read)",
                title(own),
                own.target
            ))?;
        }
        faults(&all)?;
        let of_volume = self.choice.volume.map(|name| format!(" of volume {name}")).unwrap_or_default();
        match all.iter().all(|own| own.backups.is_empty()) {
            true => Err(Failure::Invalid(format!("there is no backup{of_volume}"))),
            false => Ok(()),
        }
    }
}
