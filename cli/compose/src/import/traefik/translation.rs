//! Gives the services of a swarm routes in place of the labels of their proxy.

use std::collections::BTreeSet;

use serde_json::Value;

use super::installation::{Installation, has_web_port};
use super::json::route_json;
use super::report::Report;
use super::router::public_routers;
use super::services::{name, pairs, variables};
use super::sources::Sources;
use super::{plan, swarm_settings};
use crate::import::objects::SwarmObjects;

/// A service with its routes.
#[derive(Debug)]
pub(in crate::import) struct RoutedService {
    pub(in crate::import) spec: Value,
    pub(in crate::import) lost: Vec<String>,
    /// What sets up the swarm for its routes.
    pub(in crate::import) command: Option<String>,
    /// The services that must be deployed first, because their routes guard this one.
    pub(in crate::import) shields: BTreeSet<String>,
    /// The services that its `forward_auth` asks. Without them it refuses all requests.
    pub(in crate::import) authenticators: BTreeSet<String>,
}

/// All services of the swarm, in their order.
pub(in crate::import) fn translate(swarm: &SwarmObjects) -> Vec<RoutedService> {
    let specs = || swarm.services.iter().map(|service| &service["Spec"]);
    let unchanged = |spec: &Value| RoutedService {
        spec: spec.clone(),
        lost: other_proxy(spec).into_iter().collect(),
        command: None,
        shields: BTreeSet::new(),
        authenticators: BTreeSet::new(),
    };
    let mut all: Vec<RoutedService> = specs().map(unchanged).collect();
    let has_labels =
        |spec: &Value| label_names(spec).any(|key| key.to_ascii_lowercase().starts_with("traefik.http."));
    if !swarm.traefik.is_replaced && !specs().any(has_labels) {
        return all;
    }
    let traefik = match specs().find(|spec| has_web_port(spec)).filter(|_| !swarm.traefik.is_replaced) {
        Some(holder) => Err(format!("{} has port 80 or 443; --routes translates them", name(holder))),
        None => Installation::find(swarm),
    };
    match traefik {
        Ok(traefik) => add_routes(&mut all, swarm, &traefik),
        Err(reason) => {
            let is_first_resort = |index| index == 0 && !specs().any(has_labels);
            let concerned = all
                .iter_mut()
                .enumerate()
                .filter(|(index, it)| has_labels(&it.spec) || is_first_resort(*index));
            concerned
                .for_each(|(_, it)| it.lost.push(format!("Traefik's labels stay labels, because {reason}")));
        }
    }
    all
}

fn add_routes(all: &mut [RoutedService], swarm: &SwarmObjects, traefik: &Installation<'_>) {
    let (sources, mut report) = (Sources::new(swarm, traefik), Report::default());
    let routes = plan::routes(public_routers(&sources, &mut report), &mut report);
    let (shields, command) = (plan::shields(&routes), swarm_settings::command(&sources));
    let own = swarm_settings::lost(traefik).into_iter().map(|text| (name(traefik.spec), text));
    for (service, text) in report.lines().chain(own) {
        // Traefik may have no service.
        let index = all.iter().position(|it| name(&it.spec) == service).unwrap_or_default();
        all.get_mut(index).into_iter().for_each(|it| it.lost.push(text.clone()));
    }
    for service in all {
        let own = name(&service.spec).to_owned();
        let asked =
            routes.iter().filter(|it| it.service == own).filter_map(|it| it.route.forward_auth.as_ref());
        service.authenticators =
            asked.filter_map(|auth| plan::answering(auth, &routes)).map(str::to_owned).collect();
        let routes: Vec<Value> =
            routes.iter().filter(|it| it.service == own).map(|it| route_json(&it.route)).collect();
        if routes.is_empty() {
            continue;
        }
        service.spec["Routes"] = routes.into();
        service.command.clone_from(&command);
        service.shields = shields.iter().filter(|pair| pair.1 == own).map(|pair| pair.0.to_owned()).collect();
        for path in
            ["/Labels", "/TaskTemplate/ContainerSpec/Labels"].into_iter().filter(|_| !report.has_lost(&own))
        {
            if let Some(Value::Object(labels)) = service.spec.pointer_mut(path) {
                labels.retain(|key, _| !key.starts_with("traefik."));
            }
        }
    }
}

fn label_names(spec: &Value) -> impl Iterator<Item = &str> {
    pairs(&spec["Labels"]).chain(pairs(&spec["TaskTemplate"]["ContainerSpec"]["Labels"])).map(|(key, _)| key)
}

/// Names the settings for another proxy.
fn other_proxy(spec: &Value) -> Option<String> {
    let is_caddys = |key: &str| key.split(['.', '_']).next() == Some("caddy");
    let what = if label_names(spec).any(is_caddys) {
        "the labels of caddy-docker-proxy are"
    } else if label_names(spec).any(|key| key.starts_with("traefik.") && key.ends_with("frontend.rule")) {
        "the labels of Traefik 1 are"
    } else if variables(spec).iter().any(|(name, _)| name.starts_with("VIRTUAL_HOST")) {
        "VIRTUAL_HOST of nginx-proxy is"
    } else {
        return None;
    };
    Some(format!("{what} not translated into routes: keep that proxy, or write x-skep.http"))
}
