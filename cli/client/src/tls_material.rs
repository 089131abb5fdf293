//! The certificates and the key with which a client reaches a daemon by TLS.

use std::path::{Path, PathBuf};

use clap::Args;
use serde::{Deserialize, Serialize};

use crate::config_directory::config_directory;
use crate::failure::Failure;
use crate::text_file::read_text;

/// The directory with `ca.pem`, `cert.pem` and `key.pem`.
const DIRECTORY_VARIABLE: &str = "SKEP_CERT_PATH";

/// Flags for `tcp://` addresses.
#[derive(Clone, Debug, Default, Args)]
pub struct TlsFlags {
    /// Trust daemons with certificates signed by this CA [default: ca.pem in SKEP_CERT_PATH].
    #[arg(long, value_name = "FILE")]
    tlscacert: Option<PathBuf>,
    /// Your certificate [default: cert.pem in SKEP_CERT_PATH].
    #[arg(long, value_name = "FILE")]
    tlscert: Option<PathBuf>,
    /// The key of your certificate [default: key.pem in SKEP_CERT_PATH].
    #[arg(long, value_name = "FILE")]
    tlskey: Option<PathBuf>,
    /// Use TLS and verify the daemon (always on for tcp:// addresses).
    #[arg(long)]
    tlsverify: bool,
}

/// The contents of the files, in PEM format.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TlsMaterial {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cert: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
}

impl std::fmt::Debug for TlsMaterial {
    /// Shows no key.
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("TlsMaterial").finish_non_exhaustive()
    }
}

impl TlsFlags {
    /// Reads the files that the flags name. Those of no flag are read from the usual directory if they are there.
    pub fn read(&self) -> Result<TlsMaterial, Failure> {
        let dir = std::env::var_os(DIRECTORY_VARIABLE).filter(|dir| !dir.is_empty());
        let dir = dir.map(PathBuf::from).or_else(config_directory);
        let one = |flag: &Option<PathBuf>, name: &str| match (flag, &dir) {
            (Some(path), _) => read_text(path).map(Some),
            (None, Some(dir)) if dir.join(name).exists() => read_text(&dir.join(name)).map(Some),
            _ => Ok(None),
        };
        Ok(TlsMaterial {
            ca: one(&self.tlscacert, "ca.pem")?,
            cert: one(&self.tlscert, "cert.pem")?,
            key: one(&self.tlskey, "key.pem")?,
        })
    }
}

impl TlsMaterial {
    /// Reads these files; those that are not named stay out.
    pub fn of_files(ca: Option<&Path>, cert: Option<&Path>, key: Option<&Path>) -> Result<Self, Failure> {
        let one = |path: Option<&Path>| path.map(read_text).transpose();
        Ok(Self { ca: one(ca)?, cert: one(cert)?, key: one(key)? })
    }

    /// CA, certificate and key.
    ///
    /// # Errors
    /// If one is missing, with the ways to name it.
    pub(crate) fn all(&self) -> Result<(&str, &str, &str), Failure> {
        match (&self.ca, &self.cert, &self.key) {
            (Some(ca), Some(cert), Some(key)) => Ok((ca, cert, key)),
            _ => Err(Failure::Invalid(format!(
                "a tcp:// address needs certificates: name them with --tlscacert, --tlscert and --tlskey, or put ca.pem, cert.pem \
                 and key.pem into a directory and name it in {DIRECTORY_VARIABLE}"
            ))),
        }
    }
}
