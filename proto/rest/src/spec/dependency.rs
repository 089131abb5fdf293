//! Start-up dependencies between services.

use serde::{Deserialize, Serialize};
use skep_model as model;

use crate::Unsupported;

/// A service that must be ready before the tasks of another one start.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Dependency {
    /// The other service's full name.
    pub service: String,
    /// `service_started`, `service_healthy` or `service_completed_successfully`.
    pub condition: String,
    /// False if tasks also start while the other service does not exist.
    pub required: bool,
}

impl Default for Dependency {
    fn default() -> Self {
        let condition = model::DependencyCondition::default().to_string();
        Self { service: String::new(), condition, required: true }
    }
}

impl From<&model::Dependency> for Dependency {
    fn from(dependency: &model::Dependency) -> Self {
        Self {
            service: dependency.service.clone(),
            condition: dependency.condition.to_string(),
            required: dependency.required,
        }
    }
}

impl TryFrom<Dependency> for model::Dependency {
    type Error = Unsupported;

    fn try_from(dependency: Dependency) -> Result<Self, Unsupported> {
        let condition = dependency.condition.parse();
        Ok(Self {
            service: dependency.service,
            condition: condition.map_err(|error| Unsupported::value("DependsOn.Condition", error))?,
            required: dependency.required,
        })
    }
}
