//! Converts a whole file to a stack's spec.

use skep_model::StackSpec;

use super::build::{StackBuild, build};
use super::content::Contents;
use super::declared::Declared;
use super::dependency::run_awaited_once;
use super::network::Networks;
use super::service::service;
use super::validate;
use super::volume_names::VolumeNames;
use crate::caller::Caller;
use crate::reader::{Field, Findings};
use crate::yaml::Node;

/// Converts the merged files to a stack's spec.
pub(crate) fn convert(root: &Node, caller: Caller<'_>, out: &mut Findings) -> StackSpec {
    let entries = Field::root(root).entries(out);
    let section = |key: &str| entries.iter().find(|entry| entry.key == key);
    if let Some(name) = section("name") {
        name.text(out);
    }
    let mut declared = Declared {
        networks: Networks::read(section("networks"), caller, out),
        volumes: VolumeNames::read(section("volumes"), caller, out),
        secrets: Contents::secrets(section("secrets"), caller, out),
        configs: Contents::configs(section("configs"), caller, out),
    };
    let mut spec = StackSpec { name: caller.project.to_owned(), ..StackSpec::default() };
    let services = section("services").map(|field| field.entries(out)).unwrap_or_default();
    if services.is_empty() && out.all.is_empty() {
        let message = "no services: a stack file needs 'services:' with at least one service";
        Field::root(root).refuse(out, message);
    }
    let mut names: Vec<&str> = services.iter().map(|field| field.key).collect();
    names.sort_unstable();
    let mut wanted = Vec::new();
    for field in &services {
        if is_wanted(field, caller, out) {
            wanted.push((field, service(field, caller, (&mut declared, &names), out)));
        }
    }
    run_awaited_once(&mut wanted, out);
    spec.services = wanted.into_iter().map(|(_, service)| service).collect();
    spec.services.sort_by(|one, other| one.name.cmp(&other.name));
    spec.networks = declared.networks.into_specs();
    spec.secrets = declared.secrets.into_specs();
    spec.configs = declared.configs.into_specs();
    if out.over_budget.is_none() {
        validate::validate(&spec, root, caller, out);
    }
    spec
}

/// The images that are built for the stack's services.
pub(crate) fn builds(root: &Node, caller: Caller<'_>, out: &mut Findings) -> Vec<StackBuild> {
    let entries = Field::root(root).entries(out);
    let section = |key: &str| entries.iter().find(|entry| entry.key == key);
    let services = section("services").map(|field| field.entries(out)).unwrap_or_default();
    let secrets = section("secrets").map(|field| field.node);
    let wanted = services.iter().filter(|field| is_wanted(field, caller, &mut Findings::default()));
    wanted.filter_map(|field| build(field, secrets, caller, out)).collect()
}

/// Whether to deploy a service. One with profiles is only deployed if `COMPOSE_PROFILES` names one of them,
/// as in Compose.
fn is_wanted(service: &Field<'_>, caller: Caller<'_>, out: &mut Findings) -> bool {
    let Some(profiles) = service.entries(out).into_iter().find(|entry| entry.key == "profiles") else {
        return true;
    };
    let own: Vec<String> = profiles.items(out).iter().filter_map(|item| item.word(out)).collect();
    let asked = (caller.variable)("COMPOSE_PROFILES").unwrap_or_default();
    let asked = |profile: &String| asked.split(',').any(|word| word.trim() == profile || word.trim() == "*");
    let wanted = own.is_empty() || own.iter().any(asked);
    if !wanted {
        let message = format!("the service is left out: set COMPOSE_PROFILES={} to deploy it", own.join(","));
        profiles.warn(out, message);
    }
    wanted
}
