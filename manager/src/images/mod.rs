//! The images of services: which node has which, and whether there are enough copies.
//!
//! Nodes report their images when they connect to a leader and whenever something changes. The leader keeps the
//! reports in memory only. Its answer says which copies are missing; the node that has the image then asks
//! another one to get it. Nodes send each other the images themselves (`worker/exchange`).

mod catalogue;
mod client;
mod pulled;
mod used;

pub(crate) use catalogue::{ImageCatalogue, Report, SwarmSnapshot};
pub use client::{find, find_pulled, report};
pub use skep_intent::services::RegistryLogins;
