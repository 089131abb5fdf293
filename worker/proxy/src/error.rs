//! What can go wrong on the daemon's side.

use std::io;
use std::path::PathBuf;

#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("port {port} is used by another program on this host: stop it, or move it to another port")]
    PortTaken { port: u16 },
    #[error("the stored routes in {} cannot be read: {reason}", path.display())]
    UnreadableTable { path: PathBuf, reason: String },
    #[error("the proxy refused: {0}")]
    Refused(String),
    #[error("the proxy does not run")]
    Gone,
    #[error("{doing}: {source}")]
    Io { doing: String, source: io::Error },
}

impl Error {
    pub(crate) fn io(doing: impl Into<String>) -> impl FnOnce(io::Error) -> Self {
        move |source| Self::Io { doing: doing.into(), source }
    }
}
