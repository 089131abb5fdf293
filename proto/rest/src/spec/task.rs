//! The task part of a service's spec.

use serde::{Deserialize, Serialize};
use skep_model as model;
use skep_model::{NetworkMode, NetworkTarget};

use super::{ContainerSpec, Placement, ResourceRequirements, RestartPolicy, TaskLogDriver, filled};
use crate::Unsupported;

/// The name by which Docker's clients request the node's own network.
const HOST: &str = "host";
/// The name by which they request no network.
const NONE: &str = "none";
/// The prefix of a service's name by which they request its network namespace. No network has a colon in its name.
const SERVICE: &str = "service:";

/// The spec of a service's tasks.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct TaskSpec {
    /// The container to run.
    pub container_spec: ContainerSpec,
    /// Resource limits and reservations.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub resources: Option<ResourceRequirements>,
    /// When it is restarted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restart_policy: Option<RestartPolicy>,
    /// The swarm networks. Instead of these, there can be a single entry `host` for the node's own network,
    /// `none`, or `service:NAME` for the network namespace of another service.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub networks: Option<Vec<NetworkAttachmentConfig>>,
    /// On which nodes the tasks may run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub placement: Option<Placement>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub log_driver: Option<TaskLogDriver>,
    /// Incremented to replace all tasks.
    pub force_update: u64,
    /// `container`, or empty.
    pub runtime: String,
}

/// A network to which the tasks are connected.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct NetworkAttachmentConfig {
    /// Its name or id.
    pub target: String,
    /// Additional names of the service on this network.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub aliases: Option<Vec<String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub driver_opts: Option<model::Labels>,
}

impl From<&model::TaskSpec> for TaskSpec {
    fn from(spec: &model::TaskSpec) -> Self {
        let networks = spec.networks.iter().map(|joined| NetworkAttachmentConfig {
            target: match &joined.target {
                NetworkTarget::Id(id) => id.to_string(),
                NetworkTarget::Name(name) => name.clone(),
            },
            aliases: filled(joined.aliases.clone()),
            driver_opts: Some(joined.options.clone()).filter(|all| !all.is_empty()),
        });
        let apart = match spec.network_mode {
            NetworkMode::Swarm => None,
            NetworkMode::Host => Some(HOST.to_owned()),
            NetworkMode::None if spec.network_of.is_empty() => Some(NONE.to_owned()),
            NetworkMode::None => Some(format!("{SERVICE}{}", spec.network_of)),
        };
        let apart = apart.map(|target| NetworkAttachmentConfig { target, ..Default::default() });
        Self {
            container_spec: ContainerSpec::from(&spec.container),
            resources: Some(ResourceRequirements::from(&spec.resources)),
            restart_policy: Some(RestartPolicy::from(&spec.restart)),
            networks: filled(apart.into_iter().chain(networks).collect()),
            placement: Some(Placement::from(&spec.placement)),
            log_driver: spec.log_driver.as_ref().map(TaskLogDriver::from),
            force_update: spec.force_update,
            runtime: "container".into(),
        }
    }
}

impl TryFrom<TaskSpec> for model::TaskSpec {
    type Error = Unsupported;

    fn try_from(spec: TaskSpec) -> Result<Self, Unsupported> {
        if !matches!(spec.runtime.as_str(), "" | "container") {
            return Err(Unsupported::value(
                "TaskTemplate.Runtime",
                format!("'{}' is not 'container'", spec.runtime),
            ));
        }
        let mut asked = spec.networks.unwrap_or_default();
        let shared = asked
            .iter()
            .position(|config| config.target.len() > SERVICE.len() && config.target.starts_with(SERVICE));
        let network_of =
            shared.map(|index| asked.remove(index).target.split_off(SERVICE.len())).unwrap_or_default();
        let network_mode = match network_mode(&asked) {
            NetworkMode::Swarm if shared.is_some() => NetworkMode::None,
            mode => mode,
        };
        if network_mode != NetworkMode::Swarm {
            asked.retain(|config| config.target != HOST && config.target != NONE);
        }
        let networks = asked.into_iter().map(|config| model::ServiceNetwork {
            target: config.target.parse().map_or(NetworkTarget::Name(config.target), NetworkTarget::Id),
            aliases: config.aliases.unwrap_or_default(),
            options: config.driver_opts.unwrap_or_default(),
        });
        Ok(Self {
            container: spec.container_spec.try_into()?,
            resources: spec.resources.map(TryInto::try_into).transpose()?.unwrap_or_default(),
            restart: spec.restart_policy.map(TryInto::try_into).transpose()?.unwrap_or_default(),
            networks: networks.collect(),
            network_mode,
            network_of,
            placement: spec.placement.map(TryInto::try_into).transpose()?.unwrap_or_default(),
            log_driver: spec.log_driver.map(Into::into),
            force_update: spec.force_update,
        })
    }
}

fn network_mode(asked: &[NetworkAttachmentConfig]) -> NetworkMode {
    let has = |name: &str| asked.iter().any(|config| config.target == name);
    match (has(HOST), has(NONE)) {
        (true, _) => NetworkMode::Host,
        (false, true) => NetworkMode::None,
        (false, false) => NetworkMode::Swarm,
    }
}
