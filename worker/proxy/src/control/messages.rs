//! The messages. A daemon must be able to replace the proxy of every earlier release, so nothing here is
//! renamed or removed, and a new field needs a default. A proxy refuses an order that it does not know.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{Problem, Stats, Table};

/// What a new process reads from its standard input. It comes with six files: the sockets for HTTP, HTTPS
/// and orders, the two files of the access log, and the directory for buffered bodies. The last one may be missing.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Start {
    pub(crate) identity: Identity,
    pub(crate) table: Arc<Table>,
}

/// All that a process cannot change while it runs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Identity {
    pub(crate) build: String,
    /// The addresses for HTTP and HTTPS, as they were asked for.
    pub(crate) listen: [SocketAddr; 2],
    pub(crate) user: u32,
    pub(crate) group: u32,
    pub(crate) threads: Option<usize>,
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Order {
    /// The reply comes with the two listening sockets, unless the process is retired.
    Describe,
    /// A process that would ignore some guards of a table does not know this name, and refuses the order. A daemon of
    /// version 0.6 also uses the other name, with the process that it replaces after a rollback.
    #[serde(rename = "ApplyGuarded", alias = "Apply")]
    Apply(Arc<Table>),
    /// Asks for the number of open requests to a task.
    Open(IpAddr),
    Stats,
    /// The connection stays open until the process ends.
    Watch,
    /// Accept no connections, ask clients to reconnect, and end when the last one has gone.
    Retire,
    /// Like `Retire`, but also close idle connections and forward no more requests. It is for a process
    /// that cannot read the newest table.
    Close,
    Stop,
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Reply {
    Done,
    Described { identity: Identity, pid: u32 },
    Applied(Vec<Problem>),
    Open(u64),
    Stats(Stats),
    Refused(String),
}
