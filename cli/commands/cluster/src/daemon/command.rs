//! `skep daemon`: its flags and configuration file, which use dockerd's names.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use clap::{Args, FromArgMatches};
use serde::Deserialize;
use skep_client::{Failure, read_text};
use skep_model::units::{parse_age, parse_bytes};
use skep_model::{FirewallMode, GenericResource, Ulimit};
use skep_terminal::flag_values::ulimit;

use super::DaemonSettings;
use super::tls::DaemonTls;
use super::ulimits::{self, FileUlimit};
use crate::DaemonCode;

/// The configuration file that is read if it exists and no other one is given.
const CONFIG_FILE: &str = "/etc/skep/daemon.json";
/// How messages call it, before its path.
const FILE_WORDS: &str = "the configuration file";
const DATA_ROOT: &str = "/var/lib/skep";
const EXEC_ROOT: &str = "/run/skep";
/// Directories with CDI files, as in Docker.
const CDI: [&str; 2] = ["/etc/cdi", "/var/run/cdi"];
const DATA_ROOT_VARIABLE: &str = "SKEP_DATA_ROOT";
const EXEC_ROOT_VARIABLE: &str = "SKEP_EXEC_ROOT";

/// The daemon's directory for files that need not survive a reboot, from the environment or the default.
pub(super) fn exec_root() -> PathBuf {
    std::env::var_os(EXEC_ROOT_VARIABLE).map_or_else(|| EXEC_ROOT.into(), PathBuf::from)
}

/// Whether the environment leaves the daemon's directories as a service would have them.
pub fn has_usual_directories() -> bool {
    [DATA_ROOT_VARIABLE, EXEC_ROOT_VARIABLE].iter().all(|name| std::env::var_os(name).is_none())
}

/// Run the daemon in the foreground.
#[derive(Clone, Debug, Args)]
pub struct Daemon {
    /// Directory for persistent data [default: /var/lib/skep].
    #[arg(long, value_name = "DIR", env = DATA_ROOT_VARIABLE)]
    data_root: Option<PathBuf>,
    /// Directory for files that need not survive a reboot [default: /run/skep].
    #[arg(long, value_name = "DIR", env = EXEC_ROOT_VARIABLE)]
    exec_root: Option<PathBuf>,
    /// Sockets and ports to listen on: unix://PATH, or tcp://ADDRESS:PORT with TLS [default:
    /// unix://EXEC_ROOT/skep.sock].
    #[arg(short = 'H', long = "host", value_name = "ADDRESS")]
    hosts: Vec<String>,
    #[command(flatten)]
    tls: DaemonTls,
    /// Serve metrics for Prometheus on this address, e.g. 127.0.0.1:9323.
    #[arg(long, value_name = "ADDRESS")]
    metrics_addr: Option<String>,
    /// On a manager, send the audit log to this syslog server: udp://HOST, tcp://HOST or unix:///dev/log.
    #[arg(long, value_name = "ADDRESS")]
    audit_syslog: Option<String>,
    /// File for the daemon's process id [default: EXEC_ROOT/skep.pid].
    #[arg(short, long, value_name = "FILE")]
    pidfile: Option<PathBuf>,
    /// Configuration file in JSON, with dockerd's setting names [default: /etc/skep/daemon.json, if it exists].
    #[arg(long, value_name = "FILE")]
    config_file: Option<PathBuf>,
    /// Labels of the daemon, KEY=VALUE.
    #[arg(long = "label", value_name = "KEY=VALUE")]
    labels: Vec<String>,
    /// Generic resource of this node that services can reserve: KIND=NUMBER or KIND=NAME. Can be repeated.
    #[arg(long = "node-generic-resource", value_name = "KIND=VALUE")]
    generic: Vec<String>,
    /// Directory with CDI files, which describe devices [default: /etc/cdi and /var/run/cdi]. Can be repeated.
    #[arg(long = "cdi-spec-dir", value_name = "DIR")]
    cdi: Vec<PathBuf>,
    /// What to let through iptables, ufw and firewalld: open (containers and published ports), containers, or off
    /// [default: open on a new host].
    #[arg(long, value_name = "MODE")]
    firewall: Option<FirewallMode>,
    /// Limit for containers that do not set it, e.g. nofile=65536:1048576 [default: the daemon's own]. Can be repeated.
    #[arg(long = "default-ulimit", value_name = "NAME=SOFT[:HARD]", value_parser = ulimit)]
    ulimits: Vec<Ulimit>,
    /// Mirror of Docker Hub: https://HOST. Can be repeated; mirrors are tried in order.
    #[arg(long = "registry-mirror", value_name = "URL")]
    mirrors: Vec<String>,
    /// Registry that may use plain HTTP or an untrusted certificate: HOST[:PORT], or a network like
    /// 10.0.0.0/8. Can be repeated.
    #[arg(long = "insecure-registry", value_name = "REGISTRY")]
    insecure: Vec<String>,
    /// Maximum number of layers that a pull downloads at once [default: 3].
    #[arg(long, value_name = "NUMBER")]
    max_concurrent_downloads: Option<usize>,
    /// Maximum number of layers that a push uploads at once [default: 5].
    #[arg(long, value_name = "NUMBER")]
    max_concurrent_uploads: Option<usize>,
    /// Disk space for images, e.g. 20GB. Above it, unused images are removed, least recently used first
    /// [default: no limit].
    #[arg(long, value_name = "BYTES", value_parser = skep_model::units::parse_bytes)]
    image_budget: Option<u64>,
    /// How long the logs of tasks are kept after their rotation or removal, e.g. 30d; 0 keeps none [default: 7d].
    #[arg(long, value_name = "AGE", value_parser = age)]
    log_retention: Option<std::time::Duration>,
    /// Disk space for these logs, compressed. Above it, the services with the most lose their oldest [default: 1GB].
    #[arg(long, value_name = "BYTES", value_parser = skep_model::units::parse_bytes)]
    log_budget: Option<u64>,
    /// Log level: debug, info, warn, error or fatal [default: info].
    #[arg(short, long, value_name = "LEVEL")]
    log_level: Option<String>,
    /// Log format: text or json [default: text].
    #[arg(long, value_name = "FORMAT")]
    log_format: Option<String>,
    /// Log debug messages.
    #[arg(short = 'D', long)]
    debug: bool,
    /// Detach from the terminal's session.
    #[arg(long, hide = true)]
    background: bool,
    /// Only check the flags and the configuration file.
    #[arg(long, hide = true)]
    validate: bool,
}

/// The configuration file.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub struct ConfigFile {
    data_root: Option<PathBuf>,
    exec_root: Option<PathBuf>,
    hosts: Option<Vec<String>>,
    tlsverify: Option<bool>,
    tlscacert: Option<PathBuf>,
    tlscert: Option<PathBuf>,
    tlskey: Option<PathBuf>,
    metrics_addr: Option<String>,
    audit_syslog: Option<String>,
    pidfile: Option<PathBuf>,
    labels: Option<Vec<String>>,
    node_generic_resources: Option<Vec<String>>,
    cdi_spec_dirs: Option<Vec<PathBuf>>,
    firewall: Option<String>,
    default_ulimits: Option<BTreeMap<String, FileUlimit>>,
    registry_mirrors: Option<Vec<String>>,
    insecure_registries: Option<Vec<String>>,
    max_concurrent_downloads: Option<usize>,
    max_concurrent_uploads: Option<usize>,
    image_budget: Option<String>,
    log_retention: Option<String>,
    log_budget: Option<String>,
    log_level: Option<String>,
    log_format: Option<String>,
    debug: Option<bool>,
}

impl Daemon {
    /// Runs the daemon until it is stopped. `host` and `debug` are the global flags, given before `daemon`.
    pub fn run(mut self, host: Option<String>, debug: bool) -> Result<(), Failure> {
        let code = DaemonCode::get()?;
        (code.prepare)();
        if self.background {
            // Fails if this process already leads a session, which is fine.
            let _ = rustix::process::setsid();
        }
        if self.hosts.is_empty() {
            self.hosts.extend(host.filter(|host| !host.is_empty()));
        }
        self.debug |= debug;
        if self.validate {
            let checked = self.read().and_then(|options| (code.validate)(options).map_err(Failure::Invalid));
            return checked.map_err(|failure| {
                skep_terminal::output::warning(&failure.to_string());
                Failure::Ended(code.invalid_configuration)
            });
        }
        let options = self.clone().read()?;
        let reread = || self.clone().read().map_err(|failure| failure.to_string());
        (code.run)(options, &reread).map_err(|error| Failure::Invalid(format!("skep daemon: {error}")))
    }

    /// The options of a daemon without any flags.
    pub(crate) fn usual() -> Result<DaemonSettings, Failure> {
        let command = Self::augment_args(clap::Command::new("daemon"));
        let found = command.try_get_matches_from(["daemon"]).and_then(|found| Self::from_arg_matches(&found));
        found.map_err(|error| Failure::Invalid(error.to_string()))?.read()
    }

    /// The options from the flags and the configuration file as it is now.
    fn read(mut self) -> Result<DaemonSettings, Failure> {
        if self.config_file.is_none() && Path::new(CONFIG_FILE).exists() {
            self.config_file = Some(CONFIG_FILE.into());
        }
        let file = self.config_file.as_deref().map(read).transpose()?.unwrap_or_default();
        self.refuse_twice(&file)?;
        self.clone().options(file).map_err(|failure| {
            let flags_are_valid = self.clone().options(ConfigFile::default()).is_ok();
            match &self.config_file {
                Some(path) if flags_are_valid => in_file(path, failure),
                _ => failure,
            }
        })
    }

    fn options(self, file: ConfigFile) -> Result<DaemonSettings, Failure> {
        let exec_root = self.exec_root.or(file.exec_root).unwrap_or_else(|| EXEC_ROOT.into());
        let hosts = if self.hosts.is_empty() { file.hosts.unwrap_or_default() } else { self.hosts };
        let hosts = listening(hosts, &exec_root)?;
        let tls = self.tls.or(file.tlsverify, file.tlscacert, file.tlscert, file.tlskey)?;
        let labels = if self.labels.is_empty() { file.labels.unwrap_or_default() } else { self.labels };
        if let Some(label) =
            labels.iter().find(|label| label.split_once('=').is_none_or(|(key, _)| key.is_empty()))
        {
            return Err(Failure::Invalid(format!("'{label}' is not a label: use KEY=VALUE")));
        }
        let generic = if self.generic.is_empty() {
            file.node_generic_resources.unwrap_or_default()
        } else {
            self.generic
        };
        let generic = GenericResource::list(&generic).map_err(|error| Failure::Invalid(error.to_string()))?;
        let cdi_directories = match self.cdi.is_empty() {
            true => file.cdi_spec_dirs.unwrap_or_else(|| CDI.map(PathBuf::from).to_vec()),
            false => self.cdi,
        };
        let image_budget = in_text("image-budget", file.image_budget, parse_bytes)?;
        let log_retention = in_text("log-retention", file.log_retention, age)?;
        let log_budget = in_text("log-budget", file.log_budget, parse_bytes)?;
        let log_format = self.log_format.or(file.log_format).unwrap_or_else(|| "text".to_owned());
        Ok(DaemonSettings {
            data_root: self.data_root.or(file.data_root).unwrap_or_else(|| DATA_ROOT.into()),
            pidfile: self.pidfile.or(file.pidfile).unwrap_or_else(|| exec_root.join("skep.pid")),
            exec_root,
            hosts,
            tls,
            audit_syslog: self.audit_syslog.or(file.audit_syslog).filter(|address| !address.is_empty()),
            metrics_address: self.metrics_addr.or(file.metrics_addr).filter(|address| !address.is_empty()),
            labels,
            generic,
            cdi_directories,
            firewall: self.firewall.or(in_text("firewall", file.firewall, str::parse)?),
            default_ulimits: ulimits::checked(self.ulimits, file.default_ulimits)?,
            mirrors: given(self.mirrors, file.registry_mirrors),
            insecure_registries: given(self.insecure, file.insecure_registries),
            downloads: self.max_concurrent_downloads.or(file.max_concurrent_downloads),
            uploads: self.max_concurrent_uploads.or(file.max_concurrent_uploads),
            image_budget: self.image_budget.or(image_budget).unwrap_or_default(),
            log_retention: self.log_retention.or(log_retention),
            log_budget: self.log_budget.or(log_budget),
            log_level: known(
                "log-level",
                self.log_level.or(file.log_level),
                &["info", "debug", "warn", "error", "fatal"],
            )?,
            log_json: known("log-format", Some(log_format), &["text", "json"])? == "json",
            debug: self.debug || file.debug.unwrap_or_default(),
        })
    }

    /// Refuses settings given both as a flag and in the file, as dockerd does: they could contradict each
    /// other.
    fn refuse_twice(&self, file: &ConfigFile) -> Result<(), Failure> {
        let twice = [
            ("data-root", self.data_root.is_some() && file.data_root.is_some()),
            ("exec-root", self.exec_root.is_some() && file.exec_root.is_some()),
            ("hosts", !self.hosts.is_empty() && file.hosts.is_some()),
            ("tlsverify", self.tls.verify && file.tlsverify.is_some()),
            ("tlscacert", self.tls.ca.is_some() && file.tlscacert.is_some()),
            ("tlscert", self.tls.cert.is_some() && file.tlscert.is_some()),
            ("tlskey", self.tls.key.is_some() && file.tlskey.is_some()),
            ("audit-syslog", self.audit_syslog.is_some() && file.audit_syslog.is_some()),
            ("metrics-addr", self.metrics_addr.is_some() && file.metrics_addr.is_some()),
            ("pidfile", self.pidfile.is_some() && file.pidfile.is_some()),
            ("labels", !self.labels.is_empty() && file.labels.is_some()),
            ("node-generic-resources", !self.generic.is_empty() && file.node_generic_resources.is_some()),
            ("cdi-spec-dirs", !self.cdi.is_empty() && file.cdi_spec_dirs.is_some()),
            ("firewall", self.firewall.is_some() && file.firewall.is_some()),
            ("default-ulimits", !self.ulimits.is_empty() && file.default_ulimits.is_some()),
            ("registry-mirrors", !self.mirrors.is_empty() && file.registry_mirrors.is_some()),
            ("insecure-registries", !self.insecure.is_empty() && file.insecure_registries.is_some()),
            (
                "max-concurrent-downloads",
                self.max_concurrent_downloads.is_some() && file.max_concurrent_downloads.is_some(),
            ),
            (
                "max-concurrent-uploads",
                self.max_concurrent_uploads.is_some() && file.max_concurrent_uploads.is_some(),
            ),
            ("image-budget", self.image_budget.is_some() && file.image_budget.is_some()),
            ("log-retention", self.log_retention.is_some() && file.log_retention.is_some()),
            ("log-budget", self.log_budget.is_some() && file.log_budget.is_some()),
            ("log-level", self.log_level.is_some() && file.log_level.is_some()),
            ("log-format", self.log_format.is_some() && file.log_format.is_some()),
            ("debug", self.debug && file.debug.is_some()),
        ];
        let names: Vec<&str> = twice.iter().filter(|(_, twice)| *twice).map(|(name, _)| *name).collect();
        if names.is_empty() {
            return Ok(());
        }
        let file = self.config_file.as_deref().unwrap_or_else(|| Path::new("")).display();
        Err(Failure::Invalid(format!(
            "the following are given both as a flag and in {FILE_WORDS} {file}: {}; remove one of each",
            names.join(", ")
        )))
    }
}

/// The values of a repeated flag, or else those of the file.
fn given(flags: Vec<String>, file: Option<Vec<String>>) -> Vec<String> {
    if flags.is_empty() { file.unwrap_or_default() } else { flags }
}

/// The addresses to listen on. One is always a socket: commands on this host use it.
fn listening(mut hosts: Vec<String>, exec_root: &Path) -> Result<Vec<String>, Failure> {
    let is_socket = |host: &String| host.starts_with("unix:///");
    if let Some(host) = hosts.iter().find(|host| !is_socket(host) && !host.starts_with("tcp://")) {
        return Err(Failure::Invalid(format!(
            "cannot listen on '{host}': use unix:///path/to/skep.sock, or tcp://ADDRESS:PORT with TLS"
        )));
    }
    if !hosts.iter().any(is_socket) {
        hosts.push(format!("unix://{}/skep.sock", exec_root.display()));
    }
    Ok(hosts)
}

/// A setting that the configuration file has as text.
fn in_text<T>(
    key: &str,
    text: Option<String>,
    parse: fn(&str) -> Result<T, String>,
) -> Result<Option<T>, Failure> {
    text.as_deref().map(parse).transpose().map_err(|reason| Failure::Invalid(format!("{key}: {reason}")))
}

fn age(text: &str) -> Result<std::time::Duration, String> {
    parse_age(text).ok_or_else(|| format!("'{text}' is not a duration like 7d or 12h"))
}

/// A setting that is one of a few words, ignoring case. The first is the default.
fn known(key: &str, word: Option<String>, known: &[&str]) -> Result<String, Failure> {
    let word = word.unwrap_or_else(|| known.first().copied().unwrap_or_default().to_owned());
    if let Some(found) = known.iter().find(|known| known.eq_ignore_ascii_case(&word)) {
        return Ok((*found).to_owned());
    }
    Err(Failure::Invalid(format!("{key}: '{word}' is not one of {}", known.join(", "))))
}

fn read(path: &Path) -> Result<ConfigFile, Failure> {
    let text = read_text(path)?;
    if text.trim().is_empty() {
        return Ok(ConfigFile::default());
    }
    let mut json = serde_json::Deserializer::from_str(&text);
    let file = serde_path_to_error::deserialize(&mut json).map_err(|error| {
        let reported = if error.inner().is_data() { error.to_string() } else { error.inner().to_string() };
        let whole = "expected a whole number";
        in_file(path, reported.replace("expected usize", whole).replace("expected i64", whole))
    })?;
    json.end().map_err(|error| in_file(path, error))?;
    Ok(file)
}

fn in_file(path: &Path, reason: impl std::fmt::Display) -> Failure {
    Failure::Invalid(format!("{FILE_WORDS} {}: {reason}", path.display()))
}

#[cfg(test)]
#[path = "command_test.rs"]
mod tests;
