//! The flags and variables with which a backup target is reached.

use std::path::PathBuf;

use clap::Args;
use skep_client::{Failure, Query};
use skep_rest::BackupTargetCreate;
use skep_terminal::secret_input;

/// Secrets are not passed as flags, which every user of a host can read.
#[derive(Debug, Args)]
pub(crate) struct TargetAccess {
    /// File with the key of a target that has been used before; - for standard input. SKEP_BACKUP_KEY may hold it instead.
    #[arg(long, value_name = "FILE")]
    key_file: Option<PathBuf>,
    /// Region of the bucket; by default AWS_REGION, or AWS_DEFAULT_REGION.
    #[arg(long, value_name = "REGION")]
    region: Option<String>,
}

fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

impl TargetAccess {
    /// The target with the credentials from the variables that restic and AWS's tools read.
    pub(crate) fn address(&self, url: &str) -> Result<BackupTargetCreate, Failure> {
        let region =
            self.region.clone().or_else(|| variable("AWS_REGION")).or_else(|| variable("AWS_DEFAULT_REGION"));
        // The variables may be meant for other tools.
        let region = region.filter(|_| self.region.is_some() || !url.starts_with('/'));
        let address = BackupTargetCreate {
            url: url.to_owned(),
            region: region.unwrap_or_default(),
            ..BackupTargetCreate::default()
        };
        // The client alone leaves this check to the daemon.
        #[cfg(feature = "daemon")]
        super::direct::check_url(&address)?;
        if url.starts_with('/') {
            return Ok(address);
        }
        let session_token = variable("AWS_SESSION_TOKEN").unwrap_or_default();
        let missing = || {
            let text = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY to the bucket's credentials (sudo drops them: set them after \"sudo -s\")";
            Failure::Invalid(text.into())
        };
        let (access_key, secret_key) =
            variable("AWS_ACCESS_KEY_ID").zip(variable("AWS_SECRET_ACCESS_KEY")).ok_or_else(missing)?;
        Ok(BackupTargetCreate { access_key, secret_key, session_token, ..address })
    }

    /// The key, if one is given. With `is_needed`, it is asked for otherwise.
    pub(crate) async fn key(&self, is_needed: bool) -> Result<String, Failure> {
        let key = match (&self.key_file, variable("SKEP_BACKUP_KEY")) {
            (Some(path), _) if path.as_os_str() != "-" => {
                tokio::fs::read_to_string(path).await.map_err(|error| Failure::file(path, error))?
            }
            (None, Some(key)) => key,
            (None, None) if !is_needed => return Ok(String::new()),
            _ => secret_input::read("Enter the backup key: ").await?,
        };
        Some(key.trim().to_owned()).filter(|key| !key.is_empty()).ok_or(Failure::Invalid(
            "the backup key is empty: give it with --key-file or SKEP_BACKUP_KEY".into(),
        ))
    }
}

/// The path of a target in the API.
pub(super) fn path(name: &str) -> String {
    format!("/backups/targets/{}", Query::segment(name))
}
