//! The public interface to the network of one host, for the engine and the agent.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::net::SocketAddr;
use std::os::fd::{AsFd, OwnedFd};
use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::Mutex;
use skep_model::{EndpointTable, Finding, PathReport, TaskId, TunnelKey};
use tokio::sync::watch;

use crate::check;
use crate::dns::{
    ContainerDns, Directory, DnsClient, DnsServers, Fallback, NamedAttachment, RunningServer, held_name,
    serve,
};
use crate::firewall::{Exceptions, FirewallMode};
use crate::host::{ContainerLink, Host, HostThread, REMEMBERED, container_side, links};
use crate::kernel::namespace::in_namespace;
use crate::namespace_setup::NamespaceSetup;
use crate::probe::Prober;
use crate::watch::Watcher;
use crate::wireguard::Seal;
use crate::{
    Address, Applied, Attached, DescriptorStore, Deviation, NetworkError, Observed, Result, Sandbox,
    TunnelReport, UnreachableTasks, WireGuardOptions,
};

/// Options for opening a host's network.
#[derive(Clone, Debug)]
pub struct Options {
    /// A directory for our own small state; created if missing.
    pub directory: PathBuf,
    /// Upstream DNS servers for names that are not ours.
    pub dns_upstreams: DnsServers,
    /// MTU of the containers' links in bytes. 1450 leaves room for VXLAN on an Ethernet link.
    pub mtu: u32,
    /// Keeps the DNS sockets and the namespace of the kernel's WireGuard while no daemon runs.
    pub descriptors: Arc<dyn DescriptorStore>,
    /// What is let through the host's other firewalls.
    pub firewall: FirewallMode,
    pub wireguard: WireGuardOptions,
}

/// The network of the host in whose network namespace [`Network::open`] was called.
///
/// When this is dropped, everything in the kernel keeps working and is left for the next daemon.
/// [`Network::close`] removes it.
#[derive(Debug)]
pub struct Network {
    /// None once the network is closed.
    watcher: Mutex<Option<Watcher>>,
    firewall: FirewallMode,
    host: Arc<HostThread>,
    prober: Prober,
    directory: Arc<Directory>,
    upstreams: Arc<DnsServers>,
    descriptors: Arc<dyn DescriptorStore>,
    served: Arc<Mutex<BTreeMap<String, RunningServer>>>,
    fallback: Option<Fallback>,
    /// Whether containers on this host have IPv6. If not, the IPv6 subnets of networks are ignored.
    ipv6: bool,
    tunnel_key: watch::Receiver<TunnelKey>,
    unreachable: watch::Receiver<UnreachableTasks>,
}

impl Network {
    /// Opens the network of the calling thread's namespace: kernel settings and nft tables. What a previous
    /// daemon set up keeps working. Next, call [`Self::readopt`] for every running container, then
    /// [`Self::collect`], then [`Self::apply`].
    ///
    /// # Errors
    /// When the kernel refuses (no CAP_NET_ADMIN, no nftables) or the directory cannot be written.
    pub async fn open(options: Options) -> Result<Self> {
        let Options { directory, dns_upstreams, mtu, descriptors, firewall, wireguard } = options;
        let (exceptions, store) = (Exceptions::new(&directory), Arc::clone(&descriptors));
        let remembered = directory.join(REMEMBERED);
        let host = HostThread::start(move || {
            let failure =
                |source| NetworkError::File { action: "make", path: directory.display().to_string(), source };
            fs::create_dir_all(&directory).map_err(failure)?;
            let seal = Seal::open(&directory, store, wireguard)?;
            Host::open(directory, mtu, seal)
        })
        .await?;
        let host = Arc::new(host);
        // After a restart the names are known only once the first table arrives; until then queries wait.
        let fresh = host.call(|host| host.remembered()).await?.is_empty();
        let (tunnel_key, ipv6, unreachable) =
            host.call(|host| Ok((host.tunnel_key(), host.ipv6(), host.unreachable_tasks()))).await?;
        let (directory, served) =
            (Arc::new(Directory::new(fresh).avoiding(unreachable.clone())), Arc::default());
        let start = || {
            Fallback::start(remembered, Arc::clone(&descriptors), Arc::clone(&directory), Arc::clone(&served))
        };
        let fallback = wireguard.has_program.then(start).transpose();
        let failure = |error: std::io::Error| NetworkError::Program {
            program: "fallback DNS".into(),
            reason: error.to_string(),
        };
        Ok(Self {
            fallback: fallback.map_err(failure)?,
            watcher: Mutex::new(Some(Watcher::start(&host, exceptions, firewall).await?)),
            firewall,
            prober: Prober::start(&host),
            host,
            tunnel_key,
            unreachable,
            ipv6,
            directory,
            upstreams: Arc::new(dns_upstreams),
            descriptors,
            served,
        })
    }

    /// Whether containers on this host have IPv6. If not, the IPv6 subnets of networks are ignored.
    pub fn has_ipv6(&self) -> bool {
        self.ipv6
    }

    /// Connects a container: link, addresses, routes and DNS. First removes what an earlier run of the same
    /// container left.
    ///
    /// If the returned future is dropped before it completes, call [`Self::detach`] to clean up.
    ///
    /// # Errors
    /// When the namespace is gone, the kernel refuses, or one of its ports is taken. Nothing is left behind.
    pub async fn attach(&self, sandbox: Sandbox) -> Result<Attached> {
        self.connect(sandbox, false).await
    }

    /// Takes over a container that a previous daemon attached, without changing its side or its connections.
    /// If its link is gone it is attached again. A port that was taken meanwhile is only logged. If
    /// `sandbox` has no addresses, the container keeps its present ones.
    ///
    /// # Errors
    /// When the kernel refuses; the container keeps its connections.
    pub async fn readopt(&self, mut sandbox: Sandbox) -> Result<Attached> {
        if sandbox.addresses.is_empty() {
            let link = links::link_name(&sandbox.container);
            sandbox.addresses = self.host.call(move |host| host.left_addresses(&link)).await?;
            sandbox.egress |= !sandbox.addresses.is_empty();
        }
        self.connect(sandbox, true).await
    }

    /// Gives a running container other addresses, names or ports. Its link, and its connections on addresses that
    /// it keeps, stay.
    ///
    /// # Errors
    /// When the container is not attached, the kernel refuses, or a new port is taken. Call it with the former
    /// attachment to go back.
    pub async fn change(&self, mut sandbox: Sandbox) -> Result<Attached> {
        if !self.ipv6 {
            sandbox.addresses.iter_mut().for_each(|entry| entry.subnet6 = None);
        }
        let container = sandbox.container.clone();
        let former = self.host.call(move |host| Ok(host.addresses_of(&container))).await?;
        let (addresses, source) = (sandbox.addresses.clone(), sandbox.egress_source());
        let failure = |source| NetworkError::Listener { container: sandbox.container.clone(), source };
        let namespace = Arc::new(sandbox.namespace.try_clone().map_err(failure)?);
        in_namespace(namespace, move || container_side::change_container(&former, &addresses, source))
            .await??;
        let names =
            self.served().get(&sandbox.container).map(|resolver| resolver.server.container.places.clone());
        self.directory.remove_container(&names.unwrap_or_default());
        self.connect(sandbox, true).await
    }

    async fn connect(&self, mut sandbox: Sandbox, adopt: bool) -> Result<Attached> {
        let container = sandbox.container.clone();
        let id_letters = |letter: u8| letter.is_ascii_alphanumeric() || b"-_.".contains(&letter);
        if container.is_empty() || container.starts_with('.') || !container.bytes().all(id_letters) {
            return Err(NetworkError::Container(container));
        }
        if !self.ipv6 {
            sandbox.addresses.iter_mut().for_each(|entry| entry.subnet6 = None);
        }
        let link = links::link_name(&container);
        let mac = links::shown_mac(links::container_mac(&sandbox.addresses));
        let egress_source = sandbox.egress_source();
        let container_link = ContainerLink {
            index: 0,
            link: link.clone(),
            addresses: sandbox.addresses.clone(),
            egress_source,
            published: sandbox.published,
            name: sandbox.names.first().unwrap_or(&container).clone(),
            of_task: sandbox.task.is_some(),
            mtu: sandbox.mtu,
        };
        if !adopt {
            self.end_dns(&container);
        }
        let id = container.clone();
        let namespace = Arc::new(sandbox.namespace);
        let far = Arc::clone(&namespace);
        let (adopted, index) =
            self.host.call(move |host| host.connect(&id, container_link, far.as_fd(), adopt)).await?;
        let inside = NamespaceSetup {
            container: container.clone(),
            namespace,
            addresses: sandbox.addresses,
            egress_source,
            nameservers: sandbox.nameservers,
            links: sandbox.links,
            network_names: sandbox.network_names,
            adopted,
        };
        let names = names_of(&container, sandbox.task, sandbox.names);
        let name = link.clone();
        let served = async {
            self.serve(inside, names).await?;
            self.host.call(move |host| host.settle(&name)).await
        };
        match served.await {
            Ok(()) => Ok(Attached { link, mac }),
            // A running container keeps its link.
            Err(error) if adopted => Err(error),
            Err(error) => {
                self.descriptors.drop_held(&held_name(&container));
                let undo = move |host: &mut Host| {
                    host.unplug(&container)?;
                    host.remove_link(index)
                };
                self.host.call(undo).await?;
                Err(error)
            }
        }
    }

    /// Disconnects a container: removes its routes, addresses, ports and DNS. Its link is removed with its
    /// namespace. It is not an error if the container is not attached.
    ///
    /// # Errors
    /// When the kernel refuses.
    pub async fn detach(&self, container: &str) -> Result<()> {
        let id = container.to_owned();
        let unplugged = self.host.call(move |host| host.unplug(&id)).await;
        // Last, because the DNS sockets keep the namespace alive. Otherwise the audit could report its link as lost.
        self.end_dns(container);
        unplugged
    }

    /// Removes what is left of containers that are not in `live`.
    ///
    /// # Errors
    /// When the kernel refuses.
    pub async fn collect(&self, live: &BTreeSet<String>) -> Result<()> {
        let mut kept = live.clone();
        if self.fallback.is_some() && !live.is_empty() {
            kept.insert(Fallback::ID.to_owned());
        }
        let gone = self.host.call(move |host| host.collect(&kept)).await?;
        let served: Vec<_> = self.served().keys().filter(|id| !live.contains(*id)).cloned().collect();
        for container in gone.iter().chain(&served) {
            self.end_dns(container);
        }
        Ok(())
    }

    /// Applies a table, or the changes of a partial one, to the kernel and DNS in one transaction.
    /// Connections that are not affected continue. If a link to other nodes cannot be set up, it and the
    /// tasks behind it are left out and tried again; [`Self::tunnel_report`] gives the reason.
    ///
    /// # Errors
    /// When the kernel refuses another part; everything is then as before.
    pub async fn apply(&self, table: &EndpointTable) -> Result<Applied> {
        let mut table = table.clone();
        if !self.ipv6 {
            table.networks.iter_mut().for_each(|network| network.subnet6 = None);
        }
        let copy = table.clone();
        let (applied, undo, probe_targets) = self
            .host
            .call(move |host| host.apply(copy).map(|(applied, undo)| (applied, undo, host.probe_targets())))
            .await?;
        self.directory.follow(&table, &undo);
        self.prober.follow(probe_targets).await;
        Ok(applied)
    }

    /// Takes a task of this node out of the load balancer while its process has ended, or puts it back.
    ///
    /// # Errors
    /// When the kernel refuses.
    pub async fn set_ended(&self, task: TaskId, has_ended: bool) -> Result<()> {
        self.host.call(move |host| host.set_ended(task, has_ended)).await
    }

    /// The tasks that the load balancer leaves out; the receiver also gets every change.
    pub fn unreachable_tasks(&self) -> watch::Receiver<UnreachableTasks> {
        self.unreachable.clone()
    }

    /// Measures the paths to all other nodes now. Takes a few seconds if packets are lost.
    pub async fn measure_paths(&self) -> Vec<PathReport> {
        self.prober.measure_all().await
    }

    /// Looks for problems on this host that keep services from working. Takes at most a few seconds.
    pub async fn check(&self) -> Vec<Finding> {
        let (mut found, member) = tokio::join!(
            check::check_host(&self.upstreams, self.firewall),
            check::check_member(&self.host, self.firewall)
        );
        found.extend(member);
        found.extend(self.watcher().as_ref().and_then(Watcher::failure).map(check::judge_firewall_failure));
        found
    }

    /// The part of [`Self::check`] that runs no program and connects to no service.
    pub async fn check_routinely(&self) -> Vec<Finding> {
        let mut found = check::check_routinely(&self.upstreams).await;
        found.extend(self.host.call(|host| Ok(host.check_services())).await.unwrap_or_default());
        found.extend(self.watcher().as_ref().and_then(Watcher::failure).map(check::judge_firewall_failure));
        found
    }

    /// Looks for reasons why this host does not receive packets of other nodes.
    pub async fn check_unheard(&self) -> Vec<Finding> {
        check::check_unheard(self.tunnel_port().await).await
    }

    /// Looks for nodes that these paths reach, but encrypted networks do not.
    pub async fn check_sessions(&self, paths: &[PathReport]) -> Option<Finding> {
        check::check_sessions(&self.host, paths).await
    }

    /// The UDP port of the tunnel between nodes.
    pub async fn tunnel_port(&self) -> u16 {
        let port = self.host.call(|host| Ok(host.tunnel_port())).await.unwrap_or_default();
        if port == 0 { skep_model::limits::TUNNEL_PORT_DEFAULT } else { port }
    }

    /// The last background measurement of the paths to other nodes, with its version. Waits until the version
    /// differs from `seen` (0 for none). Never returns if the network is closed.
    pub async fn next_paths(&self, seen: u64) -> (u64, Vec<PathReport>) {
        self.prober.next(seen).await
    }

    /// Whether this host has routes to tasks on other nodes.
    pub async fn leads_to_other_nodes(&self) -> bool {
        self.host.call(|host| Ok(host.leads_to_other_nodes())).await.unwrap_or_default()
    }

    /// The version of the last applied table; none before the first.
    ///
    /// # Errors
    /// When the network is closed.
    pub async fn applied_version(&self) -> Result<Option<u64>> {
        self.host.call(|host| Ok(host.applied())).await
    }

    /// The public part of this node's key for encrypted networks; the receiver also gets every later key.
    /// Managers must pass it on to the other nodes.
    pub fn tunnel_key(&self) -> watch::Receiver<TunnelKey> {
        self.tunnel_key.clone()
    }

    /// Creates a new key for encrypted networks ahead of schedule. The old one stays valid until every other
    /// reachable node has received the new one and used it.
    ///
    /// # Errors
    /// When the key cannot be written to the directory; the present one remains.
    pub async fn rotate_tunnel_key(&self) -> Result<()> {
        self.host.call(Host::rotate_tunnel_key).await
    }

    /// The state of the connections to other nodes, with the reasons for failures.
    ///
    /// # Errors
    /// When the network is closed.
    pub async fn tunnel_report(&self) -> Result<TunnelReport> {
        self.host.call(|host| Ok(host.tunnel_report())).await
    }

    /// Compares the kernel's configuration with the wanted one; with `repair`, restores what another program
    /// changed.
    ///
    /// # Errors
    /// When the kernel refuses.
    pub async fn audit(&self, repair: bool) -> Result<Vec<Deviation>> {
        self.host.call(move |host| host.audit(repair)).await
    }

    /// Our configuration in the kernel.
    ///
    /// # Errors
    /// When the kernel refuses.
    pub async fn observed(&self) -> Result<Observed> {
        self.host.call(Host::observed).await
    }

    /// Removes everything of ours from the host: links, tables, settings, sockets. Afterwards this value
    /// should only be dropped.
    ///
    /// # Errors
    /// When the kernel refuses. Call it again to continue.
    pub async fn close(&self) -> Result<()> {
        self.stop_watching();
        self.fallback.iter().for_each(Fallback::close);
        let remembered = self.host.call(|host| host.collect(&BTreeSet::new())).await?;
        let served: Vec<_> = self.served().keys().cloned().collect();
        for container in remembered.iter().chain(&served) {
            self.end_dns(container);
        }
        self.prober.stop();
        self.host.call(Host::close).await
    }

    /// From now on, other programs' changes are found only by [`Self::audit`].
    #[cfg(test)]
    pub(crate) async fn suspend_repairs(&self) {
        self.stop_watching();
        let suspend = |host: &mut Host| {
            host.suspend_audits();
            Ok(())
        };
        self.host.call(suspend).await.unwrap();
    }

    fn stop_watching(&self) {
        let watcher = self.watcher().take();
        drop(watcher);
    }

    fn watcher(&self) -> parking_lot::MutexGuard<'_, Option<Watcher>> {
        self.watcher.lock()
    }

    fn served(&self) -> parking_lot::MutexGuard<'_, BTreeMap<String, RunningServer>> {
        self.served.lock()
    }

    fn end_dns(&self, container: &str) {
        let resolver = self.served().remove(container);
        if let Some(resolver) = resolver {
            self.directory.remove_container(&resolver.server.container.places);
        }
        self.descriptors.drop_held(&held_name(container));
    }

    /// Configures the container's own side and starts its DNS server.
    async fn serve(&self, inside: NamespaceSetup, names: Vec<String>) -> Result<()> {
        let place = |entry: &Address| NamedAttachment {
            network: entry.network,
            address: entry.address,
            address6: entry.address6(),
            names: names.iter().chain(&entry.names).cloned().collect(),
        };
        let places: Vec<NamedAttachment> = inside.addresses.iter().map(place).collect();
        let container = inside.container.clone();
        let failure = |source| NetworkError::Listener { container: container.clone(), source };
        let asker = DnsClient {
            networks: places.iter().map(|place| place.network).collect(),
            addresses: places.iter().map(|place| place.address).collect(),
            egress: inside.egress_source.is_some(),
            ipv6: inside.addresses.iter().any(|entry| entry.subnet6.is_some()),
            links: inside.links.iter().map(|(name, of)| (name.to_lowercase(), of.to_lowercase())).collect(),
            network_names: inside.network_names.iter().map(|(id, name)| (*id, name.to_lowercase())).collect(),
        };
        let upstreams = match inside.nameservers.as_slice() {
            [] => Arc::clone(&self.upstreams),
            own => {
                Arc::new(DnsServers::Fixed(own.iter().map(|server| SocketAddr::new(*server, 53)).collect()))
            }
        };
        let name = held_name(&container);
        let held = if inside.adopted { self.descriptors.take(&name) } else { None };
        let sockets = match held.filter(|sockets| sockets.len() == 2) {
            Some(sockets) => sockets,
            None => in_namespace(Arc::clone(&inside.namespace), move || inside.ready()).await??,
        };
        let copies: std::io::Result<Vec<_>> = sockets.iter().map(OwnedFd::try_clone).collect();
        self.descriptors.hold(&name, copies.map_err(failure)?);
        let directory = Arc::clone(&self.directory);
        let serving =
            serve(sockets, ContainerDns { asker, places, upstreams }, directory).map_err(failure)?;
        self.directory.add_container(&serving.server.container.places);
        self.served().insert(container, serving);
        Ok(())
    }
}

/// All names under which other containers on the host find a container: its names, its id and its short id.
fn names_of(container: &str, task: Option<TaskId>, mut names: Vec<String>) -> Vec<String> {
    names.push(container.to_owned());
    names.extend(container.get(..12).map(str::to_owned));
    names.extend(task.map(|task| task.to_string()));
    names
}
