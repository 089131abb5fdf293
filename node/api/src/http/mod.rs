//! What all calls need of HTTP: parameters, filters, bodies, error responses, hijacked connections and API versions.

pub(crate) mod body;
pub(crate) mod filters;
pub(crate) mod hijack;
pub(crate) mod incoming;
mod old_client;
pub(crate) mod params;
pub(crate) mod refusal;
pub(crate) mod status;
pub(crate) mod time_parameter;
pub(crate) mod version;
