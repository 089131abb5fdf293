//! Finds what earlier builds made, and makes it only once in a build.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::Mutex as Turn;

use crate::{Base, BuildError, BuildHost, LayerId, Output, Progress, clock};

/// The field of an image's configuration that has the layer of each step, by its key.
pub(crate) const INLINE_FIELD: &str = "skep.build.steps";

/// The results of steps by their keys.
pub(crate) struct Cache<'a> {
    pub(crate) build_host: &'a dyn BuildHost,
    pub(crate) output: &'a dyn Output,
    /// Whether results of earlier builds count.
    pub(crate) used: bool,
    /// The steps of this build. Each holds whether it was done.
    steps: Mutex<BTreeMap<String, Arc<Turn<bool>>>>,
    /// The results that images have brought.
    imported: BTreeMap<String, Option<LayerId>>,
    /// The last time at which `--no-cache` made one of the results that this build has found.
    pub(crate) refreshed_at: Mutex<Option<String>>,
    /// The results of this build.
    results: Mutex<BTreeMap<String, Option<LayerId>>>,
}

impl<'a> Cache<'a> {
    pub(crate) fn new(build_host: &'a dyn BuildHost, output: &'a dyn Output, used: bool) -> Self {
        Self {
            build_host,
            output,
            used,
            steps: Mutex::default(),
            imported: BTreeMap::new(),
            refreshed_at: Mutex::default(),
            results: Mutex::default(),
        }
    }

    /// Uses the steps of an image in this build alone. Returns false if it records none.
    pub(crate) fn import(&mut self, image: &Base) -> bool {
        let Some(steps) = image.config[INLINE_FIELD].as_object() else { return false };
        for (key, layer) in steps {
            let layer = layer.as_str().map(|name| LayerId(name.to_owned()));
            // Otherwise it could name any layer of the node.
            if layer.as_ref().is_none_or(|layer| image.layers.contains(layer)) {
                self.imported.entry(key.clone()).or_insert(layer);
            }
        }
        true
    }

    /// The value of [`INLINE_FIELD`] for an image with these layers.
    pub(crate) fn export(&self, layers: &[LayerId]) -> serde_json::Value {
        let results = self.results.lock();
        let own =
            results.iter().filter(|(_, layer)| layer.as_ref().is_none_or(|layer| layers.contains(layer)));
        own.map(|(key, layer)| (key.clone(), layer.clone().map(|layer| layer.0))).collect()
    }

    fn noted(&self, key: &str, layer: Option<LayerId>) -> Option<LayerId> {
        self.results.lock().insert(key.to_owned(), layer.clone());
        layer
    }

    /// The layer of a step, from an earlier build or from `make`. Stages that have the same step wait for each other.
    pub(crate) async fn layer(
        &self,
        step: usize,
        key: &str,
        make: impl Future<Output = Result<Option<LayerId>, BuildError>>,
    ) -> Result<Option<LayerId>, BuildError> {
        let turn = {
            let mut steps = self.steps.lock();
            Arc::clone(steps.entry(key.to_owned()).or_default())
        };
        let refresh_key = format!("{key} refreshed");
        let mut done = turn.lock().await;
        if (self.used || *done)
            && let Some(layer) = self.find(key).await
        {
            self.output.report(Progress::Cached { id: step }).await;
            let mut latest = self.refreshed_at.lock();
            *latest = latest.take().max(self.build_host.remembered(&refresh_key));
            return Ok(self.noted(key, layer));
        }
        let layer = make.await?;
        self.build_host.remember(key, layer.as_ref().map_or("", |layer| &layer.0), layer.as_ref());
        if !self.used {
            self.build_host.remember(&refresh_key, &clock::now(), layer.as_ref());
        }
        *done = true;
        Ok(self.noted(key, layer))
    }

    /// What a step made. The inner value is `None` if it changed nothing.
    async fn find(&self, key: &str) -> Option<Option<LayerId>> {
        if let Some(layer) = self.imported.get(key) {
            return Some(layer.clone());
        }
        let name = self.build_host.remembered(key)?;
        if name.is_empty() {
            return Some(None);
        }
        let layer = LayerId(name);
        self.build_host.has(std::slice::from_ref(&layer)).await.then_some(Some(layer))
    }
}
