//! Resource limits and reservations.

use serde::{Deserialize, Serialize};
use skep_model as model;

use super::{filled, is_zero};
use crate::Unsupported;

/// Limits and reservations.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ResourceRequirements {
    /// The most that a task may use.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limits: Option<LimitResources>,
    /// What its node reserves for it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reservations: Option<ReservationResources>,
    /// Bytes of swap in addition to the memory limit. -1 for unlimited; if missing, as much as memory.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub swap_bytes: Option<i64>,
}

/// Upper limits; zero means unlimited.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct LimitResources {
    /// Billionths of a CPU.
    #[serde(rename = "NanoCPUs", skip_serializing_if = "is_zero")]
    pub nano_cpus: u64,
    #[serde(skip_serializing_if = "is_zero")]
    pub memory_bytes: u64,
    /// Maximum number of processes and threads.
    #[serde(skip_serializing_if = "is_zero")]
    pub pids: u64,
}

/// Reserved resources; zero means nothing.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ReservationResources {
    /// Billionths of a CPU.
    #[serde(rename = "NanoCPUs", skip_serializing_if = "is_zero")]
    pub nano_cpus: u64,
    #[serde(skip_serializing_if = "is_zero")]
    pub memory_bytes: u64,
    /// Generic resources, such as GPUs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub generic_resources: Option<Vec<GenericResource>>,
}

/// Generic resources of one kind. Exactly one of the two fields is set.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct GenericResource {
    /// A single item with a name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub named_resource_spec: Option<NamedResource>,
    /// A number of interchangeable items.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub discrete_resource_spec: Option<DiscreteResource>,
}

/// A single named item of a kind.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct NamedResource {
    pub kind: String,
    /// Its name.
    pub value: String,
}

/// A number of items of a kind.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct DiscreteResource {
    pub kind: String,
    /// The number of items.
    pub value: u64,
}

impl From<&model::GenericCount> for GenericResource {
    fn from(wanted: &model::GenericCount) -> Self {
        let discrete = DiscreteResource { kind: wanted.kind.clone(), value: wanted.count };
        Self { discrete_resource_spec: Some(discrete), named_resource_spec: None }
    }
}

impl From<&model::GenericResource> for GenericResource {
    fn from(resource: &model::GenericResource) -> Self {
        let kind = resource.kind.clone();
        match &resource.value {
            model::GenericValue::Discrete(value) => Self {
                discrete_resource_spec: Some(DiscreteResource { kind, value: *value }),
                named_resource_spec: None,
            },
            model::GenericValue::Named(value) => Self {
                named_resource_spec: Some(NamedResource { kind, value: value.clone() }),
                discrete_resource_spec: None,
            },
        }
    }
}

impl TryFrom<GenericResource> for model::GenericCount {
    type Error = Unsupported;

    fn try_from(resource: GenericResource) -> Result<Self, Unsupported> {
        match (resource.discrete_resource_spec, resource.named_resource_spec) {
            (Some(discrete), None) => Ok(Self { kind: discrete.kind, count: discrete.value }),
            _ => {
                let reason = "a service can request only a number of a kind (DiscreteResourceSpec), not an item by name";
                Err(Unsupported::value("Resources.Reservations.GenericResources", reason))
            }
        }
    }
}

impl From<&model::Resources> for ResourceRequirements {
    fn from(resources: &model::Resources) -> Self {
        let (limits, reserved) = (resources.limits, &resources.reservations);
        let swap_bytes = limits.swap_bytes;
        let limits = LimitResources {
            nano_cpus: limits.nano_cpus,
            memory_bytes: limits.memory_bytes,
            pids: limits.pids,
        };
        let reservations = ReservationResources {
            nano_cpus: reserved.nano_cpus,
            memory_bytes: reserved.memory_bytes,
            generic_resources: filled(reserved.generic.iter().map(GenericResource::from).collect()),
        };
        Self { limits: Some(limits), reservations: Some(reservations), swap_bytes }
    }
}

impl TryFrom<ResourceRequirements> for model::Resources {
    type Error = Unsupported;

    fn try_from(resources: ResourceRequirements) -> Result<Self, Unsupported> {
        let limits = resources.limits.unwrap_or_default();
        let reserved = resources.reservations.unwrap_or_default();
        let generic = reserved.generic_resources.unwrap_or_default().into_iter().map(TryInto::try_into);
        Ok(Self {
            limits: model::Limits {
                nano_cpus: limits.nano_cpus,
                memory_bytes: limits.memory_bytes,
                pids: limits.pids,
                swap_bytes: resources.swap_bytes,
            },
            reservations: model::Reservations {
                nano_cpus: reserved.nano_cpus,
                memory_bytes: reserved.memory_bytes,
                generic: generic.collect::<Result<_, _>>()?,
            },
        })
    }
}
