//! Builds the images of a stack file.

use std::io::Write;

use skep_client::{Client, Failure};
use skep_compose::StackBuild;
use skep_terminal::output;

use super::build::Build;
use super::build_sources::{SourceFlags, agent};
use super::progress::Verbosity;

/// Builds one of a stack's images on this node, before the stack is deployed.
///
/// # Errors
/// Those of `skep build`.
pub(crate) async fn build_for_stack(
    client: &Client,
    wanted: &StackBuild,
    parameters: Vec<(&'static str, String)>,
    quiet: bool,
) -> Result<Option<String>, Failure> {
    build(client, wanted, parameters, if quiet { Verbosity::Nothing } else { Verbosity::All }).await
}

/// Builds one of a stack's images on this node, and returns its id.
pub(super) async fn build(
    client: &Client,
    wanted: &StackBuild,
    parameters: Vec<(&'static str, String)>,
    shown: Verbosity,
) -> Result<Option<String>, Failure> {
    if shown == Verbosity::All {
        output::line(format!("Building {}", wanted.service))?;
    }
    let failed = |error| Failure::operation("cannot write a Dockerfile", error);
    let inline = match &wanted.inline {
        None => None,
        Some(text) => {
            let mut file = tempfile::NamedTempFile::new().map_err(failed)?;
            file.write_all(text.as_bytes()).map_err(failed)?;
            Some(file)
        }
    };
    let argument = |(name, value): (&String, &Option<String>)| match value {
        Some(value) => format!("{name}={value}"),
        None => name.clone(),
    };
    // The Dockerfile says whether it needs the agent.
    let is_there = |text: &&String| {
        agent(client, text).inspect_err(|why| output::warning(&format!("WARNING: {why}"))).is_ok()
    };
    let build = Build {
        sources: SourceFlags {
            cache_from: wanted.cache_from.clone(),
            build_context: wanted.contexts.clone(),
            ssh: wanted.ssh.iter().filter(is_there).cloned().collect(),
        },
        tag: wanted.names.clone(),
        file: inline.as_ref().map(|file| file.path().to_owned()).or_else(|| wanted.dockerfile.clone()),
        build_arg: wanted.args.iter().map(argument).collect(),
        target: wanted.target.clone(),
        label: wanted.labels.iter().map(|(name, value)| format!("{name}={value}")).collect(),
        secret: wanted.secrets.clone(),
        secret_variables: wanted.secret_variables.clone(),
        no_cache: wanted.no_cache,
        pull: wanted.pull,
        network: wanted.network.clone(),
        add_host: wanted.hosts.clone(),
        quiet: shown != Verbosity::All,
        parameters,
        usual: Default::default(),
        path: vec![wanted.context.clone()],
    };
    build.show(client, shown).await
}
