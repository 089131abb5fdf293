//! Sorts the services of a swarm into stacks.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;
use skep_model::{STACK_LABEL, validate_name};

use super::declared::Declared;
use super::fields::Fields;
use super::section::Section;
use super::service::service;
use super::stack_file::StackFile;
use super::traefik::{Translated, translate};

/// The stack for services that belong to none.
const REST: &str = "rest";

/// The objects of a swarm, each as Docker's API lists it.
#[derive(Clone, Debug, Default)]
pub struct SwarmObjects {
    /// The swarm itself (`GET /swarm`).
    pub cluster: Value,
    /// The services (`GET /services`).
    pub services: Vec<Value>,
    /// The networks (`GET /networks`).
    pub networks: Vec<Value>,
    /// The configs (`GET /configs`).
    pub configs: Vec<Value>,
    /// Whether Traefik's labels become routes even if a service has ports 80 or 443, which routes need.
    pub replaces_traefik: bool,
}

impl SwarmObjects {
    /// The ids of networks that services use and that are not here. Docker does not list its network `host`.
    pub fn missing_networks(&self) -> BTreeSet<String> {
        let lists = self.services.iter().map(|service| &service["Spec"]["TaskTemplate"]["Networks"]);
        let used =
            lists.filter_map(Value::as_array).flatten().filter_map(|network| network["Target"].as_str());
        let known = |id: &&str| self.networks.iter().any(|network| network["Id"] == *id);
        used.filter(|id| !known(id)).map(str::to_owned).collect()
    }
}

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
    let mut declared = Declared::new(stack, swarm);
    let written: BTreeMap<String, Section> = specs
        .iter()
        .map(|spec| service(&mut Fields::new(&with_routes(spec, swarm, &mut declared)), &mut declared))
        .collect();
    let mut services = Section::default();
    written.into_iter().for_each(|(key, section)| services.put(&key, section));
    StackFile::new(stack, services, declared)
}

/// The spec with routes in place of Traefik's labels. The labels stay if not all could be translated.
fn with_routes(spec: &Value, swarm: &SwarmObjects, declared: &mut Declared<'_>) -> Value {
    let (mut spec, Translated { routes, mut lost }) = (spec.clone(), translate(spec, &swarm.services));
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
