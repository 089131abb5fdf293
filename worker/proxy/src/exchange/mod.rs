//! One request and its response, whatever the protocols of client and task are.

mod affinity;
mod answer;
mod buffer;
mod claim;
mod compress;
pub(crate) mod fields;
mod flow;
mod forward;
mod forward_auth;
mod guards;
mod hold;
mod links;
mod message;
mod peer;
mod relay;
mod side;
mod task_tls;
mod visit;

pub(crate) use answer::LocalResponse;
pub(crate) use buffer::BodyStore;
pub(crate) use links::Links;
pub(crate) use message::{Length, Request, Response, Spelling};
pub(crate) use peer::Peer;
pub(crate) use side::{BodyChunk, Broken, Client, Side, Source, Transport};
pub(crate) use visit::{refuse, serve};
