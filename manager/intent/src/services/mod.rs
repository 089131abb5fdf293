//! The intents for single services, and the steps that deployments of stacks share with them.

mod canary;
mod certificates;
mod create;
mod logins;
mod ports;
mod remove;
mod resolve;
mod restart;
mod rollback;
mod stop;
mod update;

pub use canary::end_trial;
pub use certificates::{check_secrets, check_wildcards, refuse_invalid_certificates};
pub use create::{CreateService, ServiceRequest};
pub use logins::RegistryLogins;
pub(crate) use ports::check_ports;
pub use remove::RemoveService;
pub(crate) use remove::removal;
pub(crate) use resolve::{check_mode, resolve_names};
pub use restart::RestartService;
pub use rollback::RollBackService;
pub(crate) use rollback::rollback_asks_for;
pub use stop::StopService;
pub use update::{UpdateService, set_update_held, update_spec};
