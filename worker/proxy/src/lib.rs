//! The front door of a node: a proxy for HTTP and HTTPS in a process of its own, and the daemon's side of it.
//!
//! ```text
//! table.rs     what the proxy serves; stats.rs: what it counts; limits.rs: what it refuses
//! daemon/      starts, finds, replaces and asks the processes; stores the table
//! control/     the messages between daemon and process
//! process/     privileges, threads, accepted connections, the access log
//! routing/     a table in the form that requests look things up in
//! exchange/    one request, whatever its protocol: route, guards, fields, task, bodies
//! http1/, http2/   the protocols, towards clients and towards tasks
//! ```
//!
//! The proxy uses hyper's parts, `httparse` and `h2`, but not hyper. So one future moves a request and its
//! response without channels, an idle connection has no buffers, and 1xx responses are passed on.

#![expect(clippy::disallowed_methods, clippy::disallowed_types, reason = "never simulated")]

mod control;
mod daemon;
mod error;
mod exchange;
#[doc(hidden)]
pub mod fuzzing;
mod http1;
mod http2;
pub mod limits;
mod process;
mod routing;
mod stats;
mod table;

pub use daemon::{Options, Proxy};
pub use error::Error;
pub use process::run;
pub use routing::{check_route, check_users, normal_prefix};
pub use stats::{Counts, LATENCY_BOUNDS_MICROS, RouteStats, Stats};
pub use table::{
    Action, Backend, Canary, Certificate, Forward, ForwardAuth, HeaderRules, Pool, Problem, RateLimit,
    RedirectPattern, Route, Secret, Table,
};
