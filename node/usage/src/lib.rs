//! What a node and its containers use, and have used in the last day.
//!
//! | file         | content |
//! |--------------|---|
//! | `host.rs`    | reads the counters of the host |
//! | `reading.rs` | all counters at one moment, and the loads between two moments |
//! | `record.rs`  | one load as it is stored |
//! | `ring.rs`    | a file of records with a fixed size |
//! | `history.rs` | two rings: the last quarter of an hour in detail, and the last day |
//! | `window.rs`  | turns records into the points of a plot |

mod history;
#[cfg(test)]
mod history_test;
mod host;
mod reading;
mod record;
mod ring;
mod window;

pub use history::History;
pub use host::{host_counters, is_hardware_link};
pub use reading::{ContainerReading, Counters, Reading};
pub use window::{Subject, Window};
