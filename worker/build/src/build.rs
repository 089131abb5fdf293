//! Builds the stages that a target needs.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use futures::future::{BoxFuture, FutureExt};
use futures::stream::{FuturesUnordered, TryStreamExt};
use parking_lot::Mutex;
use skep_dockerfile::{Dockerfile, Ignore, Kind, Stage, is_predefined};
use skep_model::Budget;
use skep_model::limits::{IMAGE_DOCUMENT_BYTES_MAX, TRIGGERED_STAGES_MAX};
use tokio::sync::OnceCell;

use crate::arguments::{Arguments, Scope};
use crate::blocking::blocking;
use crate::cache::{Cache, INLINE_FIELD};
use crate::context_file::read_text;
use crate::digest::Digest;
use crate::inputs::{INPUTS_FIELD, Inputs};
use crate::scratch::Scratch;
use crate::state::StageState;
use crate::tree::Tree;
use crate::{
    Base, BuildError, BuildHost, BuildRequest, BuildStep, Built, LayerId, NamedContext, NewImage, Output,
    Platform, Progress, StepOutput, clock, stage,
};

/// What all stages of a build share.
pub(crate) struct Build<'a> {
    pub(crate) request: &'a BuildRequest,
    pub(crate) file: &'a Dockerfile,
    pub(crate) cache: Cache<'a>,
    pub(crate) context: Tree,
    pub(crate) inputs: Inputs,
    pub(crate) scratch: Scratch,
    /// What variables, port ranges and inherited settings may add up to.
    pub(crate) budget: Arc<Budget>,
    /// The arguments from before the first `FROM`, and those that the platform sets.
    pub(crate) globals: Arguments,
    /// What each stage starts from.
    pub(crate) images: Vec<String>,
    stages: Vec<OnceCell<StageState>>,
    /// The sorted indexes of the stages that the target is known to need from the start.
    needed: Vec<usize>,
    /// How many other stages were started.
    triggered: AtomicUsize,
    /// The images by their names. One name means one image in the whole build.
    bases: Mutex<BTreeMap<String, Arc<OnceCell<Base>>>>,
    steps: AtomicUsize,
    /// The names of all arguments that the file declares.
    declared: Mutex<BTreeSet<String>>,
}

/// Builds an image.
///
/// # Errors
///
/// See [`BuildError`]. An instruction that failed is named with its place in the Dockerfile.
pub async fn build(
    request: BuildRequest,
    build_host: &dyn BuildHost,
    output: &dyn Output,
) -> Result<Built, BuildError> {
    let (request, file, ignore) = blocking(move || {
        let file = skep_dockerfile::parse(&request.dockerfile)
            .map_err(|problems| BuildError::Text { file: "Dockerfile", problems })?;
        ignore(&request.context, request.ignore.as_ref()).map(|ignore| (request, file, ignore))
    })
    .await?;
    let mut warnings: Vec<String> = file
        .warnings
        .iter()
        .map(|warning| format!("Dockerfile:{}: {}", warning.line, warning.message))
        .collect();
    for warning in &warnings {
        output.report(Progress::Warning(warning)).await;
    }
    let mut build = Build::new(&request, &file, ignore, build_host, output)?;
    let target = build.target()?;
    let needed = file.needed_stages(target, &build.images);
    build.needed =
        needed.map_err(|problem| BuildError::Text { file: "Dockerfile", problems: vec![problem] })?;
    build.import_caches().await;
    let is_replaced =
        |index: usize| file.stages.get(index).and_then(|it| build.named_context(it.name.as_ref()?)).is_some();
    let stages: FuturesUnordered<_> =
        build.needed.iter().filter(|index| !is_replaced(**index)).map(|index| build.stage(*index)).collect();
    stages.try_for_each(|_| async { Ok(()) }).await?;
    if let Some(warning) = build.undeclared() {
        output.report(Progress::Warning(&warning)).await;
        warnings.push(warning);
    }
    let id = build.finish(build.stage(target).await?.clone()).await?;
    Ok(Built { id, warnings })
}

impl<'a> Build<'a> {
    fn new(
        request: &'a BuildRequest,
        file: &'a Dockerfile,
        ignore: Ignore,
        build_host: &'a dyn BuildHost,
        output: &'a dyn Output,
    ) -> Result<Self, BuildError> {
        let mut globals = platform_args(&request.platform);
        let mut declared = BTreeSet::new();
        for (name, value) in &mut globals {
            if let Some(Some(given)) = request.args.get(name) {
                value.clone_from(given);
            }
        }
        let budget = Arc::new(Budget::default());
        let scope =
            Scope { escape: file.escape, budget: &budget, env: None, given: &request.args, outer: None };
        for argument in &file.global_args {
            declared.insert(scope.set(&mut globals, argument)?);
        }
        let image = |stage: &Stage| {
            let image = scope.expand(&stage.image, &globals);
            image.map_err(|error| BuildError::from(error).at(stage.at, &format!("FROM {}", stage.image)))
        };
        Ok(Self {
            images: file.stages.iter().map(image).collect::<Result<_, _>>()?,
            stages: file.stages.iter().map(|_| OnceCell::new()).collect(),
            cache: Cache::new(build_host, output, !request.no_cache),
            context: Tree::context(request.context.clone(), ignore)
                .with_digests(request.context_digests.clone()),
            scratch: Scratch::new(&build_host.scratch())?,
            inputs: Inputs::default(),
            needed: Vec::new(),
            triggered: AtomicUsize::new(0),
            bases: Mutex::default(),
            steps: AtomicUsize::new(0),
            declared: Mutex::new(declared),
            request,
            file,
            globals,
            budget,
        })
    }

    /// A cache that is missing only costs time, as in a pipeline's first run.
    async fn import_caches(&mut self) {
        let request = self.request;
        for name in request.cache_from.iter().filter(|_| !request.no_cache) {
            let step = BuildStep {
                id: self.next_step(),
                stage: "cache".into(),
                number: 1,
                total: 1,
                text: name.clone(),
            };
            self.cache.output.report(Progress::Started(&step)).await;
            let fault = match self.cache.build_host.base(name, request.pull, &self.step_output(step.id)).await
            {
                Ok(image) if self.cache.import(&image) => None,
                Ok(_) => {
                    Some("it was not built by Skep with --cache-from or BUILDKIT_INLINE_CACHE=1".to_owned())
                }
                Err(error) => Some(error.to_string()),
            };
            if let Some(fault) = fault {
                self.cache
                    .output
                    .report(Progress::Warning(&format!("{name} is not used as a cache: {fault}")))
                    .await;
            }
            self.cache.output.report(Progress::Finished { id: step.id }).await;
        }
    }

    /// The context that takes the place of an image or stage.
    pub(crate) fn named_context(&self, name: &str) -> Option<&'a NamedContext> {
        let short = |name: &str| {
            name.trim_start_matches("docker.io/")
                .trim_start_matches("library/")
                .trim_end_matches(":latest")
                .to_lowercase()
        };
        self.request.contexts.iter().find(|(own, _)| short(own) == short(name)).map(|(_, context)| context)
    }

    fn target(&self) -> Result<usize, BuildError> {
        let Some(target) = self.request.target.as_deref().filter(|target| !target.is_empty()) else {
            return Ok(self.file.stages.len().saturating_sub(1));
        };
        self.file.target_stage(target).ok_or_else(|| {
            let names: Vec<&str> =
                self.file.stages.iter().filter_map(|stage| stage.name.as_deref()).collect();
            let names = if names.is_empty() { "no stage has a name".to_owned() } else { names.join(", ") };
            BuildError::Refused(format!("the Dockerfile has no stage {target:?} to build: {names}"))
        })
    }

    /// A stage after its last instruction. It is built once, whoever asks.
    pub(crate) fn stage(&self, index: usize) -> BoxFuture<'_, Result<&StageState, BuildError>> {
        async move {
            let missing = || BuildError::Refused(format!("there is no stage {index}"));
            let cell = self.stages.get(index).ok_or_else(missing)?;
            cell.get_or_try_init(|| self.start(index)).await
        }
        .boxed()
    }

    async fn start(&self, index: usize) -> Result<StageState, BuildError> {
        // Such a stage runs inside the step that asks for it, so a long chain of them would overflow the stack.
        if self.needed.binary_search(&index).is_err()
            && self.triggered.fetch_add(1, Ordering::Relaxed) >= TRIGGERED_STAGES_MAX
        {
            return Err(BuildError::Refused(format!(
                "ONBUILD triggers need more than the limit of {TRIGGERED_STAGES_MAX} additional stages"
            )));
        }
        stage::run(self, index).await
    }

    pub(crate) async fn base(&self, name: &str, output: &StepOutput<'_>) -> Result<Base, BuildError> {
        let cell = {
            let mut bases = self.bases.lock();
            Arc::clone(bases.entry(name.to_owned()).or_default())
        };
        let get = async || {
            let base = self.cache.build_host.base(name, self.request.pull, output).await?;
            self.inputs.add_image(name, &base);
            Ok(base)
        };
        cell.get_or_try_init(get).await.cloned()
    }

    pub(crate) fn next_step(&self) -> usize {
        self.steps.fetch_add(1, Ordering::Relaxed) + 1
    }

    pub(crate) fn step_output(&self, step: usize) -> StepOutput<'a> {
        StepOutput::new(self.cache.output, step)
    }

    pub(crate) fn declare(&self, name: String) {
        self.declared.lock().insert(name);
    }

    /// A warning about arguments that no `ARG` asks for.
    fn undeclared(&self) -> Option<String> {
        let mut declared = self.declared.lock().clone();
        // Stages that were not built count too.
        for instruction in self.file.stages.iter().flat_map(|stage| &stage.instructions) {
            if let Kind::Arg(arguments) = &instruction.kind {
                declared.extend(arguments.iter().map(|argument| argument.name.clone()));
            }
        }
        let given = self.request.args.keys();
        let unknown: Vec<&str> = given
            .filter(|name| !declared.contains(*name) && !is_predefined(name))
            .map(String::as_str)
            .collect();
        let names = unknown.join(", ");
        (!unknown.is_empty())
            .then(|| format!("no ARG declares these build arguments, so they do nothing: {names}"))
    }

    /// The deployed image if it has these inputs, unless somebody has asked for a fresh one with `--no-cache` since.
    fn deployed_with(&self, inputs: &str) -> Option<&'a Base> {
        let deployed = self.request.deployed.as_ref()?;
        let created = deployed.config["created"].as_str()?;
        let is_refreshed =
            self.request.no_cache || self.cache.refreshed_at.lock().as_deref() >= Some(created);
        // No refresh would be newer than an image from the future.
        let is_current = !is_refreshed && *created <= *clock::now();
        (deployed.config[INPUTS_FIELD] == inputs && is_current).then_some(deployed)
    }

    /// The time and the inputs that an image records. One with the same content as an earlier one gets those of that, so that
    /// it has the same id again. Older versions recorded no inputs.
    fn stamp(&self, key: &str, inputs: String, top: Option<&LayerId>) -> (String, Option<String>) {
        let host = self.cache.build_host;
        let inputs_key = format!("{key} inputs");
        let earlier = if self.cache.used { host.remembered(key) } else { None };
        let replaces_other_image = self
            .request
            .deployed
            .as_ref()
            .is_some_and(|image| image.config["created"].as_str() != earlier.as_deref());
        let inputs = if earlier.is_none() || replaces_other_image {
            Some(inputs)
        } else {
            host.remembered(&inputs_key)
        };
        let created = earlier.unwrap_or_else(clock::now);
        host.remember(key, &created, top);
        if let Some(inputs) = &inputs {
            host.remember(&inputs_key, inputs, top);
        }
        (created, inputs)
    }

    async fn finish(&self, state: StageState) -> Result<String, BuildError> {
        let inputs = self.inputs.digest(self.request, &self.declared.lock());
        if let Some(Base { config, layers }) = self.deployed_with(&inputs).cloned() {
            return self.cache.build_host.finish(NewImage { layers, config }, &self.request.names).await;
        }
        let StageState { mut image, layers, .. } = state;
        image.config.labels.extend(self.request.labels.clone());
        let config = serde_json::to_string(&image).map_err(BuildError::build_host)?;
        if config.len() > IMAGE_DOCUMENT_BYTES_MAX {
            let limit = IMAGE_DOCUMENT_BYTES_MAX >> 20;
            return Err(BuildError::Refused(format!(
                "the image's settings and history have more than the limit of {limit} MiB"
            )));
        }
        let key = Digest::new("image").with_all(layers.iter().map(|layer| &layer.0)).with(config).finish();
        let (created, inputs) = self.stamp(&key, inputs, layers.last());
        let mut config = image.finish(&created)?;
        if let Some(inputs) = inputs {
            config[INPUTS_FIELD] = inputs.into();
        }
        if self.request.inline_cache {
            config[INLINE_FIELD] = self.cache.export(&layers);
        }
        let image = NewImage { layers, config };
        self.cache.build_host.finish(image, &self.request.names).await
    }
}

/// The rules for files that stay out of the context. Blocks.
pub(crate) fn ignore(context: &Path, given: Option<&String>) -> Result<Ignore, BuildError> {
    let path = context.join(".dockerignore");
    let text = match given {
        Some(text) => text.clone(),
        None => read_text(&path, ".dockerignore")?.unwrap_or_default(),
    };
    Ignore::parse(&text).map_err(|problems| BuildError::Text { file: ".dockerignore", problems })
}

fn platform_args(platform: &Platform) -> Arguments {
    let Platform { os, architecture, variant } = platform;
    let variant = variant.clone().unwrap_or_default();
    let slash = if variant.is_empty() { "" } else { "/" };
    let parts = [
        ("PLATFORM", format!("{os}/{architecture}{slash}{variant}")),
        ("OS", os.clone()),
        ("ARCH", architecture.clone()),
        ("VARIANT", variant),
    ];
    let both = |(name, value): (&str, String)| {
        ["TARGET", "BUILD"].map(|side| (format!("{side}{name}"), value.clone()))
    };
    parts.into_iter().flat_map(both).collect()
}
