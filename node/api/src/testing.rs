//! The API without a socket, for tests of it and of its clients.

use std::sync::Arc;

use axum::Router;
use skep_runtime::{Env, Shutdown};

use crate::server::parts::Parts;
use crate::server::router::{context, router};
pub use skep_api_base::host::fake::node::{FakeHost, FakeNode};
pub use skep_api_base::host::fake::swarm::NODE;
#[cfg(test)]
pub(crate) use skep_api_base::host::fake::swarm::node;

/// The calls of the API, answered by this fake.
pub fn calls(fake: Arc<FakeHost>, env: Env) -> Router {
    let parts = Parts::new(fake.host());
    router(&context(&parts, env, Shutdown::new()), &parts)
}
