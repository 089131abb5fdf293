//! What a deployment or rollback changes, in the words of stack files. Docker's API does not have this.

use serde::{Deserialize, Serialize};

/// What a call would do: the answer when it is made below `/plan`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ChangePlan {
    pub steps: Vec<PlanStep>,
    /// The steps show them too.
    pub findings: Vec<crate::ChangeFinding>,
    pub warnings: Vec<String>,
}

/// What happens to one service, network, secret or config.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct PlanStep {
    /// `create`, `update`, `remove` or `keep`.
    pub action: String,
    /// `service`, `network`, `secret`, `config`, `stack` or `node`.
    pub kind: String,
    pub name: String,
    /// Number of tasks that are replaced.
    pub restarts: u64,
    /// What may lose data or interrupt the service, apart from the dangers of single settings.
    pub dangers: Vec<String>,
    pub notes: Vec<String>,
    /// Dangerous ones first.
    pub changes: Vec<SettingChange>,
}

/// One setting of a service.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Setting {
    /// The key in a stack file, e.g. `deploy.replicas`.
    pub field: String,
    /// Tells apart the items of a list, e.g. the name of a variable.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub item: String,
    pub value: String,
    /// Whether the value may be a password. Contents of secrets are never here.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub sensitive: bool,
}

/// A setting that differs.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct SettingChange {
    /// As in [`Setting`].
    pub field: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub item: String,
    /// None if it is added.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub before: Option<String>,
    /// None if it is removed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub after: Option<String>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub sensitive: bool,
    /// Whether it undoes a change that was made by hand since the last deployment.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub by_hand: bool,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub danger: String,
}

impl PlanStep {
    /// Replaces the values that may be passwords.
    pub fn hide_values(&mut self) {
        let changes = self.changes.iter_mut().filter(|change| change.sensitive);
        changes
            .flat_map(|it| it.before.iter_mut().chain(&mut it.after))
            .for_each(|value| *value = "(hidden)".into());
    }

    /// All dangers, also those of its settings.
    pub fn all_dangers(&self) -> impl Iterator<Item = &String> {
        self.dangers
            .iter()
            .chain(self.changes.iter().map(|change| &change.danger).filter(|it| !it.is_empty()))
    }
}
