//! The managers' part of routes: what the nodes' proxies serve, their certificates, and canaries.
//!
//! ```text
//! table.rs         what all proxies serve, computed from the store
//! proxies.rs       what they have confirmed; feed.rs: the stream to one of them
//! traffic.rs       the requests that they have counted, in memory only
//! trials.rs        has canaries and other updates judged by these requests
//! certificates/    orders and renews certificates
//! state.rs         the state of one route, and what is wrong with it
//! errors.rs        routes that fail their requests; last_requests.rs: the ones that count for that
//! client.rs        the caller's side
//! ```

mod basic_auth;
mod certificates;
mod client;
mod errors;
mod feed;
mod forward_auth;
mod last_requests;
mod proxies;
#[cfg(test)]
mod proxies_test;
mod redirect;
mod state;
mod table;
mod traffic;
mod trials;

pub use certificates::{Acme, AcmeAccount, AcmeError, Challenge, RenewalWindow};
pub(crate) use certificates::{Rank, certified_name, issuer_for, keep_certificates, serving, web_root};
pub use client::{follow, status};
pub(crate) use feed::{Recipient, feed};
pub(crate) use forward_auth::asked_route;
pub use forward_auth::forward_auth_problem;
pub(crate) use proxies::Proxies;
pub(crate) use state::findings;
pub use state::{RouteState, request_problems, route_for, route_state};
pub(crate) use trials::judge_trials;
