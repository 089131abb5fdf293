//! Adds to an error what only the command line knows: the flag that was typed, the name that was probably meant,
//! and the other hosts of a context.

mod flags;
mod hosts;
mod names;

pub(crate) use flags::with_flag;
pub(crate) use hosts::with_other_hosts;
pub(crate) use names::with_similar_names;
