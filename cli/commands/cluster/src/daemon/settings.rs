//! What the daemon's flags and its configuration file say together.

use std::path::PathBuf;
use std::time::Duration;

use skep_model::{FirewallMode, GenericResource, Ulimit};

/// The fields are those of the daemon's `DaemonOptions`. A limit that is none has the daemon's default.
#[derive(Clone, Debug, Default)]
pub struct DaemonSettings {
    pub data_root: PathBuf,
    pub exec_root: PathBuf,
    pub hosts: Vec<String>,
    pub tls: Option<TlsPaths>,
    pub metrics_address: Option<String>,
    pub audit_syslog: Option<String>,
    pub pidfile: PathBuf,
    pub labels: Vec<String>,
    pub generic: Vec<GenericResource>,
    pub cdi_directories: Vec<PathBuf>,
    pub firewall: Option<FirewallMode>,
    pub default_ulimits: Vec<Ulimit>,
    pub mirrors: Vec<String>,
    pub insecure_registries: Vec<String>,
    pub downloads: Option<usize>,
    pub uploads: Option<usize>,
    pub image_budget: u64,
    pub log_retention: Option<Duration>,
    pub log_budget: Option<u64>,
    pub log_level: String,
    pub log_json: bool,
    pub debug: bool,
}

/// The files for the daemon's TCP ports.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TlsPaths {
    pub ca: PathBuf,
    pub cert: PathBuf,
    pub key: PathBuf,
}
