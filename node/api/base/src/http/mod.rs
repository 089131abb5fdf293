//! What all calls need of HTTP: parameters, filters, bodies, error responses, hijacked connections and API versions.

pub mod body;
pub mod filters;
pub mod hijack;
pub mod incoming;
mod old_client;
pub mod params;
pub mod refusal;
pub(crate) mod status;
pub mod time_parameter;
pub mod version;
