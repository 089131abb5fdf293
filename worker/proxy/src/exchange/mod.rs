//! One request and its response, whatever the protocols of client and task are.

mod affinity;
mod answer;
mod claim;
pub(crate) mod fields;
mod flow;
mod forward;
mod guards;
mod hold;
mod links;
mod message;
mod peer;
mod relay;
mod side;
mod visit;

pub(crate) use answer::LocalResponse;
pub(crate) use links::Links;
pub(crate) use message::{Length, Request, Response};
pub(crate) use peer::Peer;
pub(crate) use side::{BodyChunk, Broken, Client, Side, Transport};
pub(crate) use visit::{refuse, serve};
