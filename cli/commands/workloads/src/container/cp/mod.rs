//! `skep cp`: reads its arguments (`side.rs`), decides where the files go (`target.rs`), and copies them (`copy.rs`).
//! `skep service cp` differs only in what a name means (`holder.rs`).

mod command;
mod copy;
mod holder;
mod side;
mod target;

pub use command::{CopyFlags, Cp};
pub(crate) use holder::RemoteKind;
