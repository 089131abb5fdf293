//! Tests of a real proxy process, with clients and tasks on loopback.
#![expect(clippy::disallowed_methods, reason = "never simulated")]
#![cfg(test)]

mod balance;
mod bodies;
mod control;
mod door;
mod forward_auth;
mod guards;
mod hold;
mod http1;
mod http2;
mod lifetime;
mod limits;
mod load_balancer;
mod nginx;
mod routes;
mod task;
mod tls;
mod wire;
