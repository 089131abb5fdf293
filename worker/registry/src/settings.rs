//! Settings for the access to registries.

use std::path::PathBuf;

/// Settings for the access to registries.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Settings {
    /// URLs of mirrors of docker.io, as in dockerd's `registry-mirrors`. They are tried in order, and
    /// docker.io itself last.
    pub mirrors: Vec<String>,
    /// Registries whose certificates are not checked and that may use plain HTTP, as in dockerd's
    /// `insecure-registries`: `HOST[:PORT]` or a CIDR range. Loopback addresses are always included.
    pub insecure: Vec<String>,
    /// Directories with the layout of Docker's `certs.d`: `HOST[:PORT]/*.crt` are authorities, `*.cert` with
    /// `*.key` are client certificates. For each registry the first directory that has an entry for it is used.
    pub certificates: Vec<PathBuf>,
}
