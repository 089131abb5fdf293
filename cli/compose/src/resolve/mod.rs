//! The steps that need all files merged, and that leave a tree which refers to nothing else.
//!
//! ```text
//! profiles.rs      which services are deployed
//! env_file.rs      `env_file` becomes part of `environment`
//! volumes_from.rs  `volumes_from` becomes `volumes` and `depends_on`
//! aliases.rs       `container_name` and `links` become aliases on networks
//! host_paths.rs    the directories that are created for bind mounts
//! names.rs         the names that `skep stack config` adds
//! ```

mod aliases;
mod env_file;
mod host_paths;
mod names;
mod profiles;
mod volumes_from;

pub(crate) use aliases::add_aliases;
pub(crate) use env_file::read_env_files;
pub use host_paths::HostPath;
pub(crate) use host_paths::host_paths;
pub(crate) use names::add_names;
pub(crate) use profiles::Profiles;
pub(crate) use volumes_from::share_volumes;
