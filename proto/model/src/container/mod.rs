//! Terms about a single container that the client, the API and the engine share.

pub mod capability;
mod detach_keys;
mod wait_condition;

pub use detach_keys::DetachKeys;
pub use wait_condition::WaitCondition;
