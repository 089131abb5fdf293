//! Sorts the services of a swarm into stacks.

use std::collections::BTreeMap;

use serde_json::Value;
use skep_model::{STACK_LABEL, validate_name};

use super::declared::Declarations;
use super::objects::SwarmObjects;
use super::section::Section;
use super::service::service;
use super::stack_file::StackFile;
use super::traefik::{TranslatedRoutes, translate};
use crate::render::JsonFields;

/// The stack for services that belong to none.
const REST: &str = "rest";

/// Writes one stack file for each stack of a swarm, and one more for the services without a stack.
pub fn stack_files(swarm: &SwarmObjects) -> Vec<StackFile> {
    let mut stacks: BTreeMap<&str, Vec<&Value>> = BTreeMap::new();
    for found in &swarm.services {
        let label = found["Spec"]["Labels"][STACK_LABEL].as_str();
        // The name becomes that of a file.
        let stack = label.filter(|name| validate_name("", name).is_ok()).unwrap_or(REST);
        stacks.entry(stack).or_default().push(&found["Spec"]);
    }
    stacks.into_iter().map(|(stack, specs)| stack_file(stack, &specs, swarm)).collect()
}

fn stack_file(stack: &str, specs: &[&Value], swarm: &SwarmObjects) -> StackFile {
    let mut declared = Declarations::new(stack, swarm);
    let written: BTreeMap<String, Section> = specs
        .iter()
        .map(|spec| service(&mut JsonFields::new(&with_routes(spec, swarm, &mut declared)), &mut declared))
        .collect();
    let mut services = Section::default();
    written.into_iter().for_each(|(key, section)| services.put(&key, section));
    StackFile::new(stack, services, declared)
}

/// The spec with routes in place of Traefik's labels. The labels stay if not all could be translated.
fn with_routes(spec: &Value, swarm: &SwarmObjects, declared: &mut Declarations<'_>) -> Value {
    let (mut spec, TranslatedRoutes { routes, mut lost }) = (spec.clone(), translate(spec, &swarm.services));
    let is_web = |port: &Value| port["PublishedPort"] == 80 || port["PublishedPort"] == 443;
    let has_web_port = |spec: &&Value| {
        spec["EndpointSpec"]["Ports"].as_array().is_some_and(|ports| ports.iter().any(is_web))
    };
    let holder = || {
        swarm
            .services
            .iter()
            .map(|service| &service["Spec"])
            .find(has_web_port)
            .filter(|_| !swarm.replaces_traefik)
    };
    if routes.is_empty() || spec["Routes"].is_array() {
        lost.retain(|_| holder().is_none());
    } else if let Some(holder) = holder() {
        let holder = holder["Name"].as_str().unwrap_or_default();
        lost = vec![format!(
            "Traefik's labels stay labels, because {holder} has port 80 or 443; --routes translates them"
        )];
    } else {
        spec["Routes"] = routes.into();
        if let Some(labels) = spec["Labels"].as_object_mut().filter(|_| lost.is_empty()) {
            labels.retain(|key, _| {
                !key.starts_with("traefik.")
                    || key.starts_with("traefik.tcp.")
                    || key.starts_with("traefik.udp.")
            });
        }
    }
    let name = spec["Name"].as_str().unwrap_or_default();
    declared.lost.extend(lost.iter().map(|lost| format!("service {name}: {lost}")));
    spec
}
