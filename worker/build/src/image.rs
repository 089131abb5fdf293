//! The configuration of an image, as OCI and Docker write it.

use std::collections::BTreeMap;

use serde::{Deserialize, Deserializer, Serialize};
use serde_json::{Map, Value, json};

use crate::environment::Environment;
use crate::{BuildError, Platform};

/// Where programs are searched if an image does not say it.
const DEFAULT_PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/// The configuration of an image, without what the layers and the time say.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Image {
    #[serde(deserialize_with = "nullable")]
    architecture: String,
    #[serde(deserialize_with = "nullable")]
    os: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    variant: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) author: Option<String>,
    #[serde(deserialize_with = "nullable")]
    pub(crate) config: Settings,
    #[serde(deserialize_with = "nullable")]
    pub(crate) history: Vec<History>,
}

/// What containers of the image start with.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub(crate) struct Settings {
    #[serde(deserialize_with = "nullable", skip_serializing_if = "String::is_empty")]
    pub(crate) user: String,
    #[serde(deserialize_with = "nullable", skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) exposed_ports: BTreeMap<String, Value>,
    #[serde(deserialize_with = "nullable")]
    pub(crate) env: Environment,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) entrypoint: Option<Vec<String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) cmd: Option<Vec<String>>,
    #[serde(deserialize_with = "nullable", skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) volumes: BTreeMap<String, Value>,
    #[serde(deserialize_with = "nullable")]
    pub(crate) working_dir: String,
    #[serde(deserialize_with = "nullable", skip_serializing_if = "Vec::is_empty")]
    pub(crate) on_build: Vec<String>,
    #[serde(deserialize_with = "nullable", skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) labels: BTreeMap<String, String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) stop_signal: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) healthcheck: Option<Value>,
    #[serde(deserialize_with = "nullable", skip_serializing_if = "Vec::is_empty")]
    pub(crate) shell: Vec<String>,
    /// What no instruction changes.
    #[serde(flatten)]
    other: Map<String, Value>,
}

/// How one instruction changed an image.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct History {
    #[serde(skip_serializing_if = "Option::is_none")]
    created: Option<String>,
    #[serde(deserialize_with = "nullable")]
    created_by: String,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    empty_layer: bool,
    #[serde(flatten)]
    other: Map<String, Value>,
}

fn nullable<'a, T: Default + Deserialize<'a>, D: Deserializer<'a>>(source: D) -> Result<T, D::Error> {
    Option::deserialize(source).map(Option::unwrap_or_default)
}

impl Image {
    /// An image without files.
    pub(crate) fn scratch(platform: &Platform) -> Self {
        let Platform { os, architecture, variant } = platform.clone();
        let env = Environment::from(vec![format!("PATH={DEFAULT_PATH}")]);
        let config = Settings { env, working_dir: "/".to_owned(), ..Settings::default() };
        Self { architecture, os, variant, config, ..Self::default() }
    }

    /// Reads what a base image has.
    pub(crate) fn read(name: &str, config: Value, layers: usize) -> Result<Self, BuildError> {
        let mut image: Self = serde_json::from_value(config).map_err(|error| {
            BuildError::Refused(format!("the configuration of the image {name} is broken: {error}"))
        })?;
        // Some builders write no history, but readers expect an entry for every layer.
        let known = image.history.iter().filter(|entry| !entry.empty_layer).count();
        if image.config.env.get("PATH").is_none() {
            image.config.env.set("PATH", DEFAULT_PATH);
        }
        image.history.resize_with(image.history.len() + layers.saturating_sub(known), History::default);
        Ok(image)
    }

    pub(crate) fn note(&mut self, created_by: String, empty_layer: bool) {
        self.history.push(History { created_by, empty_layer, ..History::default() });
    }

    /// The whole configuration. `created` is the time of the image and of the entries that have none.
    pub(crate) fn finish(mut self, created: &str) -> Result<Value, BuildError> {
        for entry in &mut self.history {
            entry.created.get_or_insert_with(|| created.to_owned());
        }
        let mut config = serde_json::to_value(self).map_err(BuildError::build_host)?;
        if let Some(fields) = config.as_object_mut() {
            fields.insert("created".to_owned(), created.into());
            fields.insert("rootfs".to_owned(), json!({ "type": "layers", "diff_ids": [] }));
        }
        Ok(config)
    }
}

impl Settings {
    /// The arguments that run a text in the current shell.
    pub(crate) fn in_shell(&self, text: &str) -> Vec<String> {
        let default = || vec!["/bin/sh".to_owned(), "-c".to_owned()];
        let mut args = if self.shell.is_empty() { default() } else { self.shell.clone() };
        args.push(text.to_owned());
        args
    }
}
