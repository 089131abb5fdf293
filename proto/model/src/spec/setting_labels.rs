//! The labels that stand for settings which Docker's API has no fields for. `docker stack deploy` sends only the labels of its
//! file, so an update that leaves one out keeps it.

use crate::{
    ADDRESSES_LABEL, BACKUP_EXCLUDE_LABEL, BACKUP_INCLUDE_LABEL, COMPOSE_LABEL, Conventions,
    DISPOSABLE_LABEL, HOME_LABEL, KEEP_DATA_LABEL, PROJECT_NODE_LABEL, PROJECT_PATHS_LABEL, ProjectFile,
    RELATIVE_PATHS_LABEL, SUSPENDED_LABEL, ServiceSpec,
};

/// An update removes one of these by giving it an empty value.
pub const SETTING_LABELS: [&str; 12] = [
    ADDRESSES_LABEL,
    BACKUP_EXCLUDE_LABEL,
    BACKUP_INCLUDE_LABEL,
    COMPOSE_LABEL,
    DISPOSABLE_LABEL,
    HOME_LABEL,
    KEEP_DATA_LABEL,
    PROJECT_NODE_LABEL,
    PROJECT_PATHS_LABEL,
    ProjectFile::KEPT_LABEL,
    RELATIVE_PATHS_LABEL,
    SUSPENDED_LABEL,
];

impl ServiceSpec {
    /// What an update to this spec means for a service that has the `current` one.
    #[must_use]
    pub fn with_setting_labels_of(mut self, current: &Self) -> Self {
        for key in SETTING_LABELS {
            match self.labels.get(key) {
                Some(value) if value.is_empty() => drop(self.labels.remove(key)),
                None if key != SUSPENDED_LABEL || self.schedule.is_some() => self.copy_label(key, current),
                _ => {}
            }
        }
        self
    }

    /// Lets a service of a project keep its data and its host names under a file that says nothing about those.
    pub fn inherit_project_labels(&mut self, deployed: &Self) {
        if !self.labels.contains_key(COMPOSE_LABEL) && deployed.conventions() != Conventions::default() {
            self.copy_label(COMPOSE_LABEL, deployed);
        }
        if !self.labels.contains_key(KEEP_DATA_LABEL) {
            self.inherit_data_labels(deployed);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn labelled(labels: &[(&str, &str)]) -> ServiceSpec {
        let labels = labels.iter().map(|(key, value)| ((*key).into(), (*value).into())).collect();
        ServiceSpec { labels, ..ServiceSpec::default() }
    }

    #[test]
    fn a_setting_stays_until_it_is_changed_or_emptied_and_other_labels_do_not() {
        let current =
            labelled(&[(KEEP_DATA_LABEL, "true"), (COMPOSE_LABEL, "true"), (HOME_LABEL, "a"), ("team", "x")]);
        let sent = labelled(&[(COMPOSE_LABEL, "false"), (HOME_LABEL, "")]);
        assert_eq!(
            sent.with_setting_labels_of(&current),
            labelled(&[(KEEP_DATA_LABEL, "true"), (COMPOSE_LABEL, "false")])
        );
    }
}
