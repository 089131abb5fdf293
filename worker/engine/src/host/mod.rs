//! The machine that the engine runs on: its facts and identity, disk space, AppArmor, and devices.

pub(crate) mod apparmor;
pub(crate) mod cdi;
pub(crate) mod disk_space;
pub(crate) mod disk_users;
pub(crate) mod downtime;
mod ended_tasks;
pub(crate) mod facts;
pub(crate) mod file_watch;
pub(crate) mod id;
pub(crate) mod kernel;
