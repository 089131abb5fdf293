//! Downloads the files of `ADD`.

use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};

use skep_build::{BuildError, Channel, Download, StepOutput};
use tokio::io::AsyncWriteExt;

use super::machine::BuildMachine;

/// How often the progress is told.
const PROGRESS_PAUSE: Duration = Duration::from_secs(5);

impl BuildMachine {
    pub(super) async fn download_file(
        &self,
        url: &str,
        etag: Option<&str>,
        to: &Path,
        output: &StepOutput<'_>,
    ) -> Result<Option<Download>, BuildError> {
        let started = self.engine.images.transfers.registries().download(url, etag).await;
        let Some(mut download) = started.map_err(BuildError::build_host)? else { return Ok(None) };
        let failed = |source| BuildError::File { action: "write", path: to.to_owned(), source };
        let mut file = tokio::fs::File::create_new(to).await.map_err(failed)?;
        let (total, mut received, mut reported) = (download.size(), 0, self.engine.env.uptime());
        while let Some(bytes) = download.next().await.map_err(BuildError::build_host)? {
            file.write_all(&bytes).await.map_err(failed)?;
            received += bytes.len() as u64;
            if self.engine.env.uptime() >= reported + PROGRESS_PAUSE {
                reported = self.engine.env.uptime();
                output.line(Channel::Stderr, &progress(received, total)).await;
            }
        }
        file.flush().await.map_err(failed)?;
        let modified = download.modified.and_then(|time| time.duration_since(UNIX_EPOCH).ok());
        let modified = modified.map(|time| time.as_secs());
        Ok(Some(Download { modified, etag: download.etag.clone() }))
    }
}

fn progress(received: u64, total: Option<u64>) -> String {
    let megabytes = |bytes: u64| bytes.div_ceil(1_000_000);
    match total {
        Some(total) => format!("downloading: {} of {} MB", megabytes(received), megabytes(total)),
        None => format!("downloading: {} MB", megabytes(received)),
    }
}
