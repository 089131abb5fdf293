//! The representation of the data model on the wire and on disk: protobuf messages, gRPC services, and
//! conversions to and from `proto/model`. There is one file per group of types. A property test checks that
//! conversions lose nothing.
//!
//! This crate has no other behaviour. Only crates that use gRPC or write to disk depend on it.

mod convert;
mod error;
mod format;
mod migration;
mod packed_peers;
mod status;

/// The generated messages and services of `proto/skep/v1`.
pub mod v1 {
    #![expect(
        clippy::allow_attributes,
        clippy::allow_attributes_without_reason,
        clippy::too_many_lines,
        reason = "generated code"
    )]
    tonic::include_proto!("skep.v1");
}

pub use convert::{Certified, Session, SessionUpdate, Wire, decode, encode};
pub use error::WireError;
pub use format::{DISK_FAULT_FORMAT, FORMAT, OLDEST_LIVE_FORMAT, needed, too_new};
pub use packed_peers::UpdateReader;
pub use status::{Reason, leader_of, with_leader};
