//! `skep doctor`: all nodes check themselves and the paths between them, and the leader turns the
//! measurements into a list of problems.
//!
//! The leader sends a checkup to every node in its session. The node's agent asks the engine
//! (`worker/engine/src/doctor/checkup.rs`), which checks the host and probes the other nodes, and reports the
//! result. Between checkups, nodes probe their paths in the background and report changes. The leader keeps
//! these reports in memory only.
//!
//! | file          | what it is                                                          |
//! |---------------|---------------------------------------------------------------------|
//! | `checkups.rs` | sends checkups to nodes and collects the answers                    |
//! | `evidence.rs` | all data for a diagnosis, taken at one time                         |
//! | `nodes.rs`    | finds problems of single nodes, without I/O                         |
//! | `paths.rs`    | finds problems between nodes, without I/O                           |
//! | `reach.rs`    | decides which nodes others cannot reach, without I/O                |
//! | `addresses.rs`| finds networks that overlap addresses or routes of nodes            |
//! | `services.rs` | lists the problems of services, and mixed stacks                    |
//! | `absence.rs`  | links problems to the lost nodes that explain them                  |
//! | `receivers.rs`| finds receivers of alerts that fail                                 |
//! | `settings.rs` | finds plain traffic between public addresses, and unfinished upgrades |
//! | `judge.rs`     | combines all problems, also without managers, without I/O           |
//! | `client.rs`   | asks the leader, from any member                                    |

mod absence;
mod addresses;
mod checkups;
mod client;
mod clones;
mod evidence;
mod judge;
mod nodes;
mod paths;
mod reach;
mod receivers;
mod services;
mod settings;
mod volumes;

#[cfg(test)]
mod absence_test;
#[cfg(test)]
mod judge_test;

pub use addresses::{overlap_warning, overlaps, pool_warning};
pub(crate) use checkups::Checkups;
pub use client::ask;
pub(crate) use evidence::{Answer, Evidence};
pub use judge::without_managers;
pub(crate) use judge::{judge, recalled, surveyed};
