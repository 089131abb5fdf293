//! The user's logins for registries.

use std::collections::BTreeSet;

use parking_lot::Mutex;
use skep_client::{Client, Failure};
use skep_credentials::{CredentialStore, Error};
use skep_rest::AuthConfig;

use crate::output;

/// The user's stored login for a registry, if any.
///
/// # Errors
/// If the stored logins cannot be read.
pub fn login_for(registry: &str) -> Result<Option<AuthConfig>, Failure> {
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
pub fn warn_of_skipped_login(error: &Error) {
    static SHOWN: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());
    if SHOWN.lock().insert(error.to_string()) {
        output::warning(&format!("WARNING: skipping a registry login: {error}"));
    }
}

/// A client that sends the user's login for this registry with its calls.
///
/// # Errors
/// If the stored logins cannot be read.
pub fn logged_in(client: &Client, registry: &str) -> Result<Client, Failure> {
    let login = login_for(registry)?;
    Ok(login.map_or_else(|| client.clone(), |login| client.with_login(&login)))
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
