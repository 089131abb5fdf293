//! Requests and answers about stacks, which Docker's API does not have.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use skep_model::StackContent;

use crate::{AuthConfig, ContentSpec, NetworkCreate, ServiceSpec, Unsupported, rfc3339};

/// The body of `PUT /stacks/{name}`: a whole stack, deployed in one transaction.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct StackDeploy {
    /// Its services, with full names.
    pub services: Vec<ServiceSpec>,
    /// Its networks, with full names.
    pub networks: Vec<NetworkCreate>,
    /// Its secrets, with full names. Answers do not include `Data`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub secrets: Vec<ContentSpec>,
    /// Its configs, with full names. Answers do not include `Data`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub configs: Vec<ContentSpec>,
    /// Registry logins by the services' full names. Answers do not include them.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub registry_logins: BTreeMap<String, AuthConfig>,
    /// More logins by the services' full names, for `pre_start` steps with images of other registries.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub step_logins: BTreeMap<String, Vec<AuthConfig>>,
    /// True to remove services of the stack that are not listed.
    pub prune: bool,
    /// The full names of the services whose tasks are replaced even if nothing has changed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub recreate: Vec<String>,
    /// The full names of the services that are in the file, but not part of this deployment.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub left_out: Vec<String>,
    /// What happens if the deployment fails.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub release: Option<crate::ReleasePolicy>,
    /// For the history.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub message: String,
    /// The request is refused unless the stack is at this revision; 0 for a stack that must not exist yet.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub if_revision: Option<u64>,
    /// The request is refused if it would undo what was begun after this ticket was taken.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ticket: Option<StackTicket>,
    /// Whether the revision succeeds although services fail their first health checks.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub accepts_unhealthy: bool,
    /// If set, the services get a home: one node, on which they run unless they ask for more.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub origin: Option<StackOrigin>,
    /// If set, the stack is a project of `skep up`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub project: Option<crate::StackProject>,
    /// The full names of the services whose numbers of replicas are not those of the file.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub scaled: Vec<String>,
    /// Paths to read, as `GET /batch` does, if no service changes.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub reads: Vec<String>,
}

/// Where the deployment of a project comes from.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct StackOrigin {
    /// The node that the client talks to.
    #[serde(rename = "NodeID")]
    pub node_id: String,
    /// Whether the client runs on that node.
    pub local: bool,
}

/// The answer to `GET /stacks/{name}/ticket`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct StackTicket {
    pub revision: u64,
    /// The manager's clock, in nanoseconds since 1970.
    pub time_nano: u64,
}

/// The result of a deployment for a stack's secrets or configs. All names are full names.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ContentsDeployed {
    /// New ones.
    pub created: Vec<String>,
    /// Those with new content.
    pub updated: Vec<String>,
    /// Removed ones.
    pub removed: Vec<String>,
}

/// The result of a deployment. All names are full names.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct StackDeployed {
    /// Number of the stack's revision, from 1.
    pub revision: u64,
    /// New services.
    pub created: Vec<String>,
    /// Changed services.
    pub updated: Vec<String>,
    /// Services without changes.
    pub unchanged: Vec<String>,
    /// Removed services.
    pub removed: Vec<String>,
    /// Services of the stack that are not in the request but were kept.
    pub kept: Vec<String>,
    /// New networks.
    pub networks: Vec<String>,
    /// The result for its secrets.
    pub secrets: ContentsDeployed,
    /// The result for its configs.
    pub configs: ContentsDeployed,
    /// Warnings for the user.
    pub warnings: Vec<String>,
    /// What else was decided for the user.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
    /// The changed services that get other containers.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub replaced: Vec<String>,
    /// The answers to the request's `Reads`; empty if they were not made.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub reads: Vec<crate::BatchAnswer>,
    /// Whether the revision is new, and its outcome in the history says how the change ends.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub recorded: bool,
}

/// The answer to `POST /stacks/{name}/plan`: what a deployment would do.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct StackPlan {
    /// The same fields as after a deployment.
    #[serde(flatten)]
    pub result: StackDeployed,
    /// For each changed service, its changed fields with their old and new values.
    pub changes: BTreeMap<String, Vec<String>>,
    /// The whole specs of each service that is created, changed or removed.
    pub specs: BTreeMap<String, crate::SpecChange>,
    /// The revision that it was planned on, for `IfRevision`.
    pub base_revision: u64,
    /// All of it in the words of stack files, dangerous steps first.
    pub steps: Vec<crate::PlanStep>,
    /// The steps show them too.
    pub findings: Vec<crate::ChangeFinding>,
    /// Whether the builds of this deployment may keep the images that run, if their source is unchanged.
    pub may_reuse_images: bool,
}

/// An entry of `GET /stacks`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct StackSummary {
    pub name: String,
    /// Number of its services.
    pub services: u64,
    /// Number of its current revision.
    pub revision: u64,
    /// `deployed`, `deploying`, `rolling back`, `paused`, `mixed`, `rolled back` or `failed`.
    pub status: String,
    /// What is wrong, if anything.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub reason: String,
}

/// The answer to `GET /stacks/{name}`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct StackInspect {
    /// The same fields as in the list.
    #[serde(flatten)]
    pub summary: StackSummary,
    /// When it was first deployed; Docker's zero time if it exists only through labels.
    pub created_at: String,
    /// When it was last deployed.
    pub updated_at: String,
    /// The most recently deployed spec; none if it exists only through labels.
    pub spec: Option<StackDeploy>,
}

/// The answer to `DELETE /stacks/{name}`. All names are full names.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct StackRemoved {
    pub services: Vec<String>,
    pub networks: Vec<String>,
    /// Which of the networks stay for now, and why.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// Its secrets, except those that other services use.
    pub secrets: Vec<String>,
    /// Its configs, except those that other services use.
    pub configs: Vec<String>,
}

impl StackDeploy {
    /// A request to deploy this spec.
    pub fn new(spec: &skep_model::StackSpec, prune: bool) -> Self {
        let whole = |held: &StackContent| ContentSpec::new(&held.spec, &held.content.0);
        Self {
            secrets: spec.secrets.iter().map(whole).collect(),
            configs: spec.configs.iter().map(whole).collect(),
            prune,
            ..Self::shown(spec)
        }
    }

    /// The spec without the contents of secrets and configs.
    fn shown(spec: &skep_model::StackSpec) -> Self {
        let without_data = |held: &StackContent| ContentSpec::from(&held.spec);
        Self {
            services: spec.services.iter().map(ServiceSpec::from).collect(),
            networks: spec.networks.iter().map(NetworkCreate::from).collect(),
            secrets: spec.secrets.iter().map(without_data).collect(),
            configs: spec.configs.iter().map(without_data).collect(),
            release: spec.release.map(Into::into),
            ..Self::default()
        }
    }

    /// The spec of the stack with this name.
    ///
    /// # Errors
    /// If it contains something unsupported.
    pub fn into_spec(self, name: &str) -> Result<skep_model::StackSpec, Unsupported> {
        Ok(skep_model::StackSpec {
            name: name.to_owned(),
            services: self.services.into_iter().map(TryInto::try_into).collect::<Result<_, _>>()?,
            networks: self.networks.into_iter().map(TryInto::try_into).collect::<Result<_, _>>()?,
            secrets: self.secrets.iter().map(stack_content).collect::<Result<_, _>>()?,
            configs: self.configs.iter().map(stack_content).collect::<Result<_, _>>()?,
            release: self.release.map(TryInto::try_into).transpose()?,
        })
    }
}

fn stack_content(held: &ContentSpec) -> Result<StackContent, Unsupported> {
    Ok(StackContent { spec: held.try_into()?, content: held.content()? })
}

impl StackInspect {
    /// Describes a stack. If it exists only through labels, `stack` is none.
    pub fn new(summary: StackSummary, stack: Option<&skep_model::Stack>) -> Self {
        let meta = stack.map(|stack| stack.meta).unwrap_or_default();
        Self {
            summary,
            created_at: rfc3339(meta.created_at),
            updated_at: rfc3339(meta.updated_at),
            spec: stack.map(|stack| StackDeploy::shown(&stack.spec)),
        }
    }
}

#[cfg(test)]
mod tests {
    use skep_model::{Content, ContentSpec, StackSpec};

    use super::*;

    #[test]
    fn contents_are_sent_but_not_shown() {
        let held = |name: &str| StackContent {
            spec: ContentSpec { name: name.into(), ..ContentSpec::default() },
            content: Content(b"hidden".to_vec()),
        };
        let spec = StackSpec {
            name: "app".into(),
            secrets: vec![held("key")],
            configs: vec![held("site")],
            ..StackSpec::default()
        };
        let sent = serde_json::to_string(&StackDeploy::new(&spec, true)).unwrap();
        let read: StackDeploy = serde_json::from_str(&sent).unwrap();
        assert_eq!(read.into_spec("app").unwrap(), spec);
        let shown = serde_json::to_string(&StackDeploy::shown(&spec)).unwrap();
        assert!(sent.contains("aGlkZGVu") && !shown.contains("Data") && shown.contains("key"), "{shown}");
    }
}
