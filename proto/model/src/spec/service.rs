//! Service and task specs.

use crate::image::familiar_image;
use crate::{
    Canary, ContainerSpec, ContentKey, Dependency, EndpointSpec, Labels, LogDriver, NetworkMode, Placement,
    PreStartStep, Resources, RestartCondition, RestartPolicy, Route, STACK_LABEL, Schedule, SecretReference,
    ServiceMode, ServiceNetwork, UpdateConfig, VolumePolicy,
};

/// The settings of a service.
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct ServiceSpec {
    /// Its name, unique in the swarm.
    pub name: String,
    pub labels: Labels,
    pub task: TaskSpec,
    /// The number of tasks.
    pub mode: ServiceMode,
    /// How clients reach it.
    pub endpoint: EndpointSpec,
    /// How its tasks are updated to a new spec; the defaults if none.
    pub update: Option<UpdateConfig>,
    /// How its tasks are returned to the previous spec; the defaults if none.
    pub rollback: Option<UpdateConfig>,
    /// The services that must be ready before its tasks start.
    pub depends_on: Vec<Dependency>,
    /// What runs once for each new version, before its tasks.
    pub pre_start: Vec<PreStartStep>,
    /// When a job runs. With none, it runs when it is deployed.
    pub schedule: Option<Box<Schedule>>,
    /// The URLs under which the nodes' proxies offer it.
    pub routes: Vec<Route>,
    pub canary: Option<Canary>,
    /// The backups, copies and failover of its volumes.
    pub volume_policies: Vec<VolumePolicy>,
}

impl ServiceSpec {
    /// The name of the stack that it belongs to.
    pub fn stack(&self) -> Option<&str> {
        self.labels.get(STACK_LABEL).map(String::as_str)
    }

    /// Whether proxies send requests to its tasks.
    pub fn is_proxied(&self) -> bool {
        self.routes.iter().any(Route::forwards)
    }

    /// Whether a task's node must find out on which port it serves HTTP.
    pub fn needs_http_port(&self) -> bool {
        self.routes.iter().any(|route| route.forwards() && route.port == 0)
    }

    /// The ports of its tasks that routes name.
    pub fn routed_ports(&self) -> impl Iterator<Item = u16> {
        self.routes.iter().filter(|route| route.forwards() && route.port != 0).map(|route| route.port)
    }

    /// The ports of its tasks that published ports lead to.
    pub fn target_ports(&self, protocol: crate::Protocol) -> impl Iterator<Item = u16> {
        self.endpoint.ports.iter().filter(move |port| port.protocol == protocol).map(|port| port.target)
    }

    /// Whether clients reach its tasks over the ingress network.
    pub fn uses_ingress(&self) -> bool {
        !self.endpoint.ports.is_empty() || self.is_proxied()
    }

    /// Whether only other services call it, and a new task gets those calls while the old one still runs. Its spec names no
    /// ports, so its tasks report all that they open.
    pub fn hands_over_unnamed_ports(&self) -> bool {
        !self.uses_ingress()
            && self.task.network_mode == NetworkMode::Swarm
            && self.has_default_order()
            && self.update.is_some_and(|update| update.order == crate::UpdateOrder::StartFirst)
    }

    /// How long a task has to become ready.
    pub fn time_to_be_ready(&self) -> std::time::Duration {
        let health = self.task.container.health.as_ref();
        crate::limits::READY_TIME.saturating_add(health.map(|health| health.start_period).unwrap_or_default())
    }

    /// The secrets of its containers and routes.
    pub fn secrets(&self) -> impl Iterator<Item = &SecretReference> {
        self.task.container.secrets.iter().chain(self.routes.iter().flat_map(Route::secrets))
    }

    pub fn secrets_mut(&mut self) -> impl Iterator<Item = &mut SecretReference> {
        self.task.container.secrets.iter_mut().chain(self.routes.iter_mut().flat_map(Route::secrets_mut))
    }

    /// The secret and config versions that it needs.
    pub fn contents(&self) -> impl Iterator<Item = ContentKey> {
        let container = &self.task.container;
        let secrets =
            self.secrets().filter_map(|secret| Some(ContentKey::Secret(secret.id?, secret.version)));
        let configs = container
            .configs
            .iter()
            .filter_map(|config| Some(ContentKey::Config(config.id?, config.version)));
        secrets.chain(configs)
    }

    /// Gives it the other spec's value of a label, or removes the label if that has none.
    pub fn copy_label(&mut self, key: &str, other: &Self) {
        self.labels.remove(key);
        if let Some(value) = other.labels.get(key) {
            self.labels.insert(key.into(), value.clone());
        }
    }

    /// The spec with the image's name as Docker's command line writes it: with a tag, and without the default
    /// registry.
    #[must_use]
    pub fn with_familiar_image(mut self) -> Self {
        self.task.container.image = familiar_image(&self.task.container.image);
        self
    }

    /// Whether both specs name the same image, perhaps written in different ways.
    pub fn has_same_image(&self, other: &Self) -> bool {
        familiar_image(&self.task.container.image) == familiar_image(&other.task.container.image)
    }

    /// Whether both images are versions of one program, or one image under two names.
    pub fn has_same_repository(&self, other: &Self) -> bool {
        let [one, other] = [self, other].map(|spec| crate::ImageName::split(&spec.task.container.image));
        (one.full_registry(), one.full_path()) == (other.full_registry(), other.full_path())
            || (one.digest.is_some() && one.digest == other.digest)
    }

    /// The spec in the normalized form in which it is stored. The image's name stays as it was written, because
    /// programs compare it with theirs.
    #[must_use]
    pub fn normalized(mut self) -> Self {
        // A job's tasks are meant to end. As in Swarm, the default `any` therefore means "on failure" for
        // jobs.
        if self.mode.is_job() && self.task.restart.condition == RestartCondition::Any {
            self.task.restart.condition = RestartCondition::OnFailure;
        }
        // These tasks listen directly on the node's ports, or have no network at all.
        if self.task.network_mode != NetworkMode::Swarm && self.task.network_of.is_empty() {
            self.endpoint.ports.clear();
        }
        self
    }
}

/// The spec of a service's tasks.
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct TaskSpec {
    /// The container to run.
    pub container: ContainerSpec,
    /// Resource limits and reservations.
    pub resources: Resources,
    /// When it is restarted.
    pub restart: RestartPolicy,
    /// The swarm networks that it is connected to.
    pub networks: Vec<ServiceNetwork>,
    /// The kind of network that it uses.
    pub network_mode: NetworkMode,
    /// The name of the service whose network namespace it shares; empty for none. `network_mode` is then `None`, so a
    /// node that does not know this field gives the task no network instead of one of its own.
    pub network_of: String,
    /// On which nodes it may run.
    pub placement: Placement,
    /// The log driver; the node's default if none.
    pub log_driver: Option<LogDriver>,
    /// Incremented to replace all tasks even though nothing else changed.
    pub force_update: u64,
}
