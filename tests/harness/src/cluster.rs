//! Several hosts in one swarm.

use std::path::{Path, PathBuf};
use std::time::Duration;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use crate::api::Api;
use crate::host::Host;
use crate::loss::{self, Loss};
use crate::switch::Switch;
use crate::wait::{eventually, until};

/// Timeout for one API call.
const API_PATIENCE: Duration = Duration::from_secs(10);

/// Hosts in one swarm, connected by a switch. The managers come first, and the first of them started the
/// swarm.
#[derive(Debug)]
pub struct Cluster {
    // Dropped before the switch, because their links end in it.
    hosts: Vec<Host>,
    switch: Switch,
}

impl Cluster {
    /// Starts a swarm with this many managers and workers, and waits until all are ready.
    ///
    /// # Panics
    /// If a host does not join or does not become ready.
    pub fn new(managers: u8, workers: u8) -> Self {
        Self::with(managers, workers, |_| ())
    }

    /// Like `new`, but each data directory has its own in-memory file system of `mebibytes` MiB, so that the
    /// test does not depend on free disk space.
    ///
    /// # Panics
    /// If a host does not join or does not become ready.
    pub fn with_own_disks(managers: u8, workers: u8, mebibytes: u32) -> Self {
        Self::with(managers, workers, |host| host.limit_disk(mebibytes))
    }

    /// Like `new`, but all hosts use the first host as a mirror of Docker Hub. The test must start a
    /// [`crate::Registry`] there.
    ///
    /// # Panics
    /// If a host does not join or does not become ready.
    pub fn with_mirror(managers: u8, workers: u8) -> Self {
        let mirror = std::sync::OnceLock::new();
        Self::with(managers, workers, |host| {
            let url = mirror.get_or_init(|| format!("http://{}:5000", host.namespaces().address()));
            host.flag(&format!("--registry-mirror={url}"));
        })
    }

    /// Like `new`, but all hosts run another `skep` binary.
    ///
    /// # Panics
    /// If a host does not join or does not become ready.
    pub fn of(binary: &Path, managers: u8, workers: u8) -> Self {
        Self::with(managers, workers, |host| host.install(binary))
    }

    /// The same, with hosts that are prepared before their daemons start.
    pub fn with(managers: u8, workers: u8, prepare: impl Fn(&mut Host)) -> Self {
        let mut own = Self { hosts: Vec::new(), switch: Switch::new() };
        for _ in 0..managers + workers {
            own.add_prepared_host(&prepare);
        }
        own.enter(0, &["swarm", "init"]);
        for number in 1..managers + workers {
            own.join(number, if number < managers { "manager" } else { "worker" });
        }
        own.until_ready();
        own
    }

    /// Adds a host with a running daemon that is not in the swarm. Returns its number.
    ///
    /// # Panics
    /// If the daemon does not start.
    pub fn add_host(&mut self) -> u8 {
        self.add_prepared_host(|_| ())
    }

    fn add_prepared_host(&mut self, prepare: impl Fn(&mut Host)) -> u8 {
        let number = u8::try_from(self.hosts.len()).expect("fewer than 256 hosts");
        let mut host = Host::on(&self.switch, number);
        prepare(&mut host);
        host.start();
        self.hosts.push(host);
        number
    }

    /// Lets a host join the swarm with this role.
    ///
    /// # Panics
    /// If it cannot join.
    pub fn join(&self, number: u8, role: &str) {
        let from = if number == 0 { 1 } else { 0 };
        let token = self.host(from).skep(&["swarm", "join-token", "-q", role]).ok();
        let manager = format!("{}:2377", self.host(from).namespaces().address());
        self.enter(number, &["swarm", "join", "--token", token.trim(), &manager]);
    }

    /// Runs `swarm init` or `swarm join`. A host behind NAT must name its public address.
    fn enter(&self, number: u8, command: &[&str]) {
        let namespaces = self.host(number).namespaces();
        let flag = namespaces.is_translated().then(|| format!("--advertise-addr={}", namespaces.address()));
        self.host(number).skep(&[command, flag.as_deref().as_slice()].concat()).ok();
    }

    /// The host with this number.
    pub fn host(&self, number: u8) -> &Host {
        &self.hosts[usize::from(number)]
    }

    /// A host, to start or stop its daemon.
    pub fn host_mut(&mut self, number: u8) -> &mut Host {
        &mut self.hosts[usize::from(number)]
    }

    /// Calls a function for all hosts in parallel.
    ///
    /// # Panics
    /// If the function panics for one of them.
    pub fn each_at_once(&mut self, work: impl Fn(&mut Host) + Sync) {
        std::thread::scope(|scope| {
            for host in &mut self.hosts {
                scope.spawn(|| work(host));
            }
        });
    }

    /// The number of hosts.
    pub fn len(&self) -> u8 {
        u8::try_from(self.hosts.len()).expect("fewer than 256 hosts")
    }

    /// Whether there are no hosts.
    pub fn is_empty(&self) -> bool {
        self.hosts.is_empty()
    }

    /// The switch that connects the hosts.
    pub fn switch(&self) -> &Switch {
        &self.switch
    }

    /// Disconnects a host from all others, or reconnects it.
    pub fn set_cut(&self, number: u8, cut: bool) {
        self.switch.set_cut(number, cut);
    }

    /// Makes a host lose its incoming or outgoing packets, or ends that.
    pub fn set_loss(&self, number: u8, loss: Loss) {
        loss.apply(&self.host(number).namespaces().host());
    }

    /// Sets nftables rules for a host's incoming packets. An empty text removes them.
    pub fn set_rules(&self, number: u8, rules: &str) {
        loss::set_rules(&self.host(number).namespaces().host(), rules);
    }

    /// Runs an nft command on a host.
    pub fn nft(&self, number: u8, command: &str) {
        loss::nft_inside(&self.host(number).namespaces().host(), command);
    }

    /// A host's API, with a timeout of ten seconds.
    pub fn api(&self, number: u8) -> Api {
        Api::new(self.host(number).socket()).with_timeout(API_PATIENCE)
    }

    /// The API sockets of these hosts.
    pub fn sockets(&self, numbers: impl IntoIterator<Item = u8>) -> Vec<PathBuf> {
        numbers.into_iter().map(|number| self.host(number).socket()).collect()
    }

    /// Deploys `skep/whoami` as stack `web` with a service `web`, and waits until its tasks run.
    ///
    /// # Panics
    /// If the deployment fails.
    pub fn deploy(&self, asked: u8, replicas: u32) {
        let file = self.host(asked).path("compose.yml");
        let policy = "restart_policy: {delay: 500ms}";
        let text = format!(
            "services: {{web: {{image: skep/whoami, deploy: {{replicas: {replicas}, {policy}}}}}}}\n"
        );
        std::fs::write(&file, text).expect("a compose file");
        let path = file.display().to_string();
        self.host(asked).skep(&["stack", "deploy", "-c", &path, "web"]).ok();
    }

    /// Freezes a host's daemon with SIGSTOP, or continues it.
    pub fn set_frozen(&self, number: u8, frozen: bool) {
        let pid = self.host(number).daemon_pid().and_then(|pid| i32::try_from(pid).ok());
        let signal = if frozen { Signal::SIGSTOP } else { Signal::SIGCONT };
        if let Some(pid) = pid {
            kill(Pid::from_raw(pid), signal).expect("the daemon runs");
        }
    }

    /// The number of the host that leads, according to a manager.
    ///
    /// # Panics
    /// If there is no leader within a minute.
    pub fn leader(&self) -> u8 {
        until("somebody leads", || {
            (0..self.len()).filter(|number| self.host(*number).daemon_pid().is_some()).find_map(|asked| {
                let format = "{{.Hostname}} {{.ManagerStatus}}";
                let listed = self.host(asked).skep(&["node", "ls", "--format", format]);
                let leader = listed.out.lines().find_map(|line| line.strip_suffix(" Leader"))?;
                leader.strip_prefix("host")?.parse().ok()
            })
        })
    }

    /// Waits until every node is ready and every manager answers. The first `managers` hosts must be
    /// managers.
    ///
    /// # Panics
    /// If that does not happen within a minute.
    pub fn until_whole(&self, managers: u8) {
        eventually(|| {
            for asked in 0..managers {
                let listed =
                    self.host(asked).skep(&["node", "ls", "--format", "{{.Status}} {{.ManagerStatus}}"]);
                let count =
                    |wanted: &str| listed.out.lines().filter(|line| line.trim_end() == wanted).count();
                let [leaders, others, workers] =
                    [count("Ready Leader"), count("Ready Reachable"), count("Ready")];
                let whole = [1, usize::from(managers) - 1, self.hosts.len() - usize::from(managers)];
                if [leaders, others, workers] != whole {
                    return Err(format!("host{asked} says {listed:?}"));
                }
            }
            Ok(())
        });
    }

    /// Waits until every node is ready.
    ///
    /// # Panics
    /// If that does not happen within a minute.
    pub fn until_ready(&self) {
        eventually(|| {
            let listed = self.host(0).skep(&["node", "ls", "--format", "{{.Status}} {{.ManagerStatus}}"]);
            let ready = listed.out.lines().filter(|line| line.starts_with("Ready")).count();
            if listed.code == 0 && ready == usize::from(self.len()) {
                Ok(())
            } else {
                Err(format!("{listed:?}"))
            }
        });
    }
}
