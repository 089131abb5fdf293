//! The API's calls for pulling and pushing images.

pub(crate) mod calls;
mod lines;
pub(crate) mod progress;
