//! Access to secrets, configs and records of deleted tasks in a view.

use std::sync::Arc;

use skep_model::{Config, ConfigId, Kind, ObjectKey, Secret, SecretId, TaskId, TaskRecord};

use crate::reads::View;
use crate::view::{FindError, by_prefix};

impl View {
    /// One secret.
    pub fn secret(&self, id: SecretId) -> Option<&Arc<Secret>> {
        self.reading_one(ObjectKey::Secret(id)).secrets.get(&id)
    }

    /// The secret of this name.
    pub fn secret_named(&self, name: &str) -> Option<&Arc<Secret>> {
        match self.named(Kind::Secret, name)? {
            ObjectKey::Secret(id) => self.secret(id),
            _ => None,
        }
    }

    /// All secrets, by id.
    pub fn secrets(&self) -> impl Iterator<Item = &Arc<Secret>> {
        self.reading(&[Kind::Secret]).secrets.values()
    }

    /// Finds a secret by id, name or unique prefix of its id, in this order.
    ///
    /// # Errors
    /// If no secret matches, or more than one.
    pub fn find_secret(&self, reference: &str) -> Result<&Arc<Secret>, FindError> {
        let exact = reference.parse().ok().and_then(|id| self.secret(id));
        let named = exact.or_else(|| self.secret_named(reference));
        named.map_or_else(
            || {
                by_prefix(
                    Kind::Secret,
                    reference,
                    self.secrets(),
                    |secret| secret.id,
                    |secret| secret.spec.name.clone(),
                )
            },
            Ok,
        )
    }

    /// One config.
    pub fn config(&self, id: ConfigId) -> Option<&Arc<Config>> {
        self.reading_one(ObjectKey::Config(id)).configs.get(&id)
    }

    /// The config of this name.
    pub fn config_named(&self, name: &str) -> Option<&Arc<Config>> {
        match self.named(Kind::Config, name)? {
            ObjectKey::Config(id) => self.config(id),
            _ => None,
        }
    }

    /// All configs, by id.
    pub fn configs(&self) -> impl Iterator<Item = &Arc<Config>> {
        self.reading(&[Kind::Config]).configs.values()
    }

    /// Finds a config by id, name or unique prefix of its id, in this order.
    ///
    /// # Errors
    /// If no config matches, or more than one.
    pub fn find_config(&self, reference: &str) -> Result<&Arc<Config>, FindError> {
        let exact = reference.parse().ok().and_then(|id| self.config(id));
        let named = exact.or_else(|| self.config_named(reference));
        named.map_or_else(
            || {
                by_prefix(
                    Kind::Config,
                    reference,
                    self.configs(),
                    |config| config.id,
                    |config| config.spec.name.clone(),
                )
            },
            Ok,
        )
    }

    /// The record of a deleted task.
    pub fn task_record(&self, id: TaskId) -> Option<&Arc<TaskRecord>> {
        self.reading_one(ObjectKey::TaskRecord(id)).records.get(&id)
    }

    /// Number of records of deleted tasks.
    pub fn task_record_count(&self) -> usize {
        self.reading(&[Kind::TaskRecord]).records.len()
    }

    /// All records of deleted tasks, sorted by task id.
    pub fn task_records(&self) -> impl Iterator<Item = &Arc<TaskRecord>> {
        self.reading(&[Kind::TaskRecord]).records.values()
    }
}
