//! Validation of stacks, and of the objects in them against each other.

use std::collections::BTreeSet;
use std::fmt::Display;

use super::dependency::validate_no_cycle;
use crate::{
    Invalid, NetworkSpec, StackContent, StackSpec, limits, validate_content_spec, validate_network,
    validate_service, validate_stack_name,
};

/// Checks a stack's spec and everything in it.
///
/// # Errors
/// The first invalid field, and what to change.
pub fn validate_stack(spec: &StackSpec) -> Result<(), Invalid> {
    validate_stack_name(&spec.name)?;
    if spec.services.is_empty() {
        return Err(Invalid::new("services", "a stack needs at least one service"));
    }
    let prefix = format!("{}_", spec.name);
    let mut names = BTreeSet::new();
    for service in &spec.services {
        let path = format!("services.{}", service.name.strip_prefix(&prefix).unwrap_or(&service.name));
        validate_service(service).map_err(|error| error.within(&path))?;
        claim_name(&prefix, &service.name, &mut names).map_err(|error| error.within(&path))?;
    }
    validate_no_cycle(&spec.services)?;
    check_networks_apart(&spec.networks)?;
    names.clear();
    for network in &spec.networks {
        let path = format!("networks.{}", network.name.strip_prefix(&prefix).unwrap_or(&network.name));
        validate_network(network).map_err(|error| error.within(&path))?;
        claim_name("", &network.name, &mut names).map_err(|error| error.within(&path))?;
    }
    validate_contents("secrets", &spec.secrets, limits::SECRET_BYTES_MAX)?;
    validate_contents("configs", &spec.configs, limits::CONFIG_BYTES_MAX)
}

/// Checks the secrets or configs that are deployed with a stack.
fn validate_contents(section: &str, contents: &[StackContent], bytes_max: usize) -> Result<(), Invalid> {
    let mut names = BTreeSet::new();
    for StackContent { spec, content } in contents {
        let within = |error: Invalid| error.within(&format!("{section}.{}", spec.name));
        validate_content_spec(spec).map_err(within)?;
        claim_name("", &spec.name, &mut names).map_err(within)?;
        let bytes = content.0.len();
        if !(limits::CONTENT_BYTES_MIN..=bytes_max).contains(&bytes) {
            let reason = format!("the content has {bytes} bytes; it must have 1 to {bytes_max}");
            return Err(within(Invalid::new("data", reason)));
        }
    }
    Ok(())
}

/// Checks the networks of one stack against each other. They are created together, so none is in the store
/// yet for the others to be compared with.
fn check_networks_apart(networks: &[NetworkSpec]) -> Result<(), Invalid> {
    check_subnets_apart(networks, |network| network.subnet, crate::Subnet::overlaps)?;
    check_subnets_apart(networks, |network| network.subnet6, crate::Subnet6::overlaps)
}

/// Checks the subnets of one address family. The error is about the network that is listed later.
fn check_subnets_apart<S: Copy + Display + Ord>(
    networks: &[NetworkSpec],
    subnet_of: impl Fn(&NetworkSpec) -> Option<S>,
    overlaps: impl Fn(S, S) -> bool,
) -> Result<(), Invalid> {
    struct Requested<'a, S> {
        position: usize,
        network: &'a str,
        subnet: S,
    }
    let mut all = Vec::new();
    for (position, network) in networks.iter().enumerate() {
        if let Some(subnet) = subnet_of(network) {
            all.push(Requested { position, network: &network.name, subnet });
        }
    }
    // Of two subnets that overlap, one contains the other, and also all that are sorted between them.
    all.sort_by_key(|requested| requested.subnet);
    for (one, next) in all.iter().zip(all.iter().skip(1)) {
        let (earlier, later) = if one.position < next.position { (one, next) } else { (next, one) };
        if overlaps(earlier.subnet, later.subnet) {
            let reason = format!(
                "{} shares addresses with {} of network {}: choose another subnet",
                later.subnet, earlier.subnet, earlier.network
            );
            return Err(Invalid::new(format!("networks.{}.subnet", later.network), reason));
        }
    }
    Ok(())
}

/// Adds the name to `names`. It must have the prefix, and must not be there yet.
fn claim_name(prefix: &str, name: &str, names: &mut BTreeSet<String>) -> Result<(), Invalid> {
    if !name.starts_with(prefix) {
        return Err(Invalid::new("name", format!("'{name}' does not start with '{prefix}'")));
    }
    if !names.insert(name.to_owned()) {
        return Err(Invalid::new("name", format!("'{name}' is listed twice")));
    }
    Ok(())
}
