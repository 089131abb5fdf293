//! What the translation needs to know about the swarm's services.

use serde_json::Value;

use super::installation::has_web_port;
use crate::import::objects::SwarmObjects;

pub(super) fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

pub(super) fn name(spec: &Value) -> &str {
    spec["Name"].as_str().unwrap_or_default()
}

pub(super) fn pairs(labels: &Value) -> impl Iterator<Item = (&str, &str)> {
    labels.as_object().into_iter().flatten().filter_map(|(key, value)| Some((key.as_str(), value.as_str()?)))
}

pub(super) fn variables(spec: &Value) -> Vec<(&str, &str)> {
    let entries = items(&spec["TaskTemplate"]["ContainerSpec"]["Env"]);
    entries.filter_map(|entry| entry.as_str()?.split_once('=')).collect()
}

/// A name with dashes between its words, as Traefik makes it.
pub(super) fn with_dashes(name: &str) -> String {
    Vec::from_iter(name.split(|it: char| !it.is_alphanumeric()).filter(|word| !word.is_empty())).join("-")
}

fn networks(spec: &Value) -> impl Iterator<Item = &Value> {
    items(&spec["TaskTemplate"]["Networks"]).chain(items(&spec["Networks"]))
}

/// The one service that has this name on the networks of `traefik`.
pub(super) fn resolve<'s>(host: &str, traefik: &Value, swarm: &'s SwarmObjects) -> Option<&'s Value> {
    let host = host.strip_prefix("tasks.").unwrap_or(host);
    let is_shared = |network: &&Value| {
        traefik.is_null() || networks(traefik).any(|own| own["Target"] == network["Target"])
    };
    let answers = |spec: &&Value| {
        let mut aliases = networks(spec).filter(is_shared).flat_map(|network| items(&network["Aliases"]));
        name(spec) == host || aliases.any(|alias| alias == host)
    };
    let mut found = swarm.services.iter().map(|service| &service["Spec"]).filter(answers);
    found.next().filter(|_| found.next().is_none())
}

/// The name of a service, if it can get routes.
pub(super) fn routable<'s>(spec: &'s Value, swarm: &SwarmObjects) -> Result<&'s str, String> {
    let is_special = |network: &Value| {
        let known = swarm.networks.iter().find(|it| it["Id"] == network["Target"]);
        let name = known.map_or(&network["Target"], |it| &it["Name"]).as_str().unwrap_or_default();
        matches!(name, "host" | "none") || name.starts_with("service:")
    };
    let reason = if has_web_port(spec) {
        "publishes port 80 or 443, so it cannot run beside routes"
    } else if networks(spec).any(is_special) {
        "has no network of its own"
    } else if ["ReplicatedJob", "GlobalJob"].iter().any(|job| spec["Mode"][job].is_object()) {
        "is a job"
    } else if spec["Routes"].is_array() {
        "has routes already"
    } else {
        return Ok(name(spec));
    };
    Err(format!("the service {} {reason}", name(spec)))
}
