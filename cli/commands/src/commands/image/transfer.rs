//! What pulls and pushes share: the registry login and the progress display.

use std::collections::BTreeSet;
use std::time::Instant;

use http_body_util::BodyExt;
use hyper::body::Incoming;
use parking_lot::Mutex;
use skep_client::{Client, Failure};
use skep_credentials::{CredentialStore, Error};
use skep_rest::{AuthConfig, TransferLine};

use super::layers::Layers;
use crate::output;
use crate::progress::ProgressDisplay;

/// The user's stored login for a registry, if any.
///
/// # Errors
/// If the stored logins cannot be read.
pub(crate) fn login_for(registry: &str) -> Result<Option<AuthConfig>, Failure> {
    optional_login(CredentialStore::open(None).and_then(|store| store.get(registry)))
}

fn optional_login(found: Result<Option<AuthConfig>, Error>) -> Result<Option<AuthConfig>, Failure> {
    match found {
        // Units, cron and cloud-init may run without `HOME`.
        Err(Error::NoHome) => Ok(None),
        // The image may be public.
        Err(error @ (Error::NoProgram { .. } | Error::Program { .. })) => {
            warn_of_skipped_login(&error);
            Ok(None)
        }
        found => found.map_err(|error| Failure::Invalid(error.to_string())),
    }
}

/// Prints each reason once, since a deployment asks for a login several times for each service.
pub(super) fn warn_of_skipped_login(error: &Error) {
    static SHOWN: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());
    if SHOWN.lock().insert(error.to_string()) {
        output::warning(&format!("WARNING: skipping a registry login: {error}"));
    }
}

/// A client that sends the user's login for this registry with its calls.
///
/// # Errors
/// If the stored logins cannot be read.
pub(crate) fn logged_in(client: &Client, registry: &str) -> Result<Client, Failure> {
    let login = login_for(registry)?;
    Ok(login.map_or_else(|| client.clone(), |login| client.with_login(&login)))
}

/// Shows the progress of a pull or push: progress bars on a terminal, otherwise one line for each step.
///
/// # Errors
/// The error that the daemon reports in the stream.
pub(super) async fn follow(mut body: Incoming, quiet: bool) -> Result<(), Failure> {
    let (mut text, mut display) = (Vec::new(), TransferDisplay::new(quiet));
    while let Some(frame) = body.frame().await {
        let frame = frame.map_err(|error| Failure::operation("lost the connection to the daemon", error))?;
        text.extend_from_slice(&frame.into_data().unwrap_or_default());
        while let Some(end) = text.iter().position(|&byte| byte == b'\n') {
            let line: Vec<u8> = text.drain(..=end).collect();
            display.take(&line)?;
        }
        display.refresh()?;
    }
    display.take(&text)?;
    display.refresh()
}

/// State of the progress display.
struct TransferDisplay {
    quiet: bool,
    display: ProgressDisplay,
    layers: Layers,
    began: Instant,
}

impl TransferDisplay {
    fn new(quiet: bool) -> Self {
        Self { quiet, display: ProgressDisplay::new(quiet), layers: Layers::default(), began: Instant::now() }
    }

    fn take(&mut self, line: &[u8]) -> Result<(), Failure> {
        if line.trim_ascii().is_empty() {
            return Ok(());
        }
        let line: TransferLine = serde_json::from_slice(line)
            .map_err(|error| Failure::operation("the daemon's answer cannot be read", error))?;
        if let Some(message) = line.error {
            return Err(Failure::daemon(500, message));
        }
        if self.quiet || line.aux.is_some() {
            return Ok(());
        }
        if output::stdout_is_terminal() && line.progress_detail.is_some() {
            self.layers.take(line);
            return Ok(());
        }
        match (line.id.as_str(), &line.progress_detail) {
            // Without a terminal, print each step once and skip the byte counts.
            (_, Some(detail)) if detail.total > 0 => Ok(()),
            ("", _) => output::line(line.status),
            (id, _) => output::line(format!("{id}: {}", line.status)),
        }
    }

    fn refresh(&mut self) -> Result<(), Failure> {
        if self.layers.is_empty() {
            Ok(())
        } else {
            self.display.show_lines(self.layers.lines(self.began.elapsed()))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_credential_helper_means_no_login_but_a_broken_file_is_an_error() {
        let directory = tempfile::tempdir().unwrap();
        let store = CredentialStore::open(Some(directory.path())).unwrap();
        std::fs::write(store.path(), r#"{"credsStore": "skep-test-missing"}"#).unwrap();
        assert_eq!(optional_login(store.get("docker.io")).unwrap(), None);
        std::fs::write(store.path(), "{").unwrap();
        optional_login(store.get("docker.io")).unwrap_err();
    }
}
