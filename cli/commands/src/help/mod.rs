//! What help and manual pages show besides the commands' own texts. It is only put together when it is shown.

mod examples;
mod groups;
mod page;

pub(crate) use page::{command, for_manual};
