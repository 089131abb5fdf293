//! The specs of a stack's services as they are deployed.

use std::collections::BTreeMap;

use skep_client::{Client, Failure};
use skep_model::ServiceSpec;
use skep_terminal::stack_services::of_stack;

/// The stack's current services by name.
pub(super) async fn specs(client: &Client, stack: &str) -> Result<BTreeMap<String, ServiceSpec>, Failure> {
    let services = of_stack(client, stack).await?;
    // A spec that this version cannot read is treated as missing, so that its service is deployed as new.
    let specs = services.into_iter().filter_map(|service| ServiceSpec::try_from(service.spec).ok());
    Ok(specs.map(|spec| (spec.name.clone(), spec)).collect())
}
