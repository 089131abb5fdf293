//! HTTP/1.0 and 1.1 (RFC 9112). `httparse` reads the heads. Bodies are always framed anew, so that a task
//! cannot see another end of a request than the proxy saw.

mod client;
mod decoder;
mod head;
mod task;
mod wire;

pub(crate) use client::{read_all, serve};
pub(crate) use task::ToTask;
