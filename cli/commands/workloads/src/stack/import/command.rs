//! The command: asks an engine for its swarm and writes stack files.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use clap::Args;
use serde_json::Value;
use skep_client::{Engine, Failure};
use skep_compose::{StackFile, SwarmObjects, TraefikOptions, is_traefik_file, stack_files};
use skep_terminal::output;

use super::dir;

/// Write stack files from the services of a running Docker Swarm.
///
/// Writes STACK.yml for each stack, and rest.yml for services without a stack. Contents of configs are saved in the
/// directory configs. Changes nothing in the swarm that it reads.
#[derive(Debug, Args)]
pub struct Import {
    /// Socket of a manager of the swarm.
    #[arg(long, value_name = "unix://PATH", default_value = "unix:///var/run/docker.sock")]
    from: String,
    /// Translate Traefik's labels into routes even if a service publishes port 80 or 443. That service cannot run beside
    /// routes.
    #[arg(long)]
    routes: bool,
    /// A file of Traefik's static or dynamic configuration, in YAML or TOML, or a directory with such files. Name all that
    /// are not configs of the swarm. Can be repeated.
    #[arg(long, value_name = "PATH")]
    traefik_config: Vec<PathBuf>,
    /// Serve the routers of this entry point on ports 80 and 443, although Traefik does not. Can be repeated.
    #[arg(long, value_name = "NAME")]
    traefik_entrypoint: Vec<String>,
    /// The service of the Traefik that routes replace, if there are several.
    #[arg(long, value_name = "SERVICE")]
    traefik_service: Option<String>,
    /// Directory for the files; created if it does not exist.
    #[arg(default_value = ".")]
    directory: PathBuf,
}

impl Import {
    pub(crate) async fn run(self) -> Result<(), Failure> {
        let engine = Engine::new(&self.from, "--from ")?;
        let mut given = Vec::new();
        self.traefik_config.iter().try_for_each(|path| read_traefik_files(path, &mut given))?;
        let traefik = TraefikOptions {
            is_replaced: self.routes,
            service: self.traefik_service,
            files: (!self.traefik_config.is_empty()).then_some(given),
            public_entry_points: self.traefik_entrypoint,
        };
        let mut swarm = SwarmObjects {
            cluster: engine.get("/swarm").await?,
            services: engine.list("/services").await?,
            networks: engine.list("/networks").await?,
            configs: engine.list("/configs").await?,
            release_policies: BTreeMap::new(),
            traefik,
        };
        // Docker has no such calls.
        for stack in engine.list("/stacks").await.unwrap_or_default() {
            let name = stack["Name"].as_str().unwrap_or_default();
            let mut shown: Value = engine.get(&format!("/stacks/{name}")).await?;
            swarm
                .release_policies
                .extend(shown.pointer_mut("/Spec/Release").map(|it| (name.to_owned(), it.take())));
        }
        for id in swarm.missing_networks() {
            // Skep names such a network instead, and does not know it by an id.
            swarm.networks.extend(engine.get::<Value>(&format!("/networks/{id}")).await.ok());
        }
        let files = stack_files(&swarm);
        if files.is_empty() {
            let from = &self.from;
            return Err(Failure::Invalid(format!(
                "the swarm at {from} has no services, so there is nothing to write"
            )));
        }
        for path in dir::save(&self.directory, &files, &contents(&swarm.configs, &files)?)? {
            output::line(path.display().to_string())?;
        }
        files.iter().for_each(tell);
        Ok(())
    }
}

/// Adds the name and text of a file, or of the files below a directory that Traefik would read.
fn read_traefik_files(path: &Path, all: &mut Vec<(String, String)>) -> Result<(), Failure> {
    let failed = |error| Failure::file(path, error);
    if !path.is_dir() {
        all.push((path.display().to_string(), std::fs::read_to_string(path).map_err(failed)?));
        return Ok(());
    }
    let entries = path.read_dir().and_then(Iterator::collect::<Result<Vec<_>, _>>).map_err(failed)?;
    let is_read = |entry: &&std::fs::DirEntry| {
        entry.file_type().is_ok_and(|kind| kind.is_dir())
            || is_traefik_file(&entry.file_name().to_string_lossy())
    };
    let paths: BTreeSet<PathBuf> = entries.iter().filter(is_read).map(std::fs::DirEntry::path).collect();
    paths.iter().try_for_each(|path| read_traefik_files(path, all))
}

/// The contents of the configs that the files need, by their names.
fn contents(configs: &[Value], files: &[StackFile]) -> Result<Vec<(String, Vec<u8>)>, Failure> {
    let needed = |name: &String| files.iter().any(|file| file.configs.contains(name));
    let mut found = Vec::new();
    for config in configs {
        let name = config["Spec"]["Name"].as_str().unwrap_or_default().to_owned();
        if needed(&name) {
            let spec = skep_rest::ContentSpec {
                data: config["Spec"]["Data"].as_str().map(str::to_owned),
                ..skep_rest::ContentSpec::default()
            };
            let content =
                spec.content().map_err(|error| Failure::operation(format!("config {name}"), error))?;
            found.push((name, content.0));
        }
    }
    Ok(found)
}

/// Warns of what is left to do. The files say the same.
fn tell(file: &StackFile) {
    for command in &file.before {
        output::warning(&format!("{}: before you deploy it: {command}", file.stack));
    }
    for lost in &file.lost {
        output::warning(&format!("{}: not carried over: {}", file.stack, output::one_line(lost)));
    }
}
