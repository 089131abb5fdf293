//! The daemon's settings for TCP ports, with dockerd's names.

use std::path::PathBuf;

use clap::Args;
use skep_client::Failure;

use super::TlsPaths;

/// Certificates for the daemon's TCP ports.
#[derive(Clone, Debug, Default, Args)]
pub(super) struct DaemonTls {
    /// Verify clients on TCP ports (always on).
    #[arg(long = "tlsverify")]
    pub(super) verify: bool,
    /// CA that signs the certificates of clients on TCP ports.
    #[arg(long = "tlscacert", value_name = "FILE")]
    pub(super) ca: Option<PathBuf>,
    /// The daemon's certificate for TCP ports.
    #[arg(long = "tlscert", value_name = "FILE")]
    pub(super) cert: Option<PathBuf>,
    /// The key of the daemon's certificate.
    #[arg(long = "tlskey", value_name = "FILE")]
    pub(super) key: Option<PathBuf>,
}

impl DaemonTls {
    /// The files that the flags name, or else the keys of the configuration file. `None` if there are none.
    ///
    /// # Errors
    /// If only some of them are named, or clients are not to be verified.
    pub(super) fn or(
        self,
        verify: Option<bool>,
        ca: Option<PathBuf>,
        cert: Option<PathBuf>,
        key: Option<PathBuf>,
    ) -> Result<Option<TlsPaths>, Failure> {
        if verify == Some(false) {
            return Err(Failure::Invalid(
                "tlsverify: clients are always verified: remove this key".to_owned(),
            ));
        }
        match (self.ca.or(ca), self.cert.or(cert), self.key.or(key)) {
            (Some(ca), Some(cert), Some(key)) => Ok(Some(TlsPaths { ca, cert, key })),
            (None, None, None) => Ok(None),
            _ => Err(Failure::Invalid(
                "tlscacert, tlscert and tlskey are needed together: set all three".to_owned(),
            )),
        }
    }
}
