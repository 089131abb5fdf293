//! Stacks, their history and their plans. Docker's API does not have them.

mod deploy;
mod history;
mod paths;
mod plan;
mod project;

pub use deploy::{
    ContentsDeployed, StackDeploy, StackDeployed, StackInspect, StackOrigin, StackPlan, StackRemoved,
    StackSummary, StackTicket,
};
pub use history::{HistoryEntry, StackDiff, StackRollback, StackRolledBack, UpdatesChanged};
pub use paths::{NodePath, StackPath};
pub use plan::{ChangePlan, PlanStep, Setting, SettingChange};
pub use project::{ProjectPath, ServiceTags, StackProject};
