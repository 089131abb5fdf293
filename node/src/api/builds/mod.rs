//! The API's calls that build images.

pub(crate) mod confined;
pub(crate) mod contexts;
pub(crate) mod start;
