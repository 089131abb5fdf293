//! Who may do what.
//!
//! The API asks for a role before it calls a handler. What a write may contain is decided here, on the transaction
//! itself, so it does not matter by which route or client it came. All of it is pure, apart from `writer.rs`.
//!
//! ```text
//! call.rs       who asks, and for what
//! writer.rs     the only way in which users' requests write: checks, then adds the audit entry
//! guard.rs      which role each change needs, and for which stack
//! settings.rs   what a grant is needed for, in words
//! shared.rs     what it may use of the swarm's secrets, networks, ports and host names
//! volumes.rs    who owns a volume; images.rs: and an image
//! reservations.rs   keeps them within a stack's quota
//! takeover.rs   keeps an admin's deployment from adopting what another stack has left under its names
//! visibility.rs      what a caller sees; redact.rs: without which values
//! disposal.rs   which volumes are deleted with a stack
//! audit.rs      makes audit entries
//! ```

mod audit;
pub(crate) mod autolock;
mod call;
mod disposal;
mod guard;
#[cfg(test)]
mod guard_test;
mod images;
mod join_tokens;
mod redact;
mod reservations;
mod settings;
mod shared;
mod takeover;
mod visibility;
mod volumes;
mod writer;

pub(crate) use audit::{joined, of_change, refused_join};
pub use call::Call;
pub use disposal::{Disposal, StackVolume};
pub use guard::{check_inside, holds_names, is_within_grants, stack_of};
pub use images::{check_image_name, is_own_image_name, may_reuse_images, needs_proof};
pub(crate) use join_tokens::limited_join_token;
pub use redact::redacted;
pub(crate) use shared::check_reservation;
pub use skep_intent::{Caller, ControlError};
pub(crate) use visibility::visible;
pub(crate) use writer::UserWriter;
