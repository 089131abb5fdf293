//! Makes the keeper's configuration for a container from its spec and its image, and the contents of its files in /etc.

use std::collections::HashSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use skep_image::Image;
use skep_keeper::config::{
    Bind, Capabilities, ContainerConfig, LogConfig, Mount as KeeperMount, ProcessConfig, Resources, RootFs,
};
use skep_model::{ContainerSpec, LogFiles, Resources as ModelResources, Shares, limits};

use super::{mounts, settings};
use crate::containers::model::container::ContainerInfo;
use crate::containers::model::programs::programs;
use crate::containers::model::ulimits::rlimit;
use crate::containers::store::directory::Directory;
use crate::containers::store::id::host_name;
use crate::host::apparmor;
use crate::networks::StoredDns;

/// The word that stands for the node's address in a container's additional hosts, as in Docker.
const HOST_GATEWAY: &str = "host-gateway";
/// Address of the DNS server inside every container.
const NAME_SERVER: &str = "127.0.0.11";

/// What a container should be, for a task's and for a standalone one.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RequestedContainer<'a> {
    /// The container's spec, with templates filled in.
    pub(crate) container: &'a ContainerSpec,
    /// Its resource limits and reservations.
    pub(crate) resources: &'a ModelResources,
    /// How much of its output is stored.
    pub(crate) log: LogFiles,
    /// The directory with the node's volumes.
    pub(crate) volumes: &'a Path,
}

/// The part of a container's description that follows from its spec and image.
pub(crate) fn made_of(id: String, requested: RequestedContainer<'_>, image: &Image) -> ContainerInfo {
    let (spec, used) = (requested.container, &requested.resources.limits);
    let settings = settings::merged(spec, &image.config);
    let hostname = if spec.hostname.is_empty() { host_name(&id) } else { spec.hostname.clone() };
    let info = ContainerInfo {
        image: spec.image.clone(),
        image_id: image.id.to_string(),
        command: [settings.entrypoint.as_slice(), &settings.cmd].concat(),
        environment: environment(spec, image),
        working_directory: settings.working_dir.clone(),
        user: settings.user.clone(),
        hostname,
        domain: spec.host_settings.domain.clone(),
        labels: settings.labels.clone(),
        mounts: spec.mounts.iter().map(|mount| mounts::stored(&id, mount, requested.volumes)).collect(),
        stop_signal: settings.stop_signal.clone().unwrap_or_default(),
        stop_grace_ms: millis(spec.stop_grace.unwrap_or(limits::STOP_GRACE_DEFAULT)),
        limits: (used.nano_cpus, used.memory_bytes, used.pids),
        hosts: spec.hosts.clone(),
        dns: StoredDns::from(&spec.dns),
        terminal: spec.tty,
        stdin: spec.open_stdin,
        apparmor: apparmor::profile_of(spec),
        logs: requested.log.files_max != 0,
        id,
        ..ContainerInfo::default()
    };
    let programs = programs(spec, settings.healthcheck.as_ref(), &process(spec, &info));
    ContainerInfo { programs, settings: Box::new(settings), ..info }
}

/// The configuration for the keeper.
pub(crate) fn configuration(
    requested: RequestedContainer<'_>,
    info: &ContainerInfo,
    layers: Vec<PathBuf>,
    directory: &Directory,
    cgroup_parent: &str,
) -> ContainerConfig {
    let spec = requested.container;
    let root = RootFs {
        lower: layers,
        upper: directory.path("upper"),
        work: directory.path("work"),
        readonly: spec.read_only,
    };
    let log = match requested.log.files_max {
        0 => LogConfig { path: "/dev/null".into(), size_max_bytes: 0, files_max: 1 },
        files_max => LogConfig {
            path: directory.path("container.log"),
            size_max_bytes: requested.log.size_max_bytes,
            files_max,
        },
    };
    let mut config = ContainerConfig::new(info.id.clone(), root, process(spec, info), log);
    config.hostname.clone_from(&info.hostname);
    cgroup_parent.clone_into(&mut config.cgroup_parent);
    let host_settings = &spec.host_settings;
    config.resources = bounds(requested.resources, &host_settings.shares);
    if let Some(paths) = &host_settings.masked_paths {
        config.masked_paths.clone_from(paths);
    }
    if let Some(paths) = &host_settings.readonly_paths {
        config.readonly_paths.clone_from(paths);
    }
    config.sysctls.clone_from(&spec.sysctls);
    config.mounts = ["hosts", "hostname", "resolv.conf"]
        .map(|name| KeeperMount::Bind(Bind::new(directory.path(name), PathBuf::from("/etc").join(name))))
        .into();
    config.mounts.extend(spec.mounts.iter().map(|mount| mounts::made(&info.id, mount, requested.volumes)));
    config
}

/// The container's main process.
fn process(spec: &ContainerSpec, info: &ContainerInfo) -> ProcessConfig {
    ProcessConfig {
        env: info.environment.clone(),
        cwd: info.working_directory.clone(),
        user: info.user.clone(),
        additional_groups: spec.groups.clone(),
        terminal: spec.tty,
        stdin_open: spec.open_stdin,
        capabilities: Capabilities {
            add: spec.capability_add.clone(),
            drop: spec.capability_drop.clone(),
            privileged: spec.privileged,
        },
        no_new_privileges: spec.no_new_privileges,
        rlimits: spec.ulimits.iter().map(rlimit).collect(),
        // Always set, because the daemon's own value, which protects it, would be inherited.
        oom_score_adj: Some(spec.oom_score_adj),
        init: spec.init.unwrap_or_default(),
        ..ProcessConfig::new(info.command.clone())
    }
}

/// The files of /etc that the engine writes: name and content. `of_host` is the host's resolv.conf.
pub(crate) fn etc_files(info: &ContainerInfo, of_host: &str) -> Vec<(&'static str, String)> {
    if info.on_host_network {
        return host_files(info, of_host);
    }
    let mut hosts = String::from("127.0.0.1\tlocalhost\n::1\tlocalhost ip6-localhost ip6-loopback\n");
    let own = own_names(info);
    // Programs tell their peers the address of their own name, and nobody reaches them on the ingress network.
    let is_alone = info.networks.len() == 1;
    for network in info.networks.iter().filter(|network| is_alone || network.name != limits::INGRESS_NAME) {
        hosts.push_str(&format!("{}\t{own}\n", network.address));
        if let Some(address) = network.address6() {
            hosts.push_str(&format!("{address}\t{own}\n"));
        }
    }
    for entry in &info.hosts {
        hosts.push_str(&host_line(entry, &skep_network::GATEWAY.to_string()));
    }
    vec![
        ("hosts", hosts),
        ("hostname", format!("{}\n", info.hostname)),
        ("resolv.conf", resolv_conf(info, of_host)),
    ]
}

/// The container's names in its hosts(5) file: with its domain first, as programs ask for it.
fn own_names(info: &ContainerInfo) -> String {
    let (name, domain) = (&info.hostname, &info.domain);
    if domain.is_empty() { name.clone() } else { format!("{name}.{domain} {name}") }
}

/// Name resolution of a container on the node's network: the same as the node's.
fn host_files(info: &ContainerInfo, of_host: &str) -> Vec<(&'static str, String)> {
    let own: String = info.hosts.iter().map(|entry| host_line(entry, "127.0.0.1")).collect();
    vec![
        ("hosts", std::fs::read_to_string("/etc/hosts").unwrap_or_default() + &own),
        ("hostname", format!("{}\n", info.hostname)),
        ("resolv.conf", resolv_conf(info, of_host)),
    ]
}

/// A line of hosts(5). `node` is the address at which the container reaches its node.
fn host_line(entry: &str, node: &str) -> String {
    let words = entry.split_ascii_whitespace().map(|word| if word == HOST_GATEWAY { node } else { word });
    format!("{}\n", words.collect::<Vec<_>>().join("\t"))
}

/// A container's resolv.conf, given the host's.
pub(super) fn resolv_conf(info: &ContainerInfo, of_host: &str) -> String {
    if info.on_host_network {
        return of_host.to_owned();
    }
    // The last line of either kind counts (resolv.conf(5)).
    let mut settings = of_host.lines().filter_map(|line| line.split_once([' ', '\t']));
    let search = settings.rfind(|(key, _)| matches!(*key, "search" | "domain"));
    resolver(&info.dns, search.map_or("", |(_, domains)| domains.trim()))
}

/// A resolv.conf that names the container's own DNS server, which asks the upstream servers.
fn resolver(dns: &StoredDns, search: &str) -> String {
    let own = dns.search.join(" ");
    // A single dot means no search domains.
    let search = match own.as_str() {
        "" => search,
        "." => "",
        own => own,
    };
    let mut text = format!("nameserver {NAME_SERVER}\n");
    if !search.is_empty() {
        text.push_str(&format!("search {search}\n"));
    }
    let dots = dns.options.iter().any(|option| option.starts_with("ndots:"));
    let default = (!dots).then_some("ndots:0");
    let options: Vec<&str> = dns.options.iter().map(String::as_str).chain(default).collect();
    text.push_str(&format!("options {}\n", options.join(" ")));
    text
}

fn environment(spec: &ContainerSpec, image: &Image) -> Vec<String> {
    let mut seen = HashSet::new();
    let last_first = image.config.env.iter().chain(&spec.environment).rev();
    // The last entry with a name counts. A name alone removes the variable of the image, as in Docker.
    let kept = last_first.filter(|entry| seen.insert(entry.split('=').next()) && entry.contains('='));
    let mut entries: Vec<String> = kept.cloned().collect();
    entries.reverse();
    entries
}

pub(crate) fn bounds(resources: &ModelResources, shares: &Shares) -> Resources {
    let (limits, reserved) = (resources.limits, &resources.reservations);
    let filled = |value: u64| (value != 0).then(|| i64::try_from(value).unwrap_or(i64::MAX));
    let memory = filled(limits.memory_bytes);
    // The kernel's limit covers memory and swap together.
    let with_swap = |memory: i64| match limits.swap_bytes {
        None => memory.saturating_mul(2),
        Some(swap) if swap < 0 => -1,
        Some(swap) => memory.saturating_add(swap),
    };
    Resources {
        memory_bytes: memory,
        memory_swap_bytes: memory.map(with_swap),
        memory_reservation_bytes: filled(reserved.memory_bytes),
        nano_cpus: (limits.nano_cpus != 0).then_some(limits.nano_cpus),
        pids_max: filled(limits.pids),
        cpu_shares: (shares.cpu_shares != 0).then_some(shares.cpu_shares),
        cpuset_cpus: Some(shares.cpus.clone()).filter(|list| !list.is_empty()),
        cpuset_mems: Some(shares.memory_nodes.clone()).filter(|list| !list.is_empty()),
        blkio_weight: (shares.disk_weight != 0).then_some(shares.disk_weight),
        memory_swappiness: shares.swappiness,
        ..Resources::default()
    }
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use skep_model::{DnsConfig, Labels, Ulimit};

    use super::*;
    use crate::containers::store::directory::Directories;
    use crate::networks::NetworkConnection;

    fn made(spec: &ContainerSpec, log: LogFiles) -> (ContainerInfo, ContainerConfig) {
        let resources = ModelResources::default();
        let requested =
            RequestedContainer { container: spec, resources: &resources, log, volumes: Path::new("/v") };
        let info = made_of("0123456789abcdef".into(), requested, &Image::default());
        let root = tempfile::tempdir().unwrap();
        let directory = Directories::open(root.path().to_owned()).unwrap().of("one");
        let config = configuration(requested, &info, Vec::new(), &directory, "skep/x");
        (info, config)
    }

    #[test]
    fn every_option_of_a_process_reaches_the_keeper() {
        let spec = ContainerSpec {
            entrypoint: vec!["serve".into()],
            groups: vec!["audio".into(), "7".into()],
            tty: true,
            open_stdin: true,
            init: Some(true),
            read_only: true,
            capability_add: vec!["NET_ADMIN".into()],
            capability_drop: vec!["ALL".into()],
            sysctls: Labels::from([("net.core.somaxconn".to_owned(), "9".to_owned())]),
            ulimits: vec![Ulimit { name: "nofile".into(), soft: 5, hard: -1 }],
            oom_score_adj: -7,
            no_new_privileges: true,
            ..ContainerSpec::default()
        };
        let (info, config) = made(&spec, LogFiles { size_max_bytes: 5, files_max: 2 });
        let process = &config.process;
        assert_eq!(process.additional_groups, ["audio", "7"]);
        assert!(process.terminal && process.stdin_open && process.init && process.no_new_privileges);
        assert!(config.rootfs.readonly && info.terminal && info.stdin && info.logs);
        assert_eq!(
            (process.capabilities.add[0].as_str(), process.capabilities.drop[0].as_str()),
            ("NET_ADMIN", "ALL")
        );
        assert_eq!(config.sysctls["net.core.somaxconn"], "9");
        assert_eq!((process.rlimits[0].soft, process.rlimits[0].hard), (5, u64::MAX));
        assert_eq!(
            (process.oom_score_adj, config.log.size_max_bytes, config.log.files_max),
            (Some(-7), 5, 2)
        );
        let (info, config) =
            made(&ContainerSpec::default(), LogFiles { files_max: 0, ..LogFiles::default() });
        assert_eq!((config.log.path.to_str(), info.logs), (Some("/dev/null"), false));
        assert_eq!((config.process.oom_score_adj, config.process.init), (Some(0), false));
    }

    #[test]
    fn names_are_looked_up_as_asked() {
        let file = |spec: &ContainerSpec, name: &str| {
            let (info, _) = made(spec, LogFiles::default());
            etc_files(&info, "search earlier.example\ndomain\thost.example")
                .into_iter()
                .find(|(known, _)| *known == name)
                .unwrap()
                .1
        };
        let plain = ContainerSpec::default();
        assert_eq!(
            file(&plain, "resolv.conf"),
            "nameserver 127.0.0.11\nsearch host.example\noptions ndots:0\n"
        );
        let dns = DnsConfig {
            nameservers: vec!["9.9.9.9".into()],
            search: vec!["a.example".into(), "b.example".into()],
            options: vec!["ndots:2".into(), "rotate".into()],
        };
        let own = ContainerSpec { dns, hosts: vec!["10.0.0.9 db  db2".into()], ..ContainerSpec::default() };
        assert_eq!(
            file(&own, "resolv.conf"),
            "nameserver 127.0.0.11\nsearch a.example b.example\noptions ndots:2 rotate\n"
        );
        assert!(file(&own, "hosts").ends_with("10.0.0.9\tdb\tdb2\n"));
        let none = DnsConfig { search: vec![".".into()], ..DnsConfig::default() };
        let none = ContainerSpec { dns: none, ..ContainerSpec::default() };
        assert_eq!(file(&none, "resolv.conf"), "nameserver 127.0.0.11\noptions ndots:0\n");
    }

    #[test]
    fn the_last_variable_with_a_name_counts() {
        let texts = |all: &[&str]| all.iter().map(|text| (*text).to_owned()).collect();
        let mut image = Image::default();
        image.config.env = texts(&["A=image", "B=image", "C=image"]);
        let spec =
            ContainerSpec { environment: texts(&["A=1", "B", "D=1", "A=2"]), ..ContainerSpec::default() };
        assert_eq!(environment(&spec, &image), ["C=image", "D=1", "A=2"]);
    }

    #[test]
    fn the_own_name_leads_to_the_ingress_network_only_if_there_is_no_other() {
        let hosts = |names: &[&str]| {
            let on = |name: &&str| NetworkConnection {
                name: (*name).into(),
                address: format!("on-{name}"),
                ..NetworkConnection::default()
            };
            etc_files(
                &ContainerInfo { networks: names.iter().map(on).collect(), ..ContainerInfo::default() },
                "",
            )
            .remove(0)
            .1
        };
        assert!(hosts(&["ingress"]).contains("on-ingress"));
        let both = hosts(&["ingress", "shop"]);
        assert!(both.contains("on-shop") && !both.contains("on-ingress"), "{both}");
    }

    #[test]
    fn settings_for_the_node_reach_the_keeper() {
        let mut spec = ContainerSpec::default();
        assert!(made(&spec, LogFiles::default()).1.masked_paths.contains(&"/proc/kcore".to_owned()));
        spec.host_settings.masked_paths = Some(Vec::new());
        spec.host_settings.shares = Shares { cpu_shares: 512, cpus: "0".into(), ..Shares::default() };
        let (_, config) = made(&spec, LogFiles::default());
        assert!(config.masked_paths.is_empty());
        assert_eq!(
            (config.resources.cpu_shares, config.resources.cpuset_cpus),
            (Some(512), Some("0".into()))
        );
    }
}
