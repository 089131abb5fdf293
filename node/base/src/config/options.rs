//! The daemon's options.

use std::collections::BTreeMap;
use std::path::PathBuf;

use skep_engine::FirewallMode;
use skep_logstore::LogLimits;
use skep_model::{GenericResource, Ulimit};

use crate::error::DaemonError;

/// The daemon's options.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DaemonOptions {
    /// Directory for permanent data.
    pub data_root: PathBuf,
    /// Directory for state that may be lost at a reboot.
    pub exec_root: PathBuf,
    /// Sockets and ports to serve the API on, `unix:///path` and `tcp://address:port`.
    pub hosts: Vec<String>,
    /// Certificates for the ports.
    pub tls: Option<TlsFiles>,
    /// Where metrics are served, `host:port`.
    pub metrics_address: Option<String>,
    /// The syslog server to which a manager sends the audit log.
    pub audit_syslog: Option<String>,
    /// File for the daemon's process id.
    pub pidfile: PathBuf,
    /// The daemon's labels, `key=value`.
    pub labels: Vec<String>,
    /// Generic resources that the operator declares for this node.
    pub generic: Vec<GenericResource>,
    /// Directories with files that describe devices (Container Device Interface). Those of a later one win.
    pub cdi_directories: Vec<PathBuf>,
    /// What is let through the host's other firewalls; none for this host's default.
    pub firewall: Option<FirewallMode>,
    /// Limits for processes whose container does not set them.
    pub default_ulimits: Vec<Ulimit>,
    /// Settings for access to registries.
    pub registries: skep_registry::Settings,
    /// Limits for parallel transfers of layers.
    pub transfers: skep_transfer::TransferSettings,
    /// Disk budget for the node's images in bytes; 0 means unlimited.
    pub image_budget: u64,
    /// How much of the logs of tasks the node keeps.
    pub log_limits: LogLimits,
    /// The lowest level of messages to log.
    pub log_level: String,
    /// True when log lines are JSON objects.
    pub log_json: bool,
    /// True if debug messages are logged, regardless of the level.
    pub debug: bool,
}

impl DaemonOptions {
    /// Checks the settings that are still text, as a start would.
    ///
    /// # Errors
    /// If one is malformed.
    pub fn validate(&self) -> Result<(), DaemonError> {
        labels(&self.labels)?;
        skep_registry::Registries::new(self.registries.clone())?;
        Ok(())
    }

    /// The lowest level of messages that are logged.
    pub fn lowest_level(&self) -> &str {
        if self.debug { "debug" } else { &self.log_level }
    }
}

/// The files with the certificates for TCP ports, in PEM format.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TlsFiles {
    /// The CA that signs the clients' certificates.
    pub ca: PathBuf,
    /// The daemon's certificate.
    pub cert: PathBuf,
    /// The key of the daemon's certificate.
    pub key: PathBuf,
}

/// The node's settings that can change while it runs.
#[derive(Clone, Debug)]
pub struct Settings {
    pub labels: Vec<String>,
    pub debug: bool,
    /// 0 means unlimited.
    pub image_budget_bytes: u64,
}

impl From<&DaemonOptions> for Settings {
    fn from(options: &DaemonOptions) -> Self {
        Self {
            labels: options.labels.clone(),
            debug: options.debug,
            image_budget_bytes: options.image_budget,
        }
    }
}

/// Splits labels into key and value.
pub fn labels(texts: &[String]) -> Result<BTreeMap<String, String>, DaemonError> {
    let pair = |text: &String| match text.split_once('=') {
        Some((key, value)) if !key.is_empty() => Ok((key.to_owned(), value.to_owned())),
        _ => Err(DaemonError::Option(format!("'{text}' is not a label: write KEY=VALUE"))),
    };
    texts.iter().map(pair).collect()
}
