//! The labels and files that Traefik reads, and what they define by name.

use serde_json::Value;

use super::installation::Installation;
use super::rule::admits;
use super::schema::mistake;
use super::services::{name, pairs};
use super::settings::{Settings, switch};
use crate::import::objects::SwarmObjects;

/// The labels of one service, or one file.
pub(super) struct Source<'s> {
    /// What follows the `@` in the full names of its definitions.
    pub(super) provider: &'static str,
    /// The service with the labels, or Traefik's own for a file.
    pub(super) spec: &'s Value,
    pub(super) settings: Settings,
    /// Why Traefik does not look at it.
    pub(super) unseen: Option<String>,
    /// Why Traefik may discard it.
    pub(super) fault: Option<String>,
}

/// Everything that Traefik's routers are made of.
pub(super) struct Sources<'s> {
    pub(super) swarm: &'s SwarmObjects,
    pub(super) traefik: &'s Installation<'s>,
    pub(super) all: Vec<Source<'s>>,
}

impl<'s> Sources<'s> {
    pub(super) fn new(swarm: &'s SwarmObjects, traefik: &'s Installation<'s>) -> Self {
        let fault = traefik
            .files
            .iter()
            .find_map(mistake)
            .map(|path| format!("a file has the unknown or wrong {path}"));
        let file = |settings: &Settings| Source {
            provider: "file",
            spec: traefik.spec,
            settings: settings.clone(),
            unseen: None,
            fault: fault.clone(),
        };
        let specs = swarm.services.iter().map(|service| &service["Spec"]);
        let labels = specs.flat_map(|spec| [true, false].map(|of_service| labels(spec, of_service, traefik)));
        Self { swarm, traefik, all: traefik.files.iter().map(file).chain(labels).collect() }
    }

    /// The sources that define something in a section like `http.middlewares`, with its settings. A name without `@`
    /// belongs to `provider`.
    ///
    /// # Errors
    /// If there is none, or they contradict each other. Traefik then has no such thing.
    pub(super) fn defining(
        &self,
        section: &str,
        reference: &str,
        provider: &str,
    ) -> Result<Vec<(&Source<'s>, &Settings)>, String> {
        let (name, provider) = reference.split_once('@').unwrap_or((reference, provider));
        let seen = self.all.iter().filter(|source| source.provider == provider && source.unseen.is_none());
        let found: Vec<_> = seen
            .filter_map(|source| {
                Some((source, source.settings.at(section).entries().find(|it| it.0 == name)?.1))
            })
            .collect();
        let Some((_, first)) = found.first() else { return Err(format!("{name}@{provider} is not defined")) };
        if found.iter().any(|(_, other)| other.leaves() != first.leaves()) {
            return Err(format!("{name}@{provider} is defined twice, in different ways"));
        }
        let sound: Vec<_> = found.iter().copied().filter(|(source, _)| source.fault.is_none()).collect();
        let fault = found.iter().find_map(|(source, _)| source.fault.clone()).filter(|_| sound.is_empty());
        fault.map_or(Ok(sound), Err)
    }

    /// The first of [`Self::defining`].
    pub(super) fn find(
        &self,
        section: &str,
        reference: &str,
        provider: &str,
    ) -> Result<(&Source<'s>, &Settings), String> {
        self.defining(section, reference, provider)?.into_iter().next().ok_or_else(String::new)
    }
}

/// The labels of a service, or those of its containers.
fn labels<'s>(spec: &'s Value, of_service: bool, traefik: &Installation<'_>) -> Source<'s> {
    let labels = if of_service { &spec["Labels"] } else { &spec["TaskTemplate"]["ContainerSpec"]["Labels"] };
    let own = pairs(labels).filter_map(|(key, value)| {
        let (first, rest) = key.split_once('.')?;
        first.eq_ignore_ascii_case("traefik").then_some((rest, value))
    });
    let settings = Settings::from_pairs(own);
    let is_swarm_mode = traefik.settings.is_on("providers.docker.swarmmode");
    let provider = if of_service && !is_swarm_mode { "swarm" } else { "docker" };
    let options = traefik.settings.at("providers").section(provider).filter(|_| of_service || !is_swarm_mode);
    let unseen = match options {
        None if of_service => Some("Traefik does not read the labels of services"),
        None => Some("Traefik does not read the labels of containers"),
        Some(options) if !is_enabled(&settings, options) => Some("traefik.enable is not true"),
        Some(options) if !admits(options.text("constraints"), labels) => {
            Some("Traefik's constraints leave it out")
        }
        Some(_) => None,
    };
    let fault = mistake(&settings).map(|path| format!("has the unknown or wrong label traefik.{path}"));
    let fault = fault.or_else(|| {
        let has_port = |(_, service): (&str, &Settings)| {
            ["port", "url"].iter().any(|key| service.at("loadbalancer.server").get(key).is_some())
        };
        let services = settings.at("http.services");
        let is_complete = !services.children.is_empty() && services.entries().all(has_port);
        (of_service && !is_complete).then(|| "has no label for its port, so Traefik ignores it".to_owned())
    });
    let has_both = provider == "swarm" && settings.get("docker").and(settings.get("swarm")).is_some();
    let fault =
        fault.or_else(|| has_both.then(|| "has labels of both traefik.docker and traefik.swarm".to_owned()));
    let fault = fault.map(|fault| format!("the service {} {fault}", name(spec)));
    Source { provider, spec, settings, unseen: unseen.map(str::to_owned), fault }
}

fn is_enabled(labels: &Settings, provider: &Settings) -> bool {
    let setting = labels.get("enable").or(provider.get("exposedbydefault"));
    setting.is_none_or(|it| switch(&it.text) == Some(true))
}
