//! An image's configuration file (<https://github.com/opencontainers/image-spec>, config.md).

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Deserializer, Serialize};
use skep_model::limits::IMAGE_LAYERS_MAX;

use crate::description::platform::Platform;
use crate::{Config, Error, Healthcheck};

/// The fields that are read from the file, and written to it for images made here.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct ConfigFile {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) created: Option<String>,
    #[serde(flatten)]
    pub(crate) platform: Platform,
    #[serde(default)]
    config: Option<RuntimeConfig>,
    #[serde(default)]
    rootfs: RootFs,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    comment: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    history: Option<Vec<HistoryEntry>>,
}

/// A step in the creation of the image.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct HistoryEntry {
    pub(crate) created: Option<String>,
    pub(crate) created_by: Option<String>,
    pub(crate) comment: Option<String>,
    /// True if the step added no layer.
    pub(crate) empty_layer: bool,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct RootFs {
    #[serde(default, rename = "type")]
    kind: String,
    #[serde(default)]
    diff_ids: Option<Vec<String>>,
}

/// All fields are optional: Go programs write `null` for empty values.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct RuntimeConfig {
    user: Option<String>,
    env: Option<Vec<String>>,
    #[serde(deserialize_with = "words")]
    entrypoint: Option<Vec<String>>,
    #[serde(deserialize_with = "words")]
    cmd: Option<Vec<String>>,
    working_dir: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    exposed_ports: Option<BTreeMap<String, serde_json::Value>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    volumes: Option<BTreeMap<String, serde_json::Value>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    labels: Option<BTreeMap<String, String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    stop_signal: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    healthcheck: Option<Healthcheck>,
}

/// Reads a command. Old images have a string, which Docker takes as one word.
fn words<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Vec<String>>, D::Error> {
    match serde_json::Value::deserialize(deserializer)? {
        serde_json::Value::String(word) => Ok(Some(vec![word])),
        other => serde_json::from_value(other).map_err(serde::de::Error::custom),
    }
}

impl ConfigFile {
    /// Parses the file.
    ///
    /// # Errors
    /// When it is not a configuration.
    pub(crate) fn parse(bytes: &[u8]) -> Result<Self, Error> {
        serde_json::from_slice(bytes)
            .map_err(|error| Error::Archive(format!("the image's configuration: {error}")))
    }

    /// The digests of the layers' archives, the lowest first, after checking that there are `count` of them.
    ///
    /// # Errors
    /// When there are more, fewer or none, or more than overlayfs can stack.
    pub(crate) fn checked_diff_ids(&self, count: usize) -> Result<&[String], Error> {
        let diff_ids = self.diff_ids();
        if diff_ids.len() != count {
            let named = diff_ids.len();
            let text = format!("the image has {count} layers, but its configuration names {named}");
            return Err(Error::Archive(text));
        }
        if diff_ids.is_empty() {
            return Err(Error::Archive("the image has no layers: there is nothing to run".to_owned()));
        }
        // A layer that is repeated is mounted only once.
        let distinct = diff_ids.iter().collect::<BTreeSet<_>>().len();
        if distinct > IMAGE_LAYERS_MAX {
            let text = format!("the image has {distinct} layers, more than the limit of {IMAGE_LAYERS_MAX}");
            return Err(Error::Archive(text));
        }
        Ok(diff_ids)
    }

    /// Creates the file for an image that is made here.
    pub(crate) fn new(config: &Config, created: String, diff_ids: Vec<String>, comment: String) -> Self {
        let set = |words: &[String]| words.iter().map(|word| (word.clone(), serde_json::json!({}))).collect();
        let execution = RuntimeConfig {
            user: Some(config.user.clone()),
            env: Some(config.env.clone()),
            entrypoint: Some(config.entrypoint.clone()).filter(|words| !words.is_empty()),
            cmd: Some(config.cmd.clone()).filter(|words| !words.is_empty()),
            working_dir: Some(config.working_dir.clone()),
            exposed_ports: Some(set(&config.exposed_ports)),
            volumes: Some(set(&config.volumes)).filter(|all: &BTreeMap<_, _>| !all.is_empty()),
            labels: Some(config.labels.clone()),
            stop_signal: config.stop_signal.clone(),
            healthcheck: config.healthcheck.clone(),
        };
        Self {
            created: Some(created),
            platform: Platform::of_machine(),
            config: Some(execution),
            rootfs: RootFs { kind: "layers".to_owned(), diff_ids: Some(diff_ids) },
            comment: Some(comment),
            history: None,
        }
    }

    /// The file's content; its digest is the image's id.
    ///
    /// # Errors
    /// When it cannot be serialized, which does not happen with our own values.
    pub(crate) fn bytes(&self) -> Result<Vec<u8>, Error> {
        serde_json::to_vec(self).map_err(|error| Error::File {
            what: "write the image's configuration".to_owned(),
            source: error.into(),
        })
    }

    /// The digests of the layers' uncompressed archives, the lowest first.
    pub(crate) fn diff_ids(&self) -> &[String] {
        self.rootfs.diff_ids.as_deref().unwrap_or_default()
    }

    /// The steps that created the image, the first step first.
    pub(crate) fn history(&self) -> &[HistoryEntry] {
        self.history.as_deref().unwrap_or_default()
    }

    /// The comment of the image's author.
    pub(crate) fn comment(&self) -> Option<String> {
        self.comment.clone()
    }

    /// The part that determines how a container runs.
    pub(crate) fn execution(&self) -> Config {
        let config = self.config.clone().unwrap_or_default();
        Config {
            user: config.user.unwrap_or_default(),
            env: config.env.unwrap_or_default(),
            entrypoint: config.entrypoint.unwrap_or_default(),
            cmd: config.cmd.unwrap_or_default(),
            working_dir: config.working_dir.unwrap_or_default(),
            exposed_ports: config.exposed_ports.unwrap_or_default().into_keys().collect(),
            volumes: config.volumes.unwrap_or_default().into_keys().collect(),
            labels: config.labels.unwrap_or_default(),
            stop_signal: config.stop_signal.filter(|signal| !signal.is_empty()),
            healthcheck: config.healthcheck,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_may_be_one_string() {
        let config =
            ConfigFile::parse(br#"{"config":{"Cmd":"/run me","Entrypoint":null}}"#).unwrap().execution();
        assert_eq!((config.cmd, config.entrypoint), (vec!["/run me".to_owned()], Vec::new()));
        assert!(ConfigFile::parse(br#"{"config":{"Cmd":7}}"#).is_err());
    }
}
