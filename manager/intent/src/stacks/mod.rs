//! The intents for stacks. Each is one transaction: it is done completely or not at all.

mod contents;
mod deploy;
mod deployment;
mod order;
mod remove;
mod rollback;
mod spelling;

pub use contents::ContentsDeployed;
pub use deploy::{DeployStack, StackDeployed, StackRequest};
pub use order::Ticket;
pub use remove::{RemoveStack, StackRemoved};
pub use rollback::{RevisionRequest, RollBackStack, StackRolledBack, find_revision};
