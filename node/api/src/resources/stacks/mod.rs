//! The calls for stacks: deployments, history, project files, and the volumes of removed ones.

pub(crate) mod deploy;
pub(crate) mod history;
pub(crate) mod paths;
mod project;
pub(crate) mod project_files;
pub(crate) mod volumes;
