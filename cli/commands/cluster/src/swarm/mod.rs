//! `skep swarm`.

mod acme_flags;
mod backup;
mod ca;
mod command;
mod init;
mod join;
mod join_token;
mod leave;
mod node_flags;
#[cfg(feature = "daemon")]
mod recovery;
mod restore;
mod restore_state;
mod service_images;
mod settings;
mod unlock;
mod unlock_key;
mod update;
mod upgrade;

pub use command::Command;
