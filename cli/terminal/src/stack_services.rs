//! Finds the services of a stack, and the order in which they stop.

use std::collections::BTreeSet;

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

/// Divides services into groups that stop one after the other, so that a worker still has its database while it finishes.
pub fn in_stop_order(mut services: Vec<Service>) -> Vec<Vec<Service>> {
    let mut groups = Vec::new();
    while !services.is_empty() {
        let dependencies = services.iter().flat_map(|service| service.spec.depends_on.iter().flatten());
        let needed: BTreeSet<String> = dependencies.map(|dependency| dependency.service.clone()).collect();
        let unneeded: Vec<Service> =
            services.extract_if(.., |service| !needed.contains(&service.spec.name)).collect();
        // Those that depend on each other stop together.
        groups.push(if unneeded.is_empty() { std::mem::take(&mut services) } else { unneeded });
    }
    groups
}

#[cfg(test)]
mod tests {
    use super::*;

    fn order(dependencies: &[(&str, &str)]) -> Vec<String> {
        let service = |(name, needed): &(&str, &str)| {
            let mut service = Service::default();
            service.spec.name = (*name).into();
            service.spec.depends_on =
                Some(vec![skep_rest::Dependency { service: (*needed).into(), ..Default::default() }]);
            service
        };
        let groups = in_stop_order(dependencies.iter().map(service).collect()).into_iter();
        groups.map(|group| group.into_iter().map(|service| service.spec.name).collect()).collect()
    }

    #[test]
    fn a_service_stops_before_those_that_it_depends_on() {
        assert_eq!(order(&[("a", "absent"), ("b", "a"), ("c", "b"), ("d", "a")]), ["cd", "b", "a"]);
        assert_eq!(order(&[("a", "b"), ("b", "a"), ("c", "a")]), ["c", "ab"]);
    }
}
