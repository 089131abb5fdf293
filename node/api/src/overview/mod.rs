//! `GET /overview`: the swarm in short, as a stream of changes. The dashboard and `skep top` show it.
//!
//! `rows.rs` describes single objects, `sent.rs` finds what a client does not know yet, `live_usage.rs` asks the nodes what
//! they use, and `stream.rs` sends it all.

mod live_usage;
mod rows;
mod sent;
mod stream;

pub(crate) use rows::counts;
pub(crate) use stream::follow;
