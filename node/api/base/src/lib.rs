//! What all calls of the API stand on. Each directory uses only those below it:
//!
//! ```text
//! plan/         what a deployment would change
//! relay/        calls to the API of other nodes
//! views/        lookups and descriptions that several calls share
//! context/      what every call gets: the caller and the swarm
//! http/         parameters, bodies, error responses, API versions
//! host/         the traits that the node implements for the API
//! ```

#![cfg_attr(any(test, feature = "testing"), expect(clippy::disallowed_methods, reason = "never simulated"))]

pub mod context;
pub mod host;
pub mod http;
pub mod plan;
pub mod relay;
pub mod views;
