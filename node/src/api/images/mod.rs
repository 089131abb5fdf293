//! The API's calls for the image store, and images in the API's format.

pub(crate) mod inspect;
pub(crate) mod store;
