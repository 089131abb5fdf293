//! The state of the router, from which each call takes what it uses.

use std::sync::Arc;

use crate::buildkit::Sessions;
use crate::context::uses::Provides;
use crate::events::history::EventHistory;
use crate::exec::ExecInstances;
use crate::host::builds::BuildHost;
use crate::host::containers::{ContainerHost, ExecHost, LifecycleHost};
use crate::host::daemon::DaemonHost;
use crate::host::files::FileHost;
use crate::host::images::ImageHost;
use crate::host::monitoring::MonitoringHost;
use crate::host::networks::NetworkHost;
use crate::host::parts::Host;
use crate::host::registries::RegistryHost;
use crate::host::swarm::MembershipHost;
use crate::host::volumes::VolumeHost;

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
