//! The specs of a stack's services as they are deployed.

use std::collections::BTreeMap;

use skep_client::{Client, Failure};
use skep_model::{ServiceSpec, StackSpec};
use skep_terminal::stack_services::of_stack;

/// The stack's current services by name.
pub(super) async fn specs(client: &Client, stack: &str) -> Result<BTreeMap<String, ServiceSpec>, Failure> {
    let services = of_stack(client, stack).await?;
    // A spec that this version cannot read is treated as missing, so that its service is deployed as new.
    let specs = services.into_iter().filter_map(|service| ServiceSpec::try_from(service.spec).ok());
    Ok(specs.map(|spec| (spec.name.clone(), spec)).collect())
}

/// Orders lists as the deployed services have them, so that no task is replaced only for another order.
pub async fn keep_order(client: &Client, stack: &mut StackSpec) -> Result<(), Failure> {
    let deployed = specs(client, &stack.name).await?;
    for spec in &mut stack.services {
        if let Some(known) = deployed.get(&spec.name) {
            skep_compose::keep_order(spec, known);
        }
    }
    Ok(())
}
