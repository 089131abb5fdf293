//! Takes services and stacks from one version to the next, and back.
//!
//! ```text
//! release/             the releases of a service, their states, and what an operator has set
//! update/              rolling updates and rollbacks of one service
//! history/             revisions of stacks, pruning, and taking a whole stack back
//! obstacles.rs         what keeps a spec from running
//! ```

pub(crate) mod history;
pub(crate) mod obstacles;
pub(crate) mod release;
pub(crate) mod update;
mod web_ports;
