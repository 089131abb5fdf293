//! Pulls images from registries into the node's store, and pushes them.
//!
//! [`Transfers`] connects the registry client with the image store. Layers are unpacked while they arrive,
//! several at the same time, so a pull needs no disk space for compressed layers. A request for an image that
//! is already being pulled joins the running pull.
//!
//! ```text
//! transfers.rs                 all running transfers, and how many layers may move at once
//! pull.rs, layer.rs, push.rs   one image, one layer
//! manifest.rs, platform.rs     which version of an image fits the machine
//! progress.rs                  how far a transfer is
//! ```

#![expect(clippy::disallowed_methods, reason = "never simulated")]

mod blocking;
mod error;
#[doc(hidden)]
pub mod fuzzing;
mod layer;
mod manifest;
mod manifests;
mod platform;
mod progress;
mod pull;
mod push;
mod transfers;

pub use error::TransferError;
pub use platform::Platform;
pub use progress::{LayerProgress, LayerStep, Progress, Snapshot};
pub use pull::{PullRequest, Pulled};
pub use push::{PushRequest, Pushed};
pub use transfers::{Transfer, TransferSettings, Transfers};
