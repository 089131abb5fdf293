//! Measures the paths between this node and the others: whether packets arrive, up to which size, and
//! unaltered.
//!
//! | file               | content |
//! |--------------------|---|
//! | `packet.rs`        | questions and answers as bytes (no I/O) |
//! | `sizes.rs`         | which sizes to try next (no I/O) |
//! | `probe_targets.rs` | the nodes to probe, and the link to use |
//! | `socket.rs`        | the sockets and their options |
//! | `probe_sockets.rs` | answers other nodes' questions, and sends questions to them |
//! | `measure.rs`       | from bursts of questions to a report on one path |
//! | `background.rs`    | probes every path regularly, and sets the MTU of routes |
//! | `liveness.rs`      | asks each node every second whether it is there |
//!
//! A node sends questions from its address inside the tunnel. The answers are small packets, so a report
//! covers only one direction. Questions must not be fragmented (DF); answers contain a digest of the received
//! content. Outside the tunnel, an ICMP echo distinguishes a host that is down from a blocked port.

mod background;
mod liveness;
mod measure;
mod packet;
mod probe_sockets;
mod probe_targets;
mod sizes;
mod socket;

pub(crate) use background::Prober;
pub(crate) use probe_targets::ProbeTargets;
pub(crate) use socket::{open_echo_socket, open_probe_socket};
