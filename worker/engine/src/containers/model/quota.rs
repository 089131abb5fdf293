//! The name and limits of the control group that the containers under one quota share.

use serde::{Deserialize, Serialize};
use skep_model::Quota;

/// Zero means unlimited.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct QuotaGroup {
    pub(crate) name: String,
    pub(crate) nano_cpus: u64,
    pub(crate) memory_bytes: u64,
    pub(crate) pids: u64,
}

impl From<&Quota> for QuotaGroup {
    fn from(quota: &Quota) -> Self {
        let Quota { ref stacks, nano_cpus, memory_bytes, pids } = *quota;
        let name = format!("quota-{}-{nano_cpus}-{memory_bytes}-{pids}", stacks.replace('*', "."));
        Self { name, nano_cpus, memory_bytes, pids }
    }
}
