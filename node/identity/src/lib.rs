//! Identities of nodes: root certificates, node certificates and keys, join tokens, and the TLS settings for
//! both sides of every connection between nodes. Also the key that encrypts what managers store on disk.
//!
//! Certificates have the same form as Docker Swarm's: ECDSA P-256, with the node's id as CN, its role as OU
//! and the swarm's id as O. This crate does not know what is sent over the connections.
//!
//! ```text
//! root.rs, authority.rs   root certificates, and signing node certificates
//! cross.rs                links a new root to the old one
//! token.rs, joiner.rs     join tokens, and TLS before a node has a certificate
//! identity.rs, live.rs    a node's certificate; a renewed one is used for the next connection
//! tls.rs, peer.rs         TLS between nodes, and who the other end is
//! coalescing.rs           small writes are sent together
//! yielding.rs             large transfers take turns with other work
//! bulk.rs                 connections to any node, for large amounts of data
//! web.rs                  certificates for routes, and the swarm's authority for private names
//! key_encryption_key.rs   the key behind an unlock key
//! ```

mod authority;
mod bulk;
mod certificate;
mod coalescing;
mod cross;
mod error;
mod identity;
mod joiner;
mod key;
mod key_encryption_key;
mod live;
mod peer;
mod root;
#[cfg(test)]
mod rotation_test;
mod tls;
mod token;
mod verify;
pub mod web;
mod yielding;

pub use authority::{Authority, Subject, key_digest};
pub use bulk::node_channel;
pub use cross::root_rotation;
pub use error::{IdentityError, is_unknown_root};
pub use identity::NodeIdentity;
pub use joiner::joiner_channel;
pub use key_encryption_key::{KeyEncryptionKey, MalformedUnlockKey};
pub use live::LiveIdentity;
pub use peer::{Peer, common_name};
pub use root::{given_root, issuer_of, new_root, valid_until};
pub use tls::{TlsConnection, TlsPeer, client_channel, endpoint, is_for_api, raft_channel};
pub use token::{join_tokens, root_fits_token};
