//! Applies the settings of a changed configuration file to the running daemon.

use skep_node_base::config::options::DaemonOptions;
use skep_node_base::config::options::labels;
use skep_node_base::error::DaemonError;
use skep_node_base::state::node::Node;
use skep_runtime::telemetry;

/// Applies what can change while the daemon runs. Returns the names of the other settings that differ from those
/// that the daemon was started with.
///
/// # Errors
/// When a setting is malformed. Nothing has changed then.
pub(crate) fn apply(
    node: &Node,
    started: &DaemonOptions,
    new: &DaemonOptions,
) -> Result<Vec<&'static str>, DaemonError> {
    let labels = labels(&new.labels)?;
    node.transfers.registries().change(new.registries.clone())?;
    telemetry::change(new.lowest_level()).map_err(DaemonError::Option)?;
    node.transfers.limit(new.transfers);
    node.setup.engine.labels.set(labels);
    node.setup.engine.kept_logs.set_limits(new.log_limits);
    node.settings.set(new.into());
    Ok(needing_a_restart(started, new))
}

fn needing_a_restart(started: &DaemonOptions, new: &DaemonOptions) -> Vec<&'static str> {
    let settings = [
        ("data-root", started.data_root != new.data_root),
        ("exec-root", started.exec_root != new.exec_root),
        ("hosts", started.hosts != new.hosts),
        ("audit-syslog", started.audit_syslog != new.audit_syslog),
        ("metrics-addr", started.metrics_address != new.metrics_address),
        ("pidfile", started.pidfile != new.pidfile),
        ("node-generic-resources", started.generic != new.generic),
        ("cdi-spec-dirs", started.cdi_directories != new.cdi_directories),
        ("firewall", started.firewall != new.firewall),
        ("default-ulimits", started.default_ulimits != new.default_ulimits),
        ("log-format", started.log_json != new.log_json),
    ];
    settings.into_iter().filter(|(_, differs)| *differs).map(|(name, _)| name).collect()
}
