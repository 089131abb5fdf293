//! Converts a whole file to a stack's spec.

use skep_model::StackSpec;

use super::build::{StackBuild, builds_in_order};
use super::content::DeclaredContents;
use super::declared::DeclaredObjects;
use super::dependency::{run_awaited_once, warn_of_inactive};
use super::network::DeclaredNetworks;
use super::order::choose_orders;
use super::release::policy;
use super::service::service;
use super::validate;
use super::volume_names::VolumeNames;
use super::volume_policy::add_backups;
use crate::caller::Caller;
use crate::keys::EXTENSION;
use crate::reader::{Diagnostics, Field};
use crate::resolve::Profiles;
use crate::yaml::Node;

/// Converts the merged files to a stack's spec.
pub(crate) fn convert(
    root: &Node,
    profiles: &Profiles,
    caller: Caller<'_>,
    out: &mut Diagnostics,
) -> StackSpec {
    let entries = Field::root(root).entries(out);
    let section = |key: &str| entries.iter().find(|entry| entry.key == key);
    if let Some(name) = section("name") {
        name.text(out);
    }
    // What only services use that are left out is not read.
    let contents = |key: &str, out: &mut Diagnostics| {
        let idle = profiles.idle(root, key);
        let mut entries = section(key).map(|field| field.entries(out)).unwrap_or_default();
        entries.retain(|entry| !idle.contains(entry.key));
        entries
    };
    let mut declared = DeclaredObjects {
        networks: DeclaredNetworks::read(section("networks"), caller, out),
        volumes: VolumeNames::read(section("volumes"), caller, out),
        secrets: DeclaredContents::secrets(&contents("secrets", out), caller, out),
        configs: DeclaredContents::configs(&contents("configs", out), caller, out),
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
        if profiles.is_active(field.key) {
            warn_of_inactive(field, profiles, out);
            wanted.push((field, service(field, caller, (&mut declared, &names), out)));
        }
    }
    spec.release = section(EXTENSION).and_then(|field| policy(field, out));
    run_awaited_once(&mut wanted, out);
    choose_orders(&mut wanted, caller.dialect);
    add_backups(&Field::root(root), &mut wanted, out);
    spec.services = wanted.into_iter().map(|(_, service)| service).collect();
    spec.services.sort_by(|one, other| one.name.cmp(&other.name));
    if let Some(field) = section("volumes") {
        declared.volumes.warn_of_unused(field, &spec.services, out);
    }
    spec.networks = declared.networks.into_specs();
    spec.secrets = declared.secrets.into_specs();
    spec.configs = declared.configs.into_specs();
    if out.over_budget.is_none() {
        validate::validate(&spec, root, caller, out);
    }
    spec
}

/// The images that are built for the stack's services.
pub(crate) fn builds(
    root: &Node,
    profiles: &Profiles,
    caller: Caller<'_>,
    out: &mut Diagnostics,
) -> Vec<StackBuild> {
    let entries = Field::root(root).entries(out);
    let section = |key: &str| entries.iter().find(|entry| entry.key == key);
    let services = section("services").map(|field| field.entries(out)).unwrap_or_default();
    let secrets = section("secrets").map(|field| field.node);
    let wanted = services.iter().filter(|field| profiles.is_active(field.key));
    builds_in_order(wanted, &services, (secrets, caller), out)
}
