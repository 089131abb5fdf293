//! Saves archives that the daemon sends, in a file or to standard output.

use std::path::Path;

use http_body_util::BodyExt;
use hyper::body::Incoming;
use skep_client::Failure;
use tokio::io::AsyncWriteExt;

use crate::output;

/// Refuses to write an archive to a terminal.
pub fn check_output(path: Option<&Path>) -> Result<(), Failure> {
    if path.is_none() && output::stdout_is_terminal() {
        let text = "cowardly refusing to save to a terminal. Use the -o flag or redirect";
        return Err(Failure::Invalid(text.into()));
    }
    Ok(())
}

/// Writes an archive to a file, or to standard output.
pub async fn write_archive(body: Incoming, path: Option<&Path>) -> Result<(), Failure> {
    match path {
        Some(path) => write_file(body, path).await,
        None => each_piece(body, async |piece| output::raw(piece)).await,
    }
}

/// Writes the archive to a temporary file beside `path` and renames it when it is complete.
async fn write_file(body: Incoming, path: &Path) -> Result<(), Failure> {
    // A pipe or device cannot be replaced, so it is written directly.
    let in_place = tokio::fs::metadata(path).await.is_ok_and(|found| !found.is_file());
    let mut aside = path.as_os_str().to_owned();
    aside.push(format!(".{}.part", std::process::id()));
    let target = if in_place { path } else { Path::new(&aside) };
    let written = fill(body, target).await;
    if in_place {
        return written;
    }
    let placed = match written {
        Ok(()) => tokio::fs::rename(target, path).await.map_err(|error| Failure::file(path, error)),
        failed => failed,
    };
    if placed.is_err() {
        // An incomplete archive is useless. If it cannot be removed, the first error still matters more.
        let _ = tokio::fs::remove_file(target).await;
    }
    placed
}

async fn fill(body: Incoming, path: &Path) -> Result<(), Failure> {
    let failed = |error| Failure::file(path, error);
    let mut options = tokio::fs::OpenOptions::new();
    let mut file =
        options.write(true).create(true).truncate(true).mode(0o600).open(path).await.map_err(failed)?;
    each_piece(body, async |piece| file.write_all(piece).await.map_err(failed)).await?;
    file.flush().await.map_err(failed)
}

async fn each_piece(
    mut body: Incoming,
    mut write: impl AsyncFnMut(&[u8]) -> Result<(), Failure>,
) -> Result<(), Failure> {
    while let Some(frame) = body.frame().await {
        let frame = frame.map_err(|error| {
            Failure::operation(
                "the daemon did not finish the archive, so it cannot be used; see the daemon's log",
                error,
            )
        })?;
        if let Some(piece) = frame.data_ref() {
            write(piece).await?;
        }
    }
    Ok(())
}
