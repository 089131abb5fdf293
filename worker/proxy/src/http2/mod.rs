//! HTTP/2, with the crate `h2`.

mod client;
mod cork;
mod stream;
mod task;

pub(crate) use client::serve;
pub(crate) use task::{TaskConnection, ToTask};
