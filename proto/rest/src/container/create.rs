//! Requests to create and prune standalone containers, and their answers.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use skep_model::{self as model, ImageCommand, StandaloneSpec, limits};

use super::networks::{NetworkingConfig, network};
use crate::HostConfig;
use crate::Unsupported;
use crate::spec::HealthConfig;

/// The body of `POST /containers/create`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ContainerCreate {
    pub image: String,
    /// Replaces the image's command.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cmd: Option<Words>,
    /// Replaces the image's entrypoint.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub entrypoint: Option<Words>,
    /// `NAME=value`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub env: Option<Vec<String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub labels: Option<BTreeMap<String, String>>,
    pub hostname: String,
    /// The domain name that belongs to the hostname.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub domainname: String,
    /// That on its first network. Newer clients put it in `NetworkingConfig`.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub mac_address: String,
    /// True to have no network, whatever `NetworkMode` says.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub network_disabled: bool,
    /// `user[:group]`.
    pub user: String,
    /// The working directory.
    pub working_dir: String,
    pub stop_signal: String,
    /// Seconds between that signal and SIGKILL; -1 for the longest time.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stop_timeout: Option<i64>,
    /// Its health check, instead of the image's.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub healthcheck: Option<HealthConfig>,
    /// True to give it a terminal.
    pub tty: bool,
    /// True to keep its standard input open.
    pub open_stdin: bool,
    /// Whether the input ends when the first client disconnects.
    pub stdin_once: bool,
    /// Tells what the client is going to do. Has no effect.
    pub attach_stdin: bool,
    /// Tells what the client is going to do. Has no effect.
    pub attach_stdout: bool,
    /// Tells what the client is going to do. Has no effect.
    pub attach_stderr: bool,
    /// The ports that it listens on. This does not publish them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub exposed_ports: Option<BTreeMap<String, serde_json::Value>>,
    /// Paths that get an anonymous volume each.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub volumes: Option<BTreeMap<String, serde_json::Value>>,
    /// Settings that concern the node, such as mounts, ports and limits.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub host_config: Option<HostConfig>,
    /// The networks to connect to.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub networking_config: Option<NetworkingConfig>,
}

/// A command: either a list of words, or a text that counts as a single word, as in Docker.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Words {
    /// A list of words.
    Many(Vec<String>),
    /// A single word.
    One(String),
}

/// The answer to a container's creation.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ContainerCreated {
    pub id: String,
    /// Warnings for the user.
    pub warnings: Vec<String>,
}

/// The answer to `POST /containers/prune`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ContainersPruned {
    /// The ids of the containers that were removed.
    pub containers_deleted: Option<Vec<String>>,
    /// Freed bytes.
    pub space_reclaimed: u64,
}

impl Words {
    /// The words as a list.
    pub fn list(self) -> Vec<String> {
        match self {
            Self::Many(words) => words,
            Self::One(word) => vec![word],
        }
    }
}

impl TryFrom<ContainerCreate> for StandaloneSpec {
    type Error = Unsupported;

    fn try_from(mut create: ContainerCreate) -> Result<Self, Unsupported> {
        let host = create.host_config.take().unwrap_or_default();
        let network = network(
            if create.network_disabled { "none" } else { &host.network_mode },
            create.networking_config.take().unwrap_or_default(),
            host.links.as_deref().unwrap_or_default(),
            &create.mac_address,
        )?;
        let names = |all: Option<BTreeMap<String, _>>| all.unwrap_or_default().into_keys().collect();
        let exposed = names(create.exposed_ports.take());
        let (entrypoint, image_command) = match create.entrypoint.take().map(Words::list) {
            Some(words) if words.is_empty() => (words, ImageCommand::WithoutEntrypoint),
            Some(words) if words == [""] => (Vec::new(), ImageCommand::Nothing),
            words => (words.unwrap_or_default(), ImageCommand::Whole),
        };
        let mut spec = Self {
            resources: host.resources()?,
            publish_all: host.publish_all_ports,
            log: host.log(),
            restart: host.restart()?,
            neighbours: host.neighbours()?,
            requested: serde_json::to_string(&host).unwrap_or_default(),
            requested_config: create.only_shown(image_command),
            network,
            image_command,
            auto_remove: host.auto_remove,
            stdin_stays_open: create.open_stdin && !create.stdin_once,
            volumes: names(create.volumes.take()),
            container: create.container(entrypoint, &host)?,
            ..Self::default()
        };
        host.fill_mounts(&mut spec)?;
        host.fill_ports(&mut spec, exposed)?;
        Ok(spec)
    }
}

impl ContainerCreate {
    fn container(
        self,
        entrypoint: Vec<String>,
        host: &HostConfig,
    ) -> Result<model::ContainerSpec, Unsupported> {
        let grace = |seconds: i64| u64::try_from(seconds).map_or(limits::STOP_GRACE_MAX, Duration::from_secs);
        let mut container = model::ContainerSpec {
            image: self.image,
            entrypoint,
            command: self.cmd.map(Words::list).unwrap_or_default(),
            environment: self.env.unwrap_or_default(),
            hostname: self.hostname,
            user: self.user,
            working_directory: self.working_dir,
            labels: self.labels.unwrap_or_default(),
            stop_signal: self.stop_signal.to_ascii_uppercase(),
            stop_grace: self.stop_timeout.map(grace),
            tty: self.tty,
            open_stdin: self.open_stdin,
            health: self.healthcheck.map(TryInto::try_into).transpose()?,
            host_settings: model::HostSettings { domain: self.domainname, ..host.host_settings()? },
            ..model::ContainerSpec::default()
        };
        host.fill(&mut container)?;
        Ok(container)
    }

    /// The fields that a spec does not have in this form, as a JSON object without those that are not set.
    fn only_shown(&self, image_command: ImageCommand) -> String {
        let flags = [
            ("AttachStdin", self.attach_stdin),
            ("AttachStdout", self.attach_stdout),
            ("AttachStderr", self.attach_stderr),
            ("StdinOnce", self.stdin_once),
            ("NetworkDisabled", self.network_disabled),
        ];
        let flags = flags.into_iter().filter(|(_, set)| *set).map(|(name, set)| (name, set.into()));
        let timeout = self.stop_timeout.map(|seconds| ("StopTimeout", seconds.into()));
        // With `null`, a container that is made from this answer would get the image's entrypoint back.
        let removed = (image_command != ImageCommand::Whole).then(|| ("Entrypoint", serde_json::json!([])));
        flags.chain(timeout).chain(removed).collect::<serde_json::Value>().to_string()
    }
}

#[cfg(test)]
mod tests {
    use skep_model::{MountKind, NamedNetwork, StandaloneNetwork};

    use super::*;

    fn read(text: &str) -> Result<StandaloneSpec, String> {
        let create: ContainerCreate =
            crate::read_request(text.as_bytes()).map_err(|error| error.to_string())?;
        create.try_into().map_err(|error: Unsupported| error.to_string())
    }

    #[test]
    fn what_dockers_client_sends_is_read() {
        let sent = r#"{"Hostname":"","Domainname":"","User":"1","AttachStdin":false,"AttachStdout":true,"AttachStderr":true,
            "Tty":false,"OpenStdin":false,"StdinOnce":false,"Env":["A=1"],"Cmd":["echo","hi"],"Image":"web","Volumes":{},
            "WorkingDir":"/w","Entrypoint":null,"OnBuild":null,"Labels":{"a":"b"},"StopTimeout":3,
            "ExposedPorts":{"80/tcp":{}},"HostConfig":{"Binds":["/a:/b:ro"],"ContainerIDFile":"","LogConfig":{"Type":"","Config":{}},
            "NetworkMode":"net","PortBindings":{"80/tcp":[{"HostIp":"","HostPort":"8080"}]},
            "RestartPolicy":{"Name":"no","MaximumRetryCount":0},"AutoRemove":true,"VolumeDriver":"","VolumesFrom":null,
            "ConsoleSize":[24,80],"CapAdd":null,"Dns":[],"Memory":8388608,"NanoCpus":500000000,"MemorySwappiness":-1,
            "PidsLimit":0,"Privileged":false,"Mounts":[{"Type":"tmpfs","Target":"/t"}],"Ulimits":[],"MaskedPaths":null},
            "NetworkingConfig":{"EndpointsConfig":{"net":{"IPAMConfig":null,"Links":null,"Aliases":["db"],"MacAddress":""},
            "other":{}}}}"#;
        let spec = read(sent).unwrap();
        let container = &spec.container;
        assert_eq!((container.command.join(" ").as_str(), container.user.as_str()), ("echo hi", "1"));
        assert_eq!(container.stop_grace, Some(Duration::from_secs(3)));
        assert_eq!(container.mounts.len(), 2);
        assert_eq!(container.mounts[0].kind, MountKind::bind("/a"));
        assert!(container.mounts[0].read_only && spec.auto_remove);
        assert_eq!(
            (spec.resources.limits.memory_bytes, spec.resources.limits.nano_cpus),
            (8 << 20, 500_000_000)
        );
        let port = spec.ports[0];
        assert_eq!((port.target, port.published, port.address), (80, 8080, None));
        let place = |network: &str, aliases: &[&str]| NamedNetwork {
            network: network.into(),
            aliases: aliases.iter().map(ToString::to_string).collect(),
            ..NamedNetwork::default()
        };
        assert_eq!(spec.network, StandaloneNetwork::Named(vec![place("net", &["db"]), place("other", &[])]));
        let text = read(r#"{"Image":"web","Cmd":"date","Entrypoint":["/x"]}"#).unwrap();
        assert_eq!(
            (text.container.command, text.network),
            (vec!["date".to_owned()], StandaloneNetwork::Bridge)
        );
        let stays_open = |text: &str| read(text).unwrap().stdin_stays_open;
        assert!(stays_open(r#"{"OpenStdin":true}"#) && !stays_open(r#"{"OpenStdin":true,"StdinOnce":true}"#));
        // What `--security-opt systempaths=unconfined` becomes.
        let open = read(r#"{"HostConfig":{"MaskedPaths":[],"ReadonlyPaths":[]}}"#).unwrap();
        let open = open.container.host_settings;
        assert_eq!((open.masked_paths, open.readonly_paths), (Some(vec![]), Some(vec![])));
        assert_eq!(container.host_settings.masked_paths, None);
        let volumes = read(
            r#"{"Image":"web","Volumes":{"/own":{},"/d":{}},"HostConfig":{"Binds":["data:/d:ro,nocopy","/a:/b:rslave"]}}"#,
        );
        let StandaloneSpec { container: model::ContainerSpec { mounts, .. }, volumes, .. } = volumes.unwrap();
        let MountKind::Volume(data) = &mounts[0].kind else { panic!("{mounts:?}") };
        assert!(data.name == "data" && data.no_copy && mounts[0].read_only);
        assert!(matches!(&mounts[1].kind, MountKind::Bind { propagation: model::Propagation::RSlave, .. }));
        assert_eq!(volumes, ["/d", "/own"]);
        let shell =
            read(r#"{"Image":"web","Tty":true,"OpenStdin":true,"StdinOnce":true,"AttachStdin":true}"#)
                .unwrap();
        assert!(
            shell.container.tty
                && shell.container.open_stdin
                && !spec.container.tty
                && !spec.container.open_stdin
        );
    }

    #[test]
    fn settings_of_the_process_and_its_shares_are_read() {
        let spec = read(
            r#"{"Image":"web","Healthcheck":{"Test":["CMD","/check"],"Interval":2000000000},"HostConfig":{
            "Privileged":true,"ReadonlyRootfs":true,"Init":true,"CapAdd":["NET_ADMIN"],"CapDrop":["ALL"],"GroupAdd":["7"],
            "ExtraHosts":["db:10.0.0.9","six:[::1]","node:host-gateway"],"Dns":["9.9.9.9"],"DnsSearch":["a.example"],
            "Devices":[{"PathOnHost":"/dev/fuse"}],"PidMode":"host","UTSMode":"","OomScoreAdj":-5,"ShmSize":1048576,
            "Sysctls":{"net.core.somaxconn":"7"},"Ulimits":[{"Name":"nofile","Soft":5,"Hard":6}],
            "SecurityOpt":["no-new-privileges","seccomp=unconfined","label=disable"],"Tmpfs":{"/run":"rw,size=1m,mode=700"},
            "Memory":100,"MemorySwap":150,"CpuQuota":50000,"CpuShares":512,"CpusetCpus":"0-1","BlkioWeight":300,
            "MemorySwappiness":0,"PublishAllPorts":true,"LogConfig":{"Type":"local","Config":{"max-size":"1m"}},
            "RestartPolicy":{"Name":"on-failure","MaximumRetryCount":3}}}"#,
        );
        let spec = spec.unwrap();
        let container = &spec.container;
        assert!(
            container.privileged && container.read_only && container.no_new_privileges && spec.publish_all
        );
        assert_eq!(container.hosts, ["10.0.0.9 db", "::1 six", "host-gateway node"]);
        let device = &container.devices[0];
        assert_eq!((device.target.as_str(), device.permissions.as_str()), ("/dev/fuse", "rwm"));
        assert_eq!(
            (container.pid_mode, container.uts_mode),
            (model::NamespaceMode::Host, model::NamespaceMode::Own)
        );
        let memory = MountKind::Tmpfs { size_bytes: Some(1 << 20), mode: Some(0o700), options: Vec::new() };
        assert_eq!(container.mounts[0].kind, memory);
        let limits = spec.resources.limits;
        assert_eq!((limits.swap_bytes, limits.nano_cpus), (Some(50), 500_000_000));
        let shares = &container.host_settings.shares;
        assert_eq!((shares.cpus.as_str(), shares.disk_weight, shares.swappiness), ("0-1", 300, Some(0)));
        assert_eq!(spec.restart, model::RestartMode::OnFailure(3));
        assert_eq!((spec.log.name.as_str(), spec.log.options["max-size"].as_str()), ("local", "1m"));
        assert_eq!(
            container.health.as_ref().unwrap().test,
            model::HealthTest::Command(vec!["/check".into()])
        );
        assert!(spec.requested.contains(r#""CapAdd":["NET_ADMIN"]"#), "{}", spec.requested);
    }

    #[test]
    fn what_is_not_known_is_refused_by_name_with_the_reason() {
        for (fields, reported) in [
            (r#""MacAddress":"x","NetworkDisabled":true"#, "HostConfig.NetworkMode: 'none'"),
            (r#""HostConfig":{"Runtime":"x"}"#, "HostConfig.Runtime: 'x': Skep runs"),
            (r#""HostConfig":{"VolumesFrom":["x:y"]}"#, "HostConfig.VolumesFrom: 'x:y'"),
            (r#""HostConfig":{"RestartPolicy":{"Name":"often"}}"#, "HostConfig.RestartPolicy: 'often'"),
            (
                r#""HostConfig":{"RestartPolicy":{"Name":"always","MaximumRetryCount":2}}"#,
                "HostConfig.RestartPolicy: a",
            ),
            (r#""HostConfig":{"Memory":9,"MemorySwap":5}"#, "HostConfig.MemorySwap: "),
            (r#""HostConfig":{"ExtraHosts":["db"]}"#, "HostConfig.ExtraHosts: 'db' "),
            (
                r#""HostConfig":{"SecurityOpt":["seccomp=x.json"]}"#,
                "HostConfig.SecurityOpt: 'seccomp=x.json'",
            ),
            (r#""HostConfig":{"Binds":["data:/b:shared"]}"#, "HostConfig.Binds: 'data:/b:shared': "),
            (r#""HostConfig":{"Binds":["/a:/b:nocopy"]}"#, "HostConfig.Binds: '/a:/b:nocopy': "),
            (r#""HostConfig":{"MemorySwappiness":-5}"#, "HostConfig.MemorySwappiness: "),
            (r#""HostConfig":{"PortBindings":{"80/sctp":[{}]}}"#, "HostConfig.PortBindings: '80/sctp': "),
            (
                r#""HostConfig":{"PortBindings":{"80":[{"HostPort":"5-1"}]}}"#,
                "HostConfig.PortBindings: '5-1' ",
            ),
            (
                r#""HostConfig":{"PortBindings":{"80":[{"HostIp":"eth0"}]}}"#,
                "HostConfig.PortBindings: 'eth0' ",
            ),
            (
                r#""HostConfig":{"NetworkMode":"container:x","Links":["db"]}"#,
                "HostConfig.NetworkMode: 'container:x'",
            ),
            (
                r#""HostConfig":{"NetworkMode":"none"},"NetworkingConfig":{"EndpointsConfig":{"net":{}}}"#,
                "HostConfig.NetworkMode: 'none' and ",
            ),
            (
                r#""NetworkingConfig":{"EndpointsConfig":{"net":{"IPAMConfig":{"LinkLocalIPs":["fe80::9"]}}}}"#,
                "NetworkingConfig.EndpointsConfig.IPAMConfig.LinkLocalIPs is not supported",
            ),
        ] {
            let refused = read(&format!(r#"{{"Image":"web",{fields}}}"#)).unwrap_err();
            assert!(refused.starts_with(reported), "{fields}: {refused}");
        }
    }

    #[test]
    fn an_empty_entrypoint_removes_that_of_the_image() {
        let of = |words: &str| {
            let spec = read(&format!(r#"{{"Entrypoint":{words}}}"#)).unwrap();
            (spec.container.entrypoint.len(), spec.image_command)
        };
        assert_eq!(
            (of("null"), of(r#"["sh","-c",""]"#)),
            ((0, ImageCommand::Whole), (3, ImageCommand::Whole))
        );
        assert_eq!(
            (of("[]"), of(r#"[""]"#)),
            ((0, ImageCommand::WithoutEntrypoint), (0, ImageCommand::Nothing))
        );
    }
}
