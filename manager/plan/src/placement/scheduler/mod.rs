//! The scheduler: gives each waiting task a node and addresses, or reports why it cannot.

mod binding;
mod branch;
#[cfg(test)]
mod constraint_test;
mod dependencies;
#[cfg(test)]
mod dependencies_test;
mod explain;
mod filter;
#[cfg(test)]
pub(crate) mod fixture;
mod generic;
mod group;
mod migrations;
mod node_set;
mod partners;
mod planner;
mod refusal;
mod refusals;
mod requirements;
mod round;
#[cfg(test)]
mod scheduler_test;
mod shared_network;
#[cfg(test)]
mod spread_test;
mod suitable_nodes;
mod unreported;
mod volumes;
#[cfg(test)]
mod volumes_test;

pub(crate) use dependencies::{
    awaits_other_release, has_run, needed_through_migrations, unmet_dependency, written_at,
};
pub use explain::{NodeUsage, Verdict, explain};
pub(crate) use generic::FreeGenericResources;
pub(crate) use group::Group;
pub(crate) use node_set::NodeSet;
pub use planner::Scheduler;
pub use refusal::{Filter, MissingResource, Refusal};
pub use refusals::Refusals;
pub(crate) use requirements::fixed_ports;
pub(crate) use suitable_nodes::SuitableNodes;
