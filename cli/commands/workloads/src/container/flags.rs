//! The flags of `skep run` and `skep create`, and the API request made from them.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use clap::Args;
use skep_client::{Client, Failure, Query};
use skep_model::{DetachKeys, PortConfig};
use skep_rest::{
    ContainerCreate, ErrorCode, HealthConfig, HostConfig, LogDriver, NetworkingConfig, PortBinding, Words,
};
use skep_terminal::flag_values::pairs;
use skep_terminal::output;

use super::host_settings::HostSettings;
use super::network_flag::{self, NetworkFlag};
use super::session::Session;
use super::settings::ContainerSettings;
use super::shares::Shares;
use super::signals::OnSignal;
use super::unsupported::UnsupportedFlags;
use crate::program::Program;
use crate::service::flags::{Health, Logging, variables};
use crate::{image, mount_flag};

/// Flags that describe a new container.
#[derive(Debug, Args)]
pub(super) struct Flags {
    /// Assign a name to the container.
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    /// Set environment variables. NAME alone takes its value from your environment.
    #[arg(short, long, value_name = "NAME[=VALUE]")]
    env: Vec<String>,
    /// Read in a file of environment variables.
    #[arg(long, value_name = "FILE")]
    env_file: Vec<String>,
    /// Set meta data on the container.
    #[arg(short, long, value_name = "KEY[=VALUE]")]
    label: Vec<String>,
    /// Read in a file of labels.
    #[arg(long, value_name = "FILE")]
    label_file: Vec<String>,
    /// Mount a volume or a host path, which is created if it is missing. TARGET alone creates an anonymous volume.
    #[arg(short, long, value_name = "[SOURCE:]TARGET[:ro,nocopy]")]
    volume: Vec<String>,
    /// Attach a mount: type=volume|bind|tmpfs|image[,source=NAME|PATH],target=PATH[,readonly][,tmpfs-size=SIZE].
    #[arg(long, value_name = "FIELDS", value_parser = mount_flag::parse)]
    mount: Vec<skep_rest::Mount>,
    /// Publish a port of the container on this host.
    #[arg(short, long, value_name = "[[ADDRESS:]PORT:]TARGET[/udp]", value_parser = skep_compose::parse_ports)]
    publish: Vec<Vec<PortConfig>>,
    /// Working directory inside the container.
    #[arg(short, long, value_name = "PATH")]
    workdir: Option<String>,
    /// Username or UID (format: NAME|UID[:GROUP|GID]).
    #[arg(short, long, value_name = "USER")]
    user: Option<String>,
    /// Container host name.
    // `-h` is Docker's word for it; help has the long one alone here.
    #[arg(short = 'h', long, value_name = "NAME")]
    hostname: Option<String>,
    /// Container NIS domain name.
    #[arg(long, value_name = "NAME")]
    domainname: Option<String>,
    /// Overwrite the entrypoint of the image.
    #[arg(long, value_name = "PROGRAM")]
    entrypoint: Option<String>,
    /// Connect to a network: a name, bridge (default), none, host, container:NAME, or name=NETWORK,alias=NAME,ip=ADDRESS.
    /// Can be repeated.
    #[arg(long, visible_alias = "net", value_name = "NETWORK", value_parser = network_flag::parse)]
    network: Vec<NetworkFlag>,
    /// Add a network alias: another name for the container on its networks.
    #[arg(long, visible_alias = "net-alias", value_name = "NAME")]
    network_alias: Vec<String>,
    /// IPv4 address on the first network (e.g., 172.30.100.104).
    #[arg(long, value_name = "ADDRESS")]
    ip: Option<String>,
    /// IPv6 address on the first network (e.g., 2001:db8::33).
    #[arg(long, value_name = "ADDRESS")]
    ip6: Option<String>,
    /// MAC address of the container (e.g., 92:d0:c6:0a:29:33).
    #[arg(long, value_name = "ADDRESS")]
    mac_address: Option<String>,
    /// Add link to another container: it is also found by this name.
    #[arg(long, value_name = "CONTAINER[:NAME]")]
    link: Vec<String>,
    /// Signal to stop the container.
    #[arg(long, value_name = "SIGNAL")]
    stop_signal: Option<String>,
    /// Seconds to wait after the stop signal before SIGKILL; -1 for the maximum (one day).
    #[arg(long, value_name = "SECONDS", allow_negative_numbers = true)]
    stop_timeout: Option<i64>,
    /// Publish all exposed ports on free ports of this host.
    #[arg(short = 'P', long)]
    publish_all: bool,
    /// Expose a port, which --publish-all publishes.
    #[arg(long, value_name = "PORT[/udp]")]
    expose: Vec<String>,
    /// Pull the image before creating: always, missing or never.
    #[arg(long, value_name = "POLICY", default_value = "missing", value_parser = ["always", "missing", "never"])]
    pull: String,
    /// Use the image's version for this platform, e.g. linux/386. The host must be able to run it.
    #[arg(long, value_name = "PLATFORM")]
    platform: Option<String>,
    /// Write the container's ID to a new file.
    #[arg(long, value_name = "FILE")]
    cidfile: Option<PathBuf>,
    #[command(flatten)]
    shares: Shares,
    #[command(flatten)]
    settings: ContainerSettings,
    #[command(flatten)]
    host_settings: HostSettings,
    #[command(flatten)]
    refused: UnsupportedFlags,
    #[command(flatten)]
    health: Health,
    #[command(flatten)]
    logging: Logging,
    /// Remove the container when it exits.
    #[arg(long)]
    rm: bool,
    /// Keep standard input open and forward it to the container.
    #[arg(short, long)]
    interactive: bool,
    /// Allocate a terminal for the container.
    #[arg(short, long)]
    tty: bool,
    /// Print usage.
    #[arg(long, action = clap::ArgAction::Help)]
    help: Option<bool>,
    #[command(flatten)]
    program: Program,
}

impl Flags {
    /// Options for attaching to the container.
    pub(super) fn session(&self, on_signal: OnSignal, detach: DetachKeys) -> Session {
        Session { removes: self.rm, terminal: self.tty, types: self.interactive, on_signal, detach }
    }

    /// Creates the container and returns its id. Pulls the image first if this node does not have it.
    /// `detached` tells that no client is going to attach to it.
    pub(super) async fn create(&self, client: &Client, detached: bool) -> Result<String, Failure> {
        let platform = self.platform.as_deref();
        let query = Query::new("/containers/create").with_some("name", self.name.as_deref());
        let query = query.with_some("platform", platform);
        self.refused.check()?;
        let body = self.body(detached)?;
        if let Some(path) = self.cidfile.as_deref().filter(|path| path.exists()) {
            let text = format!(
                "{}: the file exists, so another container may use it: remove it first",
                path.display()
            );
            return Err(Failure::Invalid(text));
        }
        if self.pull == "always" {
            image::pull(client, self.program.image(), platform).await?;
        }
        let created = match client.post(query.as_str(), &body).await {
            Err(failure) if failure.code() == Some(ErrorCode::NoSuchImage) && self.pull != "never" => {
                output::warning(&format!("Unable to find image '{}' locally", self.program.image()));
                image::pull(client, self.program.image(), platform).await?;
                client.post(query.as_str(), &body).await?
            }
            created => created?,
        };
        let created: skep_rest::ContainerCreated = created;
        created.warnings.iter().for_each(|warning| output::warning(&format!("WARNING: {warning}")));
        if let Some(path) = &self.cidfile {
            std::fs::write(path, &created.id).map_err(|error| Failure::file(path, error))?;
        }
        Ok(created.id)
    }

    fn body(&self, detached: bool) -> Result<ContainerCreate, Failure> {
        let words = |words: Vec<String>| (!words.is_empty()).then_some(Words::Many(words));
        let text = |text: &Option<String>| text.clone().unwrap_or_default();
        let mut health = None;
        self.health.apply(&mut health)?;
        Ok(ContainerCreate {
            mac_address: self.mac_address.clone().unwrap_or_default(),
            healthcheck: health.as_ref().map(HealthConfig::from),
            exposed_ports: Some(
                self.expose.iter().map(|port| (port.clone(), serde_json::json!({}))).collect(),
            ),
            image: self.program.image().to_owned(),
            cmd: words(self.program.command().to_vec()),
            entrypoint: self.entrypoint.clone().map(|program| Words::Many(vec![program])),
            env: Some(variables::read(&self.env_file, &self.env)?),
            labels: Some(self.labels()?),
            hostname: text(&self.hostname),
            domainname: text(&self.domainname),
            user: text(&self.user),
            working_dir: text(&self.workdir),
            stop_signal: text(&self.stop_signal).to_ascii_uppercase(),
            stop_timeout: self.stop_timeout,
            tty: self.tty,
            open_stdin: self.interactive,
            stdin_once: self.interactive && !detached,
            volumes: Some(self.own_volumes()),
            host_config: Some(self.host()?),
            networking_config: Some(self.networks()),
            ..ContainerCreate::default()
        })
    }

    /// The labels of files, and those of flags, which win.
    fn labels(&self) -> Result<BTreeMap<String, String>, Failure> {
        let files = self.label_file.iter().map(|file| variables::read_file(file));
        let lines = files.collect::<Result<Vec<_>, _>>()?.concat();
        Ok(pairs(&[lines, self.label.clone()].concat()))
    }

    fn host(&self) -> Result<HostConfig, Failure> {
        let binds: Result<Vec<String>, Failure> =
            self.volume.iter().filter(|text| text.contains(':')).map(|text| absolute(text)).collect();
        let mut ports: BTreeMap<String, Option<Vec<PortBinding>>> = BTreeMap::new();
        for port in self.publish.iter().flatten() {
            let place = PortBinding {
                host_ip: port.address.map(|address| address.to_string()).unwrap_or_default(),
                host_port: if port.published == 0 { String::new() } else { port.published.to_string() },
            };
            let key = format!("{}/{}", port.target, port.protocol);
            ports.entry(key).or_default().get_or_insert_default().push(place);
        }
        let mut log = None;
        self.logging.apply(&mut log);
        let mut host = HostConfig {
            binds: Some(binds?),
            mounts: Some(self.mount.clone()),
            network_mode: self
                .network
                .first()
                .map_or_else(|| "default".into(), |network| network.name.clone()),
            links: (!self.link.is_empty()).then(|| self.link.clone()),
            port_bindings: Some(ports),
            auto_remove: self.rm,
            publish_all_ports: self.publish_all,
            log_config: log.map(|log| LogDriver { kind: log.name, config: Some(log.options) }),
            ..HostConfig::default()
        };
        self.shares.put(&mut host);
        self.settings.put(&mut host)?;
        self.host_settings.put(&mut host);
        Ok(host)
    }

    /// A path without a source is an anonymous volume.
    fn own_volumes(&self) -> BTreeMap<String, serde_json::Value> {
        let own = self.volume.iter().filter(|text| !text.contains(':'));
        own.map(|path| (path.clone(), serde_json::json!({}))).collect()
    }

    fn networks(&self) -> NetworkingConfig {
        let settings = |index: usize, network: &NetworkFlag| {
            network.settings(
                &self.network_alias,
                [&self.ip, &self.ip6].map(|ip| ip.as_ref().filter(|_| index == 0)),
            )
        };
        let own = |network: &&NetworkFlag| !network.name.starts_with("container:");
        let places = self.network.iter().filter(own).enumerate();
        let mut places: BTreeMap<_, _> =
            places.map(|(index, network)| (network.name.clone(), Some(settings(index, network)))).collect();
        if places.is_empty() && (self.ip.is_some() || self.ip6.is_some()) {
            places.insert("bridge".into(), Some(settings(0, &NetworkFlag::default())));
        }
        NetworkingConfig { endpoints_config: Some(places) }
    }
}

/// Makes a relative source path absolute: the daemon has another working directory.
fn absolute(text: &str) -> Result<String, Failure> {
    if !text.starts_with('.') && !text.starts_with('~') {
        return Ok(text.to_owned());
    }
    let (source, rest) = text.split_once(':').unwrap_or((text, ""));
    let path = std::path::absolute(source).map_err(|error| Failure::file(Path::new(source), error))?;
    Ok(format!("{}:{rest}", path.display()))
}

#[cfg(test)]
mod tests {
    use clap::Parser;
    use skep_model::{StandaloneNetwork, StandaloneSpec};

    use super::*;

    #[derive(Debug, Parser)]
    #[command(disable_help_flag = true)]
    struct Line {
        #[command(flatten)]
        flags: Flags,
    }

    fn spec(words: &str) -> StandaloneSpec {
        let line = Line::try_parse_from(std::iter::once("run").chain(words.split(' '))).unwrap();
        line.flags.body(false).unwrap().try_into().unwrap()
    }

    #[test]
    fn flags_become_a_spec_that_the_daemon_reads() {
        let spec = spec(
            "-e A=1 -l x=y -l z -v /a:/b:ro -v data:/d:nocopy -v /own --mount type=tmpfs,target=/t -p 127.0.0.1:8080:80 -p 53/udp -w /w -u 1:2 -h box \
             --entrypoint /e --network one --network two --network-alias db --memory 64m --cpus 0.5 --rm --stop-timeout 3 \
             web:1 serve -v --rm",
        );
        let container = &spec.container;
        assert_eq!(container.command, ["serve", "-v", "--rm"]);
        assert_eq!((container.hostname.as_str(), container.entrypoint.join(" ").as_str()), ("box", "/e"));
        assert_eq!((container.labels["x"].as_str(), container.labels["z"].as_str()), ("y", ""));
        assert_eq!((container.mounts.len(), spec.volumes.len()), (3, 1));
        assert_eq!(
            spec.ports.iter().map(|port| (port.target, port.published)).collect::<Vec<_>>(),
            [(53, 0), (80, 8080)]
        );
        assert_eq!(
            (spec.resources.limits.memory_bytes, spec.resources.limits.nano_cpus),
            (64 << 20, 500_000_000)
        );
        assert!(spec.auto_remove);
        let StandaloneNetwork::Named(places) = &spec.network else { panic!("{spec:?}") };
        assert_eq!(places.iter().map(|place| place.network.as_str()).collect::<Vec<_>>(), ["one", "two"]);
        assert!(places.iter().all(|place| place.aliases == ["db"]));
    }

    #[test]
    fn a_terminal_and_an_input_are_asked_for() {
        let shell = spec("-it --rm web sh");
        assert!(shell.container.tty && shell.container.open_stdin && shell.auto_remove);
    }

    #[test]
    fn paths_from_here_become_absolute() {
        let here = std::env::current_dir().unwrap();
        assert_eq!(absolute("./x:/y:ro").unwrap(), format!("{}/x:/y:ro", here.display()));
        assert_eq!(absolute("/x:/y").unwrap(), "/x:/y");
    }
}
