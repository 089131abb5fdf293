//! How far a stage has come.

use std::sync::Arc;

use skep_dockerfile::{ExpandError, expand};
use skep_model::Budget;

use crate::arguments::Arguments;
use crate::build::Build;
use crate::digest::Digest;
use crate::image::Image;
use crate::{BuildError, LayerId};

/// A stage after some of its instructions.
#[derive(Debug, Clone)]
pub(crate) struct StageState {
    pub(crate) layers: Vec<LayerId>,
    /// A digest of how the layers came about. The keys of all later steps contain it.
    pub(crate) key: String,
    pub(crate) image: Image,
    /// The arguments in scope that have a value.
    pub(crate) args: Arguments,
    /// Whether this stage has its own `CMD`.
    pub(crate) has_command: bool,
    pub(crate) escape: char,
    /// That of the whole build.
    pub(crate) budget: Arc<Budget>,
}

impl StageState {
    pub(crate) fn new(layers: Vec<LayerId>, image: Image, build: &Build<'_>) -> Self {
        let key = Digest::new("base").with_all(layers.iter().map(|layer| &layer.0)).finish();
        let (escape, budget) = (build.file.escape, Arc::clone(&build.budget));
        Self { layers, key, image, args: Arguments::new(), has_command: false, escape, budget }
    }

    /// Draws on the budget for what a new stage has copied from its base. Any number of stages can copy the same.
    pub(crate) fn pay_for_copy(&self) -> Result<(), BuildError> {
        let json = serde_json::to_string(&(&self.image, &self.args)).map_err(BuildError::build_host)?;
        // Commas separate the values.
        Ok(self.budget.spend(json.matches(',').count() + self.layers.len(), json.len())?)
    }

    /// Takes over the files that a step made, if it made any.
    pub(crate) fn add(&mut self, layer: Option<LayerId>) {
        let made = layer.as_ref().map_or("", |layer| layer.0.as_str());
        self.key = Digest::new("state").with(&self.key).with(made).finish();
        self.layers.extend(layer);
    }

    /// The value of a variable. Of `ENV` and `ARG`, the later one counts: `ENV` removes the argument.
    pub(crate) fn variable(&self, name: &str) -> Option<String> {
        self.args.get(name).cloned().or_else(|| self.image.config.env.get(name).map(str::to_owned))
    }

    pub(crate) fn expand(&self, text: &str) -> Result<String, ExpandError> {
        expand(text, self.escape, &|name| self.variable(name), &self.budget)
    }

    pub(crate) fn expand_all(&self, texts: &[String]) -> Result<Vec<String>, ExpandError> {
        texts.iter().map(|text| self.expand(text)).collect()
    }

    /// An absolute path, without dots. What is relative starts at the working directory.
    pub(crate) fn absolute(&self, path: &str) -> String {
        let mut names: Vec<&str> = Vec::new();
        let start = if path.starts_with('/') { "" } else { &self.image.config.working_dir };
        for name in start.split('/').chain(path.split('/')) {
            match name {
                "" | "." => {}
                ".." => drop(names.pop()),
                name => names.push(name),
            }
        }
        format!("/{}", names.join("/"))
    }
}
