//! The node behind the API, as the set of its traits.

use std::sync::Arc;

use super::builds::BuildHost;
use super::containers::{ContainerHost, ExecHost, LifecycleHost};
use super::daemon::DaemonHost;
use super::files::FileHost;
use super::images::ImageHost;
use super::monitoring::MonitoringHost;
use super::networks::NetworkHost;
use super::registries::RegistryHost;
use super::swarm::{MembershipHost, SwarmHost};
use super::volumes::VolumeHost;

/// Everything that the API needs of its node. A call gets only the parts that it names.
#[derive(Clone, Debug)]
pub struct Host {
    pub swarm: Arc<dyn SwarmHost>,
    pub membership: Arc<dyn MembershipHost>,
    pub daemon: Arc<dyn DaemonHost>,
    pub containers: Arc<dyn ContainerHost>,
    pub lifecycle: Arc<dyn LifecycleHost>,
    pub exec: Arc<dyn ExecHost>,
    pub files: Arc<dyn FileHost>,
    pub volumes: Arc<dyn VolumeHost>,
    pub networks: Arc<dyn NetworkHost>,
    pub images: Arc<dyn ImageHost>,
    pub registries: Arc<dyn RegistryHost>,
    pub builds: Arc<dyn BuildHost>,
    pub monitoring: Arc<dyn MonitoringHost>,
}
