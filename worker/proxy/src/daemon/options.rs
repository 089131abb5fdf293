//! How the proxy is found and started.

use std::ffi::OsString;
use std::net::{Ipv6Addr, SocketAddr};
use std::path::PathBuf;

use skep_process::NOBODY;

use crate::control::Identity;

/// A running proxy is replaced if its build, addresses, user, group or threads differ from these.
#[derive(Clone, Debug)]
pub struct Options {
    /// For the control sockets, the stored table, `proxy.log` and `access.log`. It is created with mode 0700.
    pub directory: PathBuf,
    /// With `arguments`, a command that calls [`crate::run`].
    pub program: PathBuf,
    pub arguments: Vec<OsString>,
    pub build: String,
    /// `[::]` means all addresses of IPv4, and of IPv6 if the host has it. Port 0 takes a free port.
    pub http: SocketAddr,
    pub https: SocketAddr,
    /// Whom the process runs as, if root starts it.
    pub user: u32,
    pub group: u32,
    /// Default: one for each CPU, up to [`crate::limits::THREADS`].
    pub threads: Option<usize>,
}

impl Options {
    /// Ports 80 and 443 of all addresses, as `nobody`.
    pub fn new(directory: PathBuf, program: PathBuf, arguments: Vec<OsString>, build: String) -> Self {
        let (http, https) = ((Ipv6Addr::UNSPECIFIED, 80).into(), (Ipv6Addr::UNSPECIFIED, 443).into());
        Self { directory, program, arguments, build, http, https, user: NOBODY, group: NOBODY, threads: None }
    }

    pub(super) fn identity(&self) -> Identity {
        let Self { user, group, threads, .. } = *self;
        Identity { build: self.build.clone(), listen: [self.http, self.https], user, group, threads }
    }
}
