//! Finds the services of a stack.

use skep_client::{Client, Failure, Filters, Query};
use skep_rest::Service;

/// The services of a stack; empty if there is no such stack.
///
/// # Errors
/// If the daemon does not answer.
pub async fn of_stack(client: &Client, stack: &str) -> Result<Vec<Service>, Failure> {
    let filters = Filters::default().with_stack(stack);
    let query = Query::new("/services").with_some("filters", filters.json().as_deref());
    Ok(client.get::<Option<Vec<Service>>>(query.as_str()).await?.unwrap_or_default())
}

/// The path of a stack in the API.
pub fn stack_path(name: &str) -> String {
    format!("/stacks/{}", Query::segment(name))
}
