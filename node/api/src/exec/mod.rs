//! Commands that clients run in containers on this node, or in tasks on other nodes.

mod carry;
pub(crate) mod instances;

pub(crate) use carry::{carry, drain, output};
pub(crate) use instances::{Exec, ExecInstances, Target};
