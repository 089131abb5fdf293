//! Service flags for mounts, secrets and configs.

use clap::Args;
use skep_model::{ConfigReference, Mount, SecretReference, ServiceSpec};

use super::data_flag::{config, secret};
use super::lists::{put_items, remove_items};
use crate::mount_flag;

/// Mounts, secrets and configs of a new service.
#[derive(Debug, Args)]
pub(crate) struct DataFlags {
    /// Attach a filesystem mount to the service: type=volume|bind|tmpfs,source=...,target=...
    #[arg(long, value_name = "FIELDS", value_parser = mount_flag::model)]
    mount: Vec<Mount>,
    /// Specify secrets to expose to the service.
    #[arg(long, value_name = "SECRET|source=SECRET,target=PATH,uid=,gid=,mode=", value_parser = secret)]
    secret: Vec<SecretReference>,
    /// Specify configurations to expose to the service.
    #[arg(long, value_name = "CONFIG|source=CONFIG,target=PATH,uid=,gid=,mode=", value_parser = config)]
    config: Vec<ConfigReference>,
}

/// Changes to the mounts, secrets and configs of a service.
#[derive(Debug, Args)]
pub(crate) struct DataChanges {
    /// Add or update a mount on a service.
    #[arg(long, value_name = "FIELDS", value_parser = mount_flag::model)]
    mount_add: Vec<Mount>,
    /// Remove a mount by its target path.
    #[arg(long, value_name = "PATH")]
    mount_rm: Vec<String>,
    /// Add or update a secret on a service.
    #[arg(long, value_name = "SECRET|source=SECRET,target=PATH,uid=,gid=,mode=", value_parser = secret)]
    secret_add: Vec<SecretReference>,
    /// Remove a secret.
    #[arg(long, value_name = "SECRET")]
    secret_rm: Vec<String>,
    /// Add or update a config file on a service.
    #[arg(long, value_name = "CONFIG|source=CONFIG,target=PATH,uid=,gid=,mode=", value_parser = config)]
    config_add: Vec<ConfigReference>,
    /// Remove a configuration file.
    #[arg(long, value_name = "CONFIG")]
    config_rm: Vec<String>,
}

impl DataFlags {
    pub(crate) fn apply(&self, spec: &mut ServiceSpec) {
        let container = &mut spec.task.container;
        container.mounts.extend(self.mount.iter().cloned());
        container.secrets.extend(self.secret.iter().cloned());
        container.configs.extend(self.config.iter().cloned());
    }
}

impl DataChanges {
    pub(crate) fn apply(&self, spec: &mut ServiceSpec) {
        let container = &mut spec.task.container;
        let mut mount_rm = self.mount_rm.clone();
        for file in container.project_files.extract_if(.., |file| self.mount_rm.contains(&file.target)) {
            // Only one with an original on a node has a mount too.
            mount_rm.retain(|target| file.node.is_some() || *target != file.target);
        }
        remove_items("--mount-rm", &mut container.mounts, &mount_rm, |mount, gone| mount.target == *gone);
        put_items(&mut container.mounts, &self.mount_add, |mount| mount.target.clone());
        let is = |gone: &String, name: &str, id: Option<String>| {
            gone == name || id.is_some_and(|id| !gone.is_empty() && id.starts_with(gone))
        };
        remove_items("--secret-rm", &mut container.secrets, &self.secret_rm, |own, gone| {
            is(gone, &own.name, own.id.map(|id| id.to_string()))
        });
        put_items(&mut container.secrets, &self.secret_add, |own| (own.name.clone(), own.file.path.clone()));
        remove_items("--config-rm", &mut container.configs, &self.config_rm, |own, gone| {
            is(gone, &own.name, own.id.map(|id| id.to_string()))
        });
        put_items(&mut container.configs, &self.config_add, |own| (own.name.clone(), own.file.path.clone()));
        let mounted: Vec<String> = spec.named_volumes().map(|(_, volume)| volume.name.clone()).collect();
        spec.volume_policies.retain(|policy| policy.is_for_all_data() || mounted.contains(&policy.volume));
    }
}
