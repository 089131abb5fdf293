//! The sources of mounts that the engine provides, such as the API's socket.

pub(crate) mod api_socket;
