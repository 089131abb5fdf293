//! Finds what earlier builds made, and makes it only once in a build.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use tokio::sync::Mutex as Turn;

use crate::{BuildError, BuildHost, LayerId, Output, Progress};

/// The results of steps by their keys.
pub(crate) struct Cache<'a> {
    pub(crate) build_host: &'a dyn BuildHost,
    pub(crate) output: &'a dyn Output,
    /// Whether results of earlier builds count.
    pub(crate) used: bool,
    /// The steps of this build. Each holds whether it was done.
    steps: Mutex<BTreeMap<String, Arc<Turn<bool>>>>,
}

impl<'a> Cache<'a> {
    pub(crate) fn new(build_host: &'a dyn BuildHost, output: &'a dyn Output, used: bool) -> Self {
        Self { build_host, output, used, steps: Mutex::default() }
    }

    /// The layer of a step, from an earlier build or from `make`. Stages that have the same step wait for each other.
    pub(crate) async fn layer(
        &self,
        step: usize,
        key: &str,
        make: impl Future<Output = Result<Option<LayerId>, BuildError>>,
    ) -> Result<Option<LayerId>, BuildError> {
        let turn = {
            let mut steps = self.steps.lock().unwrap_or_else(PoisonError::into_inner);
            Arc::clone(steps.entry(key.to_owned()).or_default())
        };
        let mut done = turn.lock().await;
        if (self.used || *done)
            && let Some(layer) = self.find(key).await
        {
            self.output.report(Progress::Cached { id: step }).await;
            return Ok(layer);
        }
        let layer = make.await?;
        self.build_host.remember(key, layer.as_ref().map_or("", |layer| &layer.0));
        *done = true;
        Ok(layer)
    }

    /// What a step made. The inner value is `None` if it changed nothing.
    async fn find(&self, key: &str) -> Option<Option<LayerId>> {
        let name = self.build_host.remembered(key)?;
        if name.is_empty() {
            return Some(None);
        }
        let layer = LayerId(name);
        self.build_host.has(std::slice::from_ref(&layer)).await.then_some(Some(layer))
    }
}
