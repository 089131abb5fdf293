//! Brings a swarm back: from the log of a surviving manager, or from a backup of its state.

pub(crate) mod lost_quorum;
pub(crate) mod state_backup;
