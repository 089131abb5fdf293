//! What the services of a stack refer to: networks, volumes, secrets and configs.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;
use skep_model::STACK_LABEL;

use super::network;
use super::objects::SwarmObjects;
use super::section::Section;
use crate::keys::EXTENSION;
use crate::render::JsonFields;

/// Directory beside the stack files with the contents of configs.
const CONFIGS: &str = "configs";

/// One section of a stack file that services refer to, by its keys.
#[derive(Clone, Debug, Default)]
pub(super) struct DeclarationsByKey(BTreeMap<String, (String, Section)>);

/// The networks, volumes, secrets and configs of one stack.
#[derive(Debug)]
pub(super) struct Declarations<'s> {
    stack: &'s str,
    swarm: &'s SwarmObjects,
    pub(super) networks: DeclarationsByKey,
    pub(super) volumes: DeclarationsByKey,
    pub(super) secrets: DeclarationsByKey,
    pub(super) configs: DeclarationsByKey,
    /// Commands that create what the stack needs but does not own.
    pub(super) commands: BTreeSet<String>,
    /// The names of the configs whose content is saved beside the stack file.
    pub(super) saved: BTreeSet<String>,
    /// What a stack file cannot express.
    pub(super) lost: Vec<String>,
}

impl DeclarationsByKey {
    pub(super) fn into_section(self) -> Section {
        let mut all = Section::default();
        self.0.into_iter().for_each(|(key, (_, settings))| all.put_always(&key, settings));
        all
    }

    /// The key of something with this name. Something of the stack itself has the name `STACK_KEY`, unless its
    /// settings say otherwise.
    fn key(&mut self, stack: &str, name: &str, own: Option<Section>) -> String {
        if let Some((key, _)) = self.0.iter().find(|(_, (known, _))| known == name) {
            return key.clone();
        }
        let short = own.as_ref().and_then(|_| without_stack(stack, name));
        let mut key = short.unwrap_or(name).to_owned();
        while self.0.contains_key(&key) {
            key.push('_');
        }
        let usual = if own.is_some() { format!("{stack}_{key}") } else { key.clone() };
        let mut settings = own.unwrap_or_else(|| {
            let mut external = Section::default();
            external.put("external", true);
            external
        });
        settings.put("name", (usual != name).then_some(name));
        self.0.insert(key.clone(), (name.to_owned(), settings));
        key
    }
}

impl<'s> Declarations<'s> {
    pub(super) fn new(stack: &'s str, swarm: &'s SwarmObjects) -> Self {
        Self {
            stack,
            swarm,
            networks: DeclarationsByKey::default(),
            volumes: DeclarationsByKey::default(),
            secrets: DeclarationsByKey::default(),
            configs: DeclarationsByKey::default(),
            commands: BTreeSet::new(),
            saved: BTreeSet::new(),
            lost: Vec::new(),
        }
    }

    /// The key of a service: its name without the stack's.
    pub(super) fn service<'n>(&self, name: &'n str) -> &'n str {
        without_stack(self.stack, name).unwrap_or(name)
    }

    /// Whether labels say that something belongs to the stack.
    pub(super) fn owns(&self, labels: &Value) -> bool {
        labels[STACK_LABEL] == self.stack
    }

    /// The name of a network that a service refers to by id or name.
    pub(super) fn network_name(&self, target: &str) -> String {
        let found = self.swarm.networks.iter().find(|network| network["Id"] == target);
        found.and_then(|network| network["Name"].as_str()).unwrap_or(target).to_owned()
    }

    /// Declares a network and returns its key.
    pub(super) fn network(&mut self, name: &str) -> String {
        let found = self.swarm.networks.iter().find(|network| network["Name"] == name);
        let found = found.unwrap_or(&Value::Null);
        let mut fields = JsonFields::new(found);
        if self.owns(&found["Labels"]) {
            let settings = network::settings(&mut fields, &self.swarm.cluster);
            self.lost.extend(fields.left().iter().map(|left| format!("network {name}: {left}")));
            return self.networks.key(self.stack, name, Some(settings));
        }
        let flags = network::flags(&mut fields, &self.swarm.cluster);
        self.commands.insert(format!("skep network create{flags} {name}"));
        self.networks.key(self.stack, name, None)
    }

    /// Adds the policy of a volume that is declared, unless another service has done so.
    pub(super) fn protect(&mut self, name: &str, policy: Section) {
        let found =
            self.volumes.0.values_mut().find(|(known, settings)| known == name && !settings.has(EXTENSION));
        if let Some((_, settings)) = found {
            settings.put(EXTENSION, policy);
        }
    }

    /// Declares a volume and returns its key. The settings are those of a volume that belongs to the stack.
    pub(super) fn volume(&mut self, name: &str, own: Option<Section>) -> String {
        self.volumes.key(self.stack, name, own)
    }

    /// Declares a secret and returns its key. No swarm gives away its content, so the user has to create it.
    pub(super) fn secret(&mut self, name: &str) -> String {
        self.commands.insert(format!("skep secret create {name} FILE"));
        self.secrets.key(self.stack, name, None)
    }

    /// Declares a config and returns its key.
    pub(super) fn config(&mut self, name: &str) -> String {
        let found = self.swarm.configs.iter().find(|config| config["Spec"]["Name"] == name);
        let spec = found.map_or(&Value::Null, |config| &config["Spec"]);
        let mut fields = JsonFields::new(spec);
        let driver = fields.within("Templating", |driver| driver.text("Name"));
        let file = format!("{CONFIGS}/{name}");
        self.saved.insert(name.to_owned());
        if !self.owns(&spec["Labels"]) {
            let flag = driver.map(|driver| format!(" --template-driver {driver}")).unwrap_or_default();
            self.commands.insert(format!("skep config create{flag} {name} {file}"));
            return self.configs.key(self.stack, name, None);
        }
        let mut settings = Section::default();
        settings.put("file", format!("./{file}"));
        settings.put("template_driver", driver);
        settings.put("labels", fields.user_labels("Labels"));
        self.configs.key(self.stack, name, Some(settings))
    }
}

fn without_stack<'n>(stack: &str, name: &'n str) -> Option<&'n str> {
    name.strip_prefix(stack)?.strip_prefix('_').filter(|short| !short.is_empty())
}
