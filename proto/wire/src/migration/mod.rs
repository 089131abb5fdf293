//! Converts the objects that earlier versions have stored, as they are read from a log, a snapshot or a node's database.
//!
//! Each conversion looks at one object only, so all managers get the same result. What needs the rest of the state is
//! converted by the leader: see `manager/plan/src/migration.rs`.

mod node_data;
mod sentences;

pub(crate) use node_data::reported_copies;
pub(crate) use sentences::FromSentence;
