//! The calls below `/overview`: the swarm as the dashboard and `skep top` show it.
//!
//! | file               | content |
//! |--------------------|---|
//! | `stream.rs`        | `GET /overview`, a stream of changes |
//! | `rows.rs`          | nodes, services and tasks in short |
//! | `sent.rs`          | what a client does not know yet |
//! | `live_usage.rs`    | asks the nodes what they use |
//! | `live_routes.rs`   | asks the leader for the requests of routes |
//! | `live_findings.rs` | asks the leader what is wrong |
//! | `resources.rs`     | secrets, configs, networks and volumes, with their users |
//! | `releases.rs`      | the settings and releases of services |
//! | `event_stream.rs`  | `GET /overview/events`, which merges the next three |
//! | `store_events.rs`  | events of tasks and rollouts, derived from the store |
//! | `past_events.rs`   | the same on disk, for when the store has forgotten them |
//! | `daemon_events.rs` | words and severities for the lines of each node's `GET /events` |

mod daemon_events;
mod event_stream;
mod live_findings;
mod live_routes;
mod live_usage;
mod past_events;
mod releases;
mod resources;
mod rows;
mod sent;
mod store_events;
mod stream;

pub use event_stream::events;
pub use past_events::record_change;
pub use releases::{details, releases, spec_change};
pub use resources::resources;
pub use stream::follow;
