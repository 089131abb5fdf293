//! Sends images between nodes: those that no registry has, and those whose registry may fail.
//!
//! A layer is sent as its uncompressed archive, in pieces. A node that has the whole layer sends each piece
//! about once: to the next node that wants it, it names the nodes that have the piece by then. So the first
//! node's connection carries an image once, however many nodes need it, and all of them help.
//!
//! ```text
//! exchange.rs      starts and stops everything on a node
//! port.rs          the port for other nodes; server.rs: the calls that it answers
//! local_layers.rs  what this node can send: stored layers, and the pieces of unfinished ones
//! tracker.rs       who should get which piece from whom (without any I/O)
//! fetch.rs         gets an image; fetch_layer.rs: one layer; peers.rs: calls to other nodes
//! spool.rs         an unfinished layer on the disk
//! piece_list.rs    sizes and digests of pieces; piece_set.rs: which of them a node has
//! ```

#![expect(clippy::disallowed_methods, reason = "never simulated")]

mod error;
mod exchange;
mod fetch;
mod fetch_layer;
mod local_layers;
mod peers;
mod piece_list;
mod piece_set;
mod port;
mod server;
mod spool;
mod tracker;

pub use error::{ExchangeError, PeerError};
pub use exchange::{Exchange, ExchangeOptions};
pub use fetch::{FetchProgress, ImageSource};
