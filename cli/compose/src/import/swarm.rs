//! Sorts the services of a swarm into stacks.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::Value;
use skep_model::{STACK_LABEL, validate_name};

use super::declared::Declarations;
use super::objects::SwarmObjects;
use super::order::DeploymentOrder;
use super::section::Section;
use super::service::service;
use super::stack_file::StackFile;
use super::traefik::{RoutedService, translate};
use crate::render::JsonFields;

/// The stack for services that belong to none.
const REST: &str = "rest";

/// Writes one stack file for each stack of a swarm, and one more for the services without a stack.
pub fn stack_files(swarm: &SwarmObjects) -> Vec<StackFile> {
    let mut stacks: BTreeMap<String, Vec<RoutedService>> = BTreeMap::new();
    for found in translate(swarm) {
        stacks.entry(stack_of(&found.spec).to_owned()).or_default().push(found);
    }
    let order = DeploymentOrder::new(&stacks);
    stacks.into_iter().map(|(stack, services)| stack_file(&stack, services, &order, swarm)).collect()
}

fn stack_of(spec: &Value) -> &str {
    // The name becomes that of a file.
    spec["Labels"][STACK_LABEL].as_str().filter(|name| validate_name("", name).is_ok()).unwrap_or(REST)
}

fn stack_file(
    stack: &str,
    all: Vec<RoutedService>,
    order: &DeploymentOrder,
    swarm: &SwarmObjects,
) -> StackFile {
    let mut declared = Declarations::new(stack, swarm);
    order.advise(stack, &mut declared);
    let mut written = BTreeMap::new();
    for RoutedService { spec, lost, command, .. } in all {
        let name = spec["Name"].as_str().unwrap_or_default();
        declared.lost.extend(lost.iter().map(|lost| format!("service {name}: {lost}")));
        declared.commands.extend(command);
        written.extend([service(&mut JsonFields::new(&spec), &mut declared)]);
    }
    let mut services = Section::default();
    written.into_iter().for_each(|(key, section)| services.put(&key, section));
    let policy = swarm.release_policies.get(stack).map(release_policy).unwrap_or_default();
    StackFile::new(stack, services, policy, declared)
}

/// The stack's own `x-skep`.
fn release_policy(policy: &Value) -> Section {
    let mut section = Section::default();
    section.put("on_failure", policy["OnFailure"].as_str().map(str::to_owned));
    let timeout = policy["Timeout"].as_u64().map(Duration::from_nanos);
    section.put("timeout", timeout.map(|timeout| format!("{}ms", timeout.as_millis())));
    section
}
