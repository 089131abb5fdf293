//! Calls to the API of another node, through the leader's relay: the node's reports, and the ports and files of its tasks.

pub mod paths;
pub mod reach;
pub mod reports;
