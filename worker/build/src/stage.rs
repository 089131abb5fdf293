//! Builds one stage.

use skep_dockerfile::{Argument, Instruction, Kind, Stage, expand, parse_instruction};
use skep_model::limits::IMAGE_LAYERS_MAX;

use crate::arguments::Scope;
use crate::build::Build;
use crate::image::Image;
use crate::remote::without_logins;
use crate::state::StageState;
use crate::workdir::workdir;
use crate::{BuildError, BuildStep, NamedContext, Platform, Progress, copy, run as command, settings};

/// Where an instruction runs: the index of its stage, and the number of its step.
#[derive(Debug, Clone, Copy)]
pub(crate) struct StepPosition {
    pub(crate) stage: usize,
    pub(crate) step: usize,
}

/// Builds a stage from its `FROM` to its last instruction.
pub(crate) async fn run(build: &Build<'_>, index: usize) -> Result<StageState, BuildError> {
    let Some(stage) = build.file.stages.get(index) else {
        return Err(BuildError::Refused(format!("there is no stage {index}")));
    };
    let image = build.images.get(index).map_or("", String::as_str);
    let name = match &stage.name {
        Some(name) => name.clone(),
        None if build.file.stages.len() == 1 => String::new(),
        None => format!("stage-{index}"),
    };
    let text = format!("FROM {image}");
    let total = 1 + stage.instructions.len();
    let first =
        BuildStep { id: build.next_step(), stage: name.clone(), number: 1, total, text: text.clone() };
    build.cache.output.report(Progress::Started(&first)).await;
    let place = StepPosition { stage: index, step: first.id };
    let base = base(build, stage, image, place).await;
    let base = base.and_then(|state| state.pay_for_copy().map(|()| state));
    let mut state = base.map_err(|error| error.at(stage.at, &text))?;
    let triggers = triggers(&mut state, stage)?;
    build.cache.output.report(Progress::Finished { id: first.id }).await;
    let total = total + triggers.len();
    for (number, instruction) in triggers.iter().chain(&stage.instructions).enumerate() {
        let text = match instruction.kind {
            Kind::Add(_) => without_logins(&instruction.text),
            _ => instruction.text.clone(),
        };
        let step = BuildStep { id: build.next_step(), stage: name.clone(), number: number + 2, total, text };
        build.cache.output.report(Progress::Started(&step)).await;
        let done = perform(build, &mut state, instruction, &step, index).await;
        done.map_err(|error| error.at(instruction.at, &step.text))?;
        build.cache.output.report(Progress::Finished { id: step.id }).await;
    }
    Ok(state)
}

async fn base(
    build: &Build<'_>,
    stage: &Stage,
    image: &str,
    place: StepPosition,
) -> Result<StageState, BuildError> {
    if image.is_empty() {
        let message =
            format!("{} is empty: give its argument a default, or a value with --build-arg", stage.image);
        return Err(BuildError::Refused(message));
    }
    if let Some(platform) = &stage.platform {
        check_platform(build, platform)?;
    }
    let (image, found) = match build.named_context(image) {
        Some(NamedContext::Image(name)) => (name.as_str(), Ok(None)),
        Some(NamedContext::Directory(_)) => {
            return Err(BuildError::Refused(format!(
                "the context {image} is a directory: use FROM scratch and COPY --from={image} / /"
            )));
        }
        None => (image, build.file.base_stage(image, place.stage)),
    };
    if let Some(index) = found.map_err(|problem| BuildError::Refused(problem.message))? {
        // The command of another stage counts as inherited.
        return Ok(StageState { has_command: false, ..build.stage(index).await?.clone() });
    }
    if image == "scratch" {
        return Ok(StageState::new(Vec::new(), Image::scratch(&build.request.platform), build));
    }
    let base = build.base(image, &build.step_output(place.step)).await?;
    let image = Image::read(image, base.config, base.layers.len())?;
    Ok(StageState::new(base.layers, image, build))
}

/// Refuses what this node can't run.
fn check_platform(build: &Build<'_>, text: &str) -> Result<(), BuildError> {
    let wanted = expand(text, build.file.escape, &|name| build.globals.get(name).cloned(), &build.budget)?;
    let Platform { os, architecture, variant } = &build.request.platform;
    let mut parts = wanted.split('/');
    let (wanted_os, wanted_architecture) = (parts.next().unwrap_or_default(), parts.next());
    let wanted_architecture = wanted_architecture.map(|name| match name {
        "x86_64" | "x86-64" => "amd64",
        "aarch64" => "arm64",
        other => other,
    });
    let fits = wanted_os.eq_ignore_ascii_case(os)
        && wanted_architecture.is_none_or(|name| name.eq_ignore_ascii_case(architecture))
        && parts.next().is_none_or(|name| variant.as_deref().is_none_or(|own| own == name));
    if fits || wanted.is_empty() {
        return Ok(());
    }
    Err(BuildError::Refused(format!(
        "this node builds for {os}/{architecture}, not for {wanted}: build on a node with that platform"
    )))
}

/// Takes the instructions that a base image left for its users.
fn triggers(state: &mut StageState, stage: &Stage) -> Result<Vec<Instruction>, BuildError> {
    let texts = std::mem::take(&mut state.image.config.on_build);
    let read = |text: &String| {
        let read = parse_instruction(text);
        let read =
            read.map_err(|problems| BuildError::Text { file: "ONBUILD of the base image", problems })?;
        Ok(Instruction { at: stage.at, text: format!("ONBUILD {}", read.text), ..read })
    };
    texts.iter().map(read).collect()
}

async fn perform(
    build: &Build<'_>,
    state: &mut StageState,
    instruction: &Instruction,
    step: &BuildStep,
    stage: usize,
) -> Result<(), BuildError> {
    let place = StepPosition { stage, step: step.id };
    let before = state.layers.len();
    let text = match &instruction.kind {
        Kind::Run(run) => command::run(build, state, run, instruction.at, (place, step)).await?,
        Kind::Copy(files) => copy::copy(build, state, files, instruction, place).await?,
        Kind::Add(files) => copy::add(build, state, files, place).await?,
        Kind::Workdir(path) => workdir(build, state, path, place).await?,
        Kind::Arg(arguments) => declare(build, state, arguments)?,
        other => settings::apply(state, other)?.unwrap_or_default(),
    };
    state.budget.spend(1, text.len())?;
    if state.layers.len() > IMAGE_LAYERS_MAX {
        return Err(BuildError::Refused(format!(
            "the image has more than the limit of {IMAGE_LAYERS_MAX} layers: combine RUN and COPY instructions"
        )));
    }
    state.image.note(text, state.layers.len() == before);
    Ok(())
}

/// `ARG`: each default sees the arguments before it.
fn declare(build: &Build<'_>, state: &mut StageState, arguments: &[Argument]) -> Result<String, BuildError> {
    let mut text = "ARG".to_owned();
    let outer = Some(&build.globals);
    let env = Some(&state.image.config.env);
    let scope = Scope { escape: state.escape, budget: &build.budget, env, given: &build.request.args, outer };
    for argument in arguments {
        let name = scope.set(&mut state.args, argument)?;
        text.push(' ');
        text.push_str(&name);
        if let Some(value) = state.args.get(&name) {
            // One instruction can name the same argument any number of times.
            build.budget.spend(1, value.len())?;
            text.push('=');
            text.push_str(value);
        }
        build.declare(name);
    }
    Ok(text)
}
