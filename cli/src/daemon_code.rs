//! Connects the commands to the daemon's crates.

use skep_api::backup_catalog;
use skep_commands::{DaemonCode, DaemonSettings, SavedSwarm, TlsPaths};
use skep_node::{DaemonOptions, LogLimits, RegistrySettings, TlsFiles, TransferSettings};

/// Directories with certificates for registries, one subdirectory for each registry: Skep's own, then Docker's.
const CERTIFICATES: [&str; 2] = ["/etc/skep/certs.d", "/etc/docker/certs.d"];

pub(crate) const CODE: DaemonCode = DaemonCode {
    prepare: skep_node::limit_thread_caches,
    run: |settings, reread| {
        skep_node::run(options(settings), &|| reread().map(options)).map_err(|error| error.to_string())
    },
    validate: |settings| options(settings).validate().map_err(|error| error.to_string()),
    invalid_configuration: skep_node::INVALID_CONFIGURATION,
    purge: |settings, keep_data| {
        Box::pin(async move {
            skep_node::purge(&options(settings), keep_data).await.map_err(|error| error.to_string())
        })
    },
    repositories: |target, key, volume| backup_catalog::repositories(target, key, volume, None),
    backups: backup_catalog::backups,
    choose_backup: backup_catalog::choose,
    read_swarm: |target, key, id, scratch| {
        let mut saved = skep_data::read_swarm(target, key, id, scratch)?;
        let (target, state, images) = (saved.target.clone(), saved.state.clone(), saved.images.take());
        Ok(SavedSwarm { time: saved.time, target, state, images, owner: Box::new(saved) })
    },
};

fn options(settings: DaemonSettings) -> DaemonOptions {
    let (transfers, log_limits) = (TransferSettings::default(), LogLimits::default());
    DaemonOptions {
        data_root: settings.data_root,
        exec_root: settings.exec_root,
        hosts: settings.hosts,
        tls: settings.tls.map(|TlsPaths { ca, cert, key }| TlsFiles { ca, cert, key }),
        metrics_address: settings.metrics_address,
        audit_syslog: settings.audit_syslog,
        pidfile: settings.pidfile,
        labels: settings.labels,
        generic: settings.generic,
        cdi_directories: settings.cdi_directories,
        firewall: settings.firewall,
        default_ulimits: settings.default_ulimits,
        registries: RegistrySettings {
            mirrors: settings.mirrors,
            insecure: settings.insecure_registries,
            certificates: CERTIFICATES.map(Into::into).to_vec(),
        },
        transfers: TransferSettings {
            downloads: settings.downloads.unwrap_or(transfers.downloads),
            uploads: settings.uploads.unwrap_or(transfers.uploads),
        },
        image_budget: settings.image_budget,
        log_limits: LogLimits {
            age: settings.log_retention.unwrap_or(log_limits.age),
            bytes: settings.log_budget.unwrap_or(log_limits.bytes),
        },
        log_level: settings.log_level,
        log_json: settings.log_json,
        debug: settings.debug,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn limits_that_are_not_set_have_the_daemons_defaults() {
        let options =
            options(DaemonSettings { downloads: Some(2), log_budget: Some(7), ..DaemonSettings::default() });
        assert_eq!((options.transfers.downloads, options.transfers.uploads), (2, 5));
        assert_eq!(options.log_limits, LogLimits { bytes: 7, ..LogLimits::default() });
    }
}
