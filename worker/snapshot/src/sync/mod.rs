//! The protocol that brings a replica up to date. The two sides take turns, so one blocking stream is enough.
//!
//! ```text
//! sender                                       receiver
//! Hello                                        Ready
//! Directory, Name, Node, ..., End              Want, Blocks, ..., End   the files that may differ, and what it has of them
//! for each: Data, Hole, Ping, ..., FileEnd     Pong
//! End                                          End                      the copy is verified and on disk
//! ```
//!
//! Either side may send `Failed` at any time, and the other answers with the same.
//!
//! The sender remembers nothing. The receiver keeps the stamp and the hashes of each file, so a file that has not
//! changed is read on neither side.

pub(crate) mod frame;
mod link;
pub(crate) mod listings;
mod message;
mod sender;

pub(crate) use link::Link;
pub use link::refuse;
pub(crate) use message::{Hello, Message, VERSION};
pub use sender::{Offer, Progress, Sent, send};
