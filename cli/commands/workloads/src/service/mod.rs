//! `skep service`.

mod command;
mod cp;
mod create;
mod ended;
pub mod exec;
pub mod flags;
mod inspect;
mod logs;
mod ls;
mod pretty;
mod promote;
mod ps;
mod rebalance;
mod registry;
mod restart;
mod rm;
mod rollback;
mod run;
mod scale;
pub(super) mod state;
pub(super) mod stop;
pub(super) mod together;
mod update;

pub use command::Command;
pub use inspect::one;
pub(super) use ls::list;
pub(super) use rm::remove;
pub use scale::set_replicas;
pub use state::restarted_with;
