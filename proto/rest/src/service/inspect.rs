//! Answers about services.

use serde::{Deserialize, Serialize};

use crate::spec::{PortConfig, ServiceSpec};
use crate::{EndpointSpec, JobStatus, PreStartStatus, ReleaseStatus, UpdateStatus, Version, rfc3339};

/// The answer to `GET /services/{id}`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Service {
    #[serde(rename = "ID")]
    pub id: String,
    pub version: Version,
    /// When it was created.
    pub created_at: String,
    /// When it last changed.
    pub updated_at: String,
    /// The current spec.
    pub spec: ServiceSpec,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub previous_spec: Option<ServiceSpec>,
    /// The release that runs while the current one is not proven. Docker does not have this field.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub proven_spec: Option<Box<ServiceSpec>>,
    /// Whether it is removed as soon as its stack's release has succeeded. Docker does not have this field.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub pruned: bool,
    /// Its allocated ports and virtual addresses.
    pub endpoint: Endpoint,
    /// State of the latest update; none before the first one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub update_status: Option<UpdateStatus>,
    /// The current run, if the service is a job.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub job_status: Option<JobStatus>,
    /// Docker does not have this field.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pre_start_status: Option<PreStartStatus>,
    /// Docker does not have this field.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub release_status: Option<ReleaseStatus>,
    /// Numbers of its tasks. Only included on request.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub service_status: Option<ServiceStatus>,
}

/// The allocated ports and virtual addresses of a service.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Endpoint {
    /// The requested settings.
    pub spec: EndpointSpec,
    /// Its published ports, including dynamically chosen ones.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub ports: Vec<PortConfig>,
    /// Its virtual addresses.
    #[serde(rename = "VirtualIPs", skip_serializing_if = "Vec::is_empty")]
    pub virtual_ips: Vec<VirtualIp>,
}

/// A virtual address.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct VirtualIp {
    #[serde(rename = "NetworkID")]
    pub network_id: String,
    /// The address with the network's prefix length.
    pub addr: String,
}

/// Numbers of a service's tasks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ServiceStatus {
    pub running_tasks: u64,
    /// Wanted tasks.
    pub desired_tasks: u64,
    /// Completed tasks, for jobs.
    pub completed_tasks: u64,
}

/// The answer to a service's creation.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ServiceCreated {
    #[serde(rename = "ID")]
    pub id: String,
    /// Warnings for the user.
    pub warnings: Vec<String>,
}

/// The answer to a service's update, and to other changes that only have warnings to report.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ServiceUpdated {
    /// Warnings for the user.
    pub warnings: Vec<String>,
}

impl From<&skep_model::Service> for Service {
    /// Converts everything except the task numbers, the steps, the proven spec and the prefix lengths of virtual addresses, which the
    /// caller must fill in.
    fn from(service: &skep_model::Service) -> Self {
        let spec = ServiceSpec::from(&*service.spec);
        // The update of a stopped service goes on at its start. Docker's client would wait for it.
        let is_resting = service.spec.mode.replicas() == Some(0) && service.has_open_update();
        let update = service.update.as_deref().filter(|_| !is_resting).map(UpdateStatus::from);
        let virtual_ips = service.endpoint.vips.iter();
        Self {
            id: service.id.to_string(),
            version: Version { index: service.meta.version },
            created_at: rfc3339(service.meta.created_at),
            updated_at: rfc3339(service.meta.updated_at),
            endpoint: Endpoint {
                spec: spec.endpoint_spec.clone().unwrap_or_default(),
                ports: service.endpoint.ports.iter().map(PortConfig::from).collect(),
                virtual_ips: virtual_ips
                    .map(|(network, address)| VirtualIp {
                        network_id: network.to_string(),
                        addr: address.to_string(),
                    })
                    .collect(),
            },
            spec,
            previous_spec: service.previous_spec.as_deref().map(ServiceSpec::from),
            proven_spec: None,
            pruned: service.pruned.is_some(),
            update_status: update.or_else(|| UpdateStatus::of_schedule(service)),
            job_status: JobStatus::of(service),
            pre_start_status: None,
            release_status: None,
            service_status: None,
        }
    }
}
