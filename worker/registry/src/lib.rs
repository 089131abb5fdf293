//! A client for the OCI Distribution API, which pulls and pushes manifests and blobs. It knows only the
//! protocol, not image stores or containers.
//!
//! The protocol is implemented here, on top of `reqwest`, because the crate `oci-client` lacks features that
//! Skep needs: it does not resume downloads, honour `Retry-After`, renew a token during a transfer, use
//! mirrors, or support certificates per registry.
//!
//! The client uses HTTP/1.1 on purpose: an image has few, large layers, and a connection for each layer is
//! faster than a shared one.
//!
//! ```text
//! registries.rs                    the entry point; repository.rs: one repository
//! manifest.rs, tags.rs             manifests and tags
//! blob.rs, transfer.rs, upload.rs  layers; interrupted downloads continue
//! download.rs                      files from other web servers
//! access/                          logins and tokens
//! server/                          one registry or mirror: address, TLS, proxy, retries
//! testing/                         a registry for tests that makes faults on request
//! ```

#![expect(clippy::disallowed_methods, reason = "never simulated")]

mod access;
mod blob;
mod credentials;
mod descriptor;
mod digest;
mod download;
mod error;
#[doc(hidden)]
pub mod fuzzing;
mod manifest;
mod names;
mod registries;
mod remote_repository;
mod repository;
mod server;
mod settings;
mod tags;
#[cfg(feature = "testing")]
#[expect(clippy::unwrap_used, reason = "a test that cannot have its server ends here")]
pub mod testing;
mod transfer;
mod upload;

pub use blob::Blob;
pub use credentials::Credentials;
pub use descriptor::{Descriptor, Manifest};
pub use download::Download;
pub use error::{Cause, Connection, Error};
pub use registries::Registries;
pub use repository::Repository;
pub use settings::Settings;
