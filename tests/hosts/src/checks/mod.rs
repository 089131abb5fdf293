//! What is checked on the hosts.

mod check;
mod containers;
mod examples;
mod laptop;
mod programs;
mod restarts;
mod routes;
mod small_hosts;
mod traces;
mod web;

pub use check::Check;
pub(crate) use check::EVERYWHERE;
pub(crate) use traces::Traces;
