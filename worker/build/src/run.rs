//! `RUN`.

use skep_dockerfile::{Command, Network, PROXY_ARGS, Position, Run, SCRIPT_DIRECTORY, Security};

use crate::agent::AgentSocket;
use crate::build::Build;
use crate::digest::Digest;
use crate::mounts::Mounts;
use crate::stage::StepPosition;
use crate::state::StageState;
use crate::{BuildError, BuildStep, MountSource, RunMount, RunRequest, Secret};

/// Runs a command, and returns the text for the history.
pub(crate) async fn run(
    build: &Build<'_>,
    state: &mut StageState,
    run: &Run,
    at: Position,
    (place, step): (StepPosition, &BuildStep),
) -> Result<String, BuildError> {
    if run.security == Security::Insecure {
        return Err(BuildError::Refused(
            "RUN --security=insecure is not in this version: leave it out".to_owned(),
        ));
    }
    let args = match &run.command {
        Command::Shell(text) => state.image.config.in_shell(text),
        Command::Exec(args) => args.clone(),
    };
    let env = environment(state);
    state.budget.spend(env.len(), env.iter().map(|(name, value)| name.len() + value.len()).sum())?;
    let network = if run.network == Network::Default { build.request.network } else { run.network };
    let output = build.step_output(place.step);
    let mounts = Mounts::read(build, state, run, at, (place.stage, &output)).await?;
    let config = &state.image.config;
    let key = Digest::new("RUN")
        .with(&state.key)
        .with_all(args.iter())
        .with_all(env.iter().map(|(name, value)| format!("{name}={value}")))
        .with_all([&config.working_dir, &config.user].into_iter())
        .with(format!("{network:?} {:?}", run.script))
        .with(mounts.digest())
        .finish();
    let text = history(state, &args);
    let layers = state.layers.clone();
    let make = async {
        let prepared = mounts.prepare(build, &output).await?;
        let mut command = RunRequest {
            name: step.to_string(),
            args,
            env,
            secrets: prepared.env.clone(),
            working_directory: state.absolute(""),
            user: state.image.config.user.clone(),
            mounts: prepared.mounts.clone(),
            network,
            extra_hosts: build.request.extra_hosts.clone(),
        };
        add_proxies(build, &mut command.env);
        command.env.retain(|(name, _)| !prepared.env.iter().any(|(secret, _)| secret == name));
        command.mounts.extend(run.script.as_ref().map(|script| RunMount {
            target: format!("{SCRIPT_DIRECTORY}/{}", script.name),
            read_only: true,
            source: MountSource::File {
                content: Secret(script.text.clone().into_bytes()),
                mode: 0o755,
                uid: 0,
                gid: 0,
            },
        }));
        let agents = futures::future::join_all(prepared.agents.iter().map(AgentSocket::serve));
        let layer = tokio::select! {
            layer = build.cache.build_host.run(&layers, command, &output) => layer,
            _ = agents, if !prepared.agents.is_empty() => Err(BuildError::build_host("the SSH agent's socket has failed")),
        };
        // What is mounted must stay until here.
        drop(prepared);
        layer
    };
    let layer = build.cache.layer(place.step, &key, make).await?;
    state.add(layer);
    Ok(text)
}

/// All variables of a command, except those for proxies and secrets, which make no difference to the cache.
fn environment(state: &StageState) -> Vec<(String, String)> {
    let args = state.args.iter().map(|(name, value)| (name.clone(), value.clone()));
    let fixed = state.image.config.env.pairs().filter(|(name, _)| !state.args.contains_key(*name));
    let fixed = fixed.map(|(name, value)| (name.to_owned(), value.to_owned()));
    args.chain(fixed).collect()
}

fn add_proxies(build: &Build<'_>, env: &mut Vec<(String, String)>) {
    for name in PROXY_ARGS {
        let given = build.request.args.get(name).cloned().flatten();
        if let Some(value) = given.filter(|_| !env.iter().any(|(known, _)| known == name)) {
            env.push((name.to_owned(), value));
        }
    }
}

/// The arguments in scope are named before the command, after their number.
fn history(state: &StageState, args: &[String]) -> String {
    let command = args.join(" ");
    if state.args.is_empty() {
        return format!("RUN {command}");
    }
    let scope: Vec<String> = state.args.iter().map(|(name, value)| format!("{name}={value}")).collect();
    format!("RUN |{} {} {command}", scope.len(), scope.join(" "))
}
