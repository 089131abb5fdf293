//! The top level of a service's spec.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use skep_model as model;

use super::{
    Canary, Dependency, EndpointSpec, Route, Schedule, ServiceMode, Step, TaskSpec, UpdateConfig,
    VolumePolicy, filled,
};
use crate::Unsupported;

/// The settings of a service.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ServiceSpec {
    pub name: String,
    pub labels: Option<BTreeMap<String, String>>,
    pub task_template: TaskSpec,
    /// The number of tasks.
    pub mode: Option<ServiceMode>,
    /// How clients reach it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub endpoint_spec: Option<EndpointSpec>,
    /// How tasks are updated to a new spec; the defaults if none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub update_config: Option<UpdateConfig>,
    /// How tasks are returned to the previous spec; the defaults if none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rollback_config: Option<UpdateConfig>,
    /// The services that must be ready before its tasks start. Docker does not have this field.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub depends_on: Option<Vec<Dependency>>,
    /// What runs once for each new version, before its tasks. Docker does not have this field.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pre_start: Option<Vec<Step>>,
    /// When a job runs. Docker does not have this field.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub schedule: Option<Schedule>,
    /// The URLs under which the nodes' proxies offer it. Docker does not have this field, nor the next.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub routes: Option<Vec<Route>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub canary: Option<Canary>,
    /// The backups, copies and failover of its volumes. Docker does not have this field.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub volume_policies: Option<Vec<VolumePolicy>>,
}

impl From<&model::ServiceSpec> for ServiceSpec {
    fn from(spec: &model::ServiceSpec) -> Self {
        Self {
            name: spec.name.clone(),
            labels: Some(spec.labels.clone()),
            task_template: TaskSpec::from(&spec.task),
            mode: Some(ServiceMode::from(spec.mode)),
            endpoint_spec: Some(EndpointSpec::from(&spec.endpoint)),
            update_config: spec.update.as_ref().map(UpdateConfig::from),
            rollback_config: spec.rollback.as_ref().map(UpdateConfig::from),
            depends_on: filled(spec.depends_on.iter().map(Dependency::from).collect()),
            pre_start: filled(spec.pre_start.iter().map(Step::from).collect()),
            schedule: spec.schedule.as_deref().map(Schedule::from),
            routes: filled(spec.routes.iter().map(Route::from).collect()),
            canary: spec.canary.map(Canary::from),
            volume_policies: filled(spec.volume_policies.iter().map(VolumePolicy::from).collect()),
        }
    }
}

impl TryFrom<ServiceSpec> for model::ServiceSpec {
    type Error = Unsupported;

    fn try_from(spec: ServiceSpec) -> Result<Self, Unsupported> {
        Ok(Self {
            name: spec.name,
            labels: spec.labels.unwrap_or_default(),
            task: spec.task_template.try_into()?,
            mode: spec.mode.map(TryInto::try_into).transpose()?.unwrap_or_default(),
            endpoint: spec.endpoint_spec.map(TryInto::try_into).transpose()?.unwrap_or_default(),
            update: spec.update_config.map(|config| config.into_model("UpdateConfig")).transpose()?,
            rollback: spec.rollback_config.map(|config| config.into_model("RollbackConfig")).transpose()?,
            depends_on: spec
                .depends_on
                .into_iter()
                .flatten()
                .map(TryInto::try_into)
                .collect::<Result<_, _>>()?,
            pre_start: spec.pre_start.into_iter().flatten().map(Into::into).collect(),
            schedule: spec.schedule.map(TryInto::try_into).transpose()?.map(Box::new),
            routes: spec.routes.into_iter().flatten().map(TryInto::try_into).collect::<Result<_, _>>()?,
            canary: spec.canary.map(Into::into),
            volume_policies: spec
                .volume_policies
                .into_iter()
                .flatten()
                .map(TryInto::try_into)
                .collect::<Result<_, _>>()?,
        })
    }
}
