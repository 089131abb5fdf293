//! The API without a socket, for tests of it and of its clients.

use std::sync::Arc;

use axum::Router;
use skep_runtime::{Env, Shutdown};

pub use crate::host::fake::node::{FakeHost, FakeNode};
pub use crate::host::fake::swarm::NODE;
#[cfg(test)]
pub(crate) use crate::host::fake::swarm::node;
use crate::server::parts::Parts;
use crate::server::router::{context, router};

/// The calls of the API, answered by this fake.
pub fn calls(fake: Arc<FakeHost>, env: Env) -> Router {
    let parts = Parts::new(fake.host());
    router(&context(&parts, env, Shutdown::new()), &parts)
}
