//! Simulates a whole cluster in one process, with simulated time and one seed. The managers have their real
//! store, Raft, log recovery and planners. The agents have the fake executor. A nemesis causes faults. See
//! README.md.

mod agents;
mod birth;
mod calls;
mod chance;
mod client;
mod clock;
mod contender;
mod deployer;
mod disk;
mod drain;
mod events;
mod faults;
mod freeze;
mod healing;
mod history;
mod invariants;
mod ledger;
mod managers;
mod membership;
mod mover;
mod nemesis;
mod network;
mod options;
mod outcome;
mod owner;
mod plant;
mod programs;
mod recovery;
mod releaser;
mod rival;
mod run;
mod sessions;
mod site;
mod storage;
mod tier;
mod transport;
mod upstream;
mod wire;
mod world;

pub use options::{Options, STEP};
pub use outcome::Outcome;
pub use plant::Plant;
pub use run::run;
pub use tier::Tier;
