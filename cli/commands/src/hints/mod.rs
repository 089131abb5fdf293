//! Adds to an error what only the command line knows: the flag that was typed, and the name that was probably meant.

mod flags;
mod names;

pub(crate) use flags::with_flag;
pub(crate) use names::with_similar_names;
