//! `skep logout`.

use clap::Args;
use skep_client::Failure;
use skep_credentials::{CredentialStore, domain_of};
use skep_terminal::output;

/// Log out from a registry (default: Docker Hub).
#[derive(Debug, Args)]
pub struct Logout {
    /// Registry, such as registry.example.com:5000.
    #[arg(value_name = "SERVER")]
    server: Option<String>,
}

impl Logout {
    pub(crate) fn run(self) -> Result<(), Failure> {
        let failed = |error: skep_credentials::Error| Failure::Invalid(error.to_string());
        let store = CredentialStore::open(None).map_err(failed)?;
        let domain = domain_of(self.server.as_deref().unwrap_or_default());
        output::line(format!("Removing login credentials for {domain}"))?;
        store.erase(domain).map(drop).map_err(failed)
    }
}
