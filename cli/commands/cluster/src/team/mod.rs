//! `skep token`, `skep user` and `skep audit`.

mod audit;
mod command;
mod credentials;
mod login;
mod reach;
mod token;
mod user;

pub use command::Command;
pub(crate) use credentials::lifetime;
pub use login::accept_invitation;
