//! The state of the router, from which each call takes what it uses.

use std::sync::Arc;

use skep_api_base::context::uses::Provides;
use skep_api_base::host::builds::BuildHost;
use skep_api_base::host::containers::{ContainerHost, ExecHost, LifecycleHost};
use skep_api_base::host::daemon::DaemonHost;
use skep_api_base::host::files::FileHost;
use skep_api_base::host::images::ImageHost;
use skep_api_base::host::monitoring::MonitoringHost;
use skep_api_base::host::networks::NetworkHost;
use skep_api_base::host::parts::Host;
use skep_api_base::host::registries::RegistryHost;
use skep_api_base::host::swarm::MembershipHost;
use skep_api_base::host::volumes::VolumeHost;
use skep_api_monitoring::events::history::EventHistory;

use crate::buildkit::Sessions;
use crate::exec::ExecInstances;

/// The node's traits, and what the API itself remembers between calls.
#[derive(Debug)]
pub(crate) struct Parts {
    pub(crate) host: Host,
    pub(crate) events: Arc<EventHistory>,
    execs: Arc<ExecInstances>,
    sessions: Arc<Sessions>,
}

impl Parts {
    pub(crate) fn new(host: Host) -> Arc<Self> {
        Arc::new(Self {
            events: Arc::new(EventHistory::new(host.daemon.events_directory())),
            host,
            execs: Arc::default(),
            sessions: Arc::default(),
        })
    }
}

macro_rules! provides {
    ($($part:ty = $($field:ident).+;)+) => {
        $(impl Provides<$part> for Parts {
            fn part(&self) -> Arc<$part> {
                Arc::clone(&self.$($field).+)
            }
        })+
    };
}

provides! {
    dyn MembershipHost = host.membership;
    dyn DaemonHost = host.daemon;
    dyn ContainerHost = host.containers;
    dyn LifecycleHost = host.lifecycle;
    dyn ExecHost = host.exec;
    dyn FileHost = host.files;
    dyn VolumeHost = host.volumes;
    dyn NetworkHost = host.networks;
    dyn ImageHost = host.images;
    dyn RegistryHost = host.registries;
    dyn BuildHost = host.builds;
    dyn MonitoringHost = host.monitoring;
    EventHistory = events;
    ExecInstances = execs;
    Sessions = sessions;
}
