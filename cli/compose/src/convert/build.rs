//! Converts `build` of a service.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::environment::labels;
use crate::caller::Caller;
use crate::reader::{Diagnostics, Field};
use crate::words::is_remote;
use crate::yaml::Node;

/// An image that a stack's service is built from.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StackBuild {
    /// The service's name in the file.
    pub service: String,
    /// The names that the image gets. The service uses the first.
    pub names: Vec<String>,
    /// True if the file names the image, so that a registry may have it.
    pub is_named: bool,
    /// The absolute path of the directory with the files to copy.
    pub context: PathBuf,
    /// The Dockerfile, if it is not the one in that directory.
    pub dockerfile: Option<PathBuf>,
    /// The Dockerfile's text, if it is in the stack file.
    pub inline: Option<String>,
    /// Build arguments. One without a value keeps the Dockerfile's default.
    pub args: BTreeMap<String, Option<String>>,
    /// The stage to build.
    pub target: Option<String>,
    /// More labels for the image.
    pub labels: BTreeMap<String, String>,
    /// The network of the commands.
    pub network: Option<String>,
    /// More hosts for the commands, as `NAME:ADDRESS`.
    pub hosts: Vec<String>,
    /// Whether every step runs again.
    pub no_cache: bool,
    /// Whether base images are always pulled.
    pub pull: bool,
    /// Secrets as `id=NAME,src=FILE` or `id=NAME,env=VARIABLE`.
    pub secrets: Vec<String>,
    /// Images to use as a cache.
    pub cache_from: Vec<String>,
    /// Additional contexts as `NAME=SOURCE`.
    pub contexts: Vec<String>,
    /// SSH agents as `ID` or `ID=SOCKET`.
    pub ssh: Vec<String>,
}

/// The image's name if the file gives it none. It is Compose's.
pub(super) fn image_name(caller: Caller<'_>, service: &str) -> String {
    format!("{}-{service}", caller.project).to_ascii_lowercase()
}

/// Reads `build` of a service; none if it has none. `secrets` is the top-level section.
pub(super) fn build(
    service: &Field<'_>,
    secrets: Option<&Node>,
    caller: Caller<'_>,
    out: &mut Diagnostics,
) -> Option<StackBuild> {
    let entries = service.entries(out);
    let find = |key: &str| entries.iter().find(|entry| entry.key == key && !entry.node.is_null());
    let field = find("build")?;
    let image = find("image").and_then(|image| image.text(out));
    let mut build = StackBuild {
        service: service.key.to_owned(),
        is_named: image.is_some(),
        names: vec![image.unwrap_or_else(|| image_name(caller, service.key))],
        context: caller.absolute(".").into(),
        ..StackBuild::default()
    };
    for entry in field.entries(out) {
        match entry.key {
            "context" => build.context = entry.text(out).unwrap_or_default().into(),
            "dockerfile" => build.dockerfile = entry.text(out).map(PathBuf::from),
            "dockerfile_inline" => build.inline = entry.text(out),
            "args" => build.args = arguments(&entry, caller, out),
            "target" => build.target = entry.word(out),
            "labels" => build.labels = labels(&entry, out),
            "network" => build.network = entry.text(out),
            "extra_hosts" => build.hosts = words(&entry, out),
            "no_cache" => build.no_cache = entry.switch(out).unwrap_or_default(),
            "pull" => build.pull = entry.switch(out).unwrap_or_default(),
            "cache_from" => build.cache_from = words(&entry, out),
            "additional_contexts" => {
                build.contexts = entry.entries(out).iter().filter_map(|it| context(it, out)).collect()
            }
            "ssh" if entry.node.scalar().is_some() => {
                build.ssh.extend(entry.word(&mut Diagnostics::default()))
            }
            "ssh" => {
                let agent = |(id, socket): (String, String)| {
                    if socket.is_empty() { id } else { format!("{id}={socket}") }
                };
                build.ssh = labels(&entry, out).into_iter().map(agent).collect();
            }
            "tags" => build.names.extend(words(&entry, out)),
            "secrets" => {
                let items = entry.items(out);
                build.secrets = items.iter().filter_map(|item| secret(item, secrets, out)).collect();
            }
            _ => {}
        }
    }
    build.dockerfile = build.dockerfile.map(|path| build.context.join(path));
    if is_remote(&build.context.to_string_lossy()) {
        field.refuse(out, "a repository cannot be built directly: clone it, and name its directory");
    }
    if build.dockerfile.is_some() && build.inline.is_some() {
        field.refuse(out, "dockerfile and dockerfile_inline exclude each other: leave out one of them");
    }
    Some(build)
}

fn context(field: &Field<'_>, out: &mut Diagnostics) -> Option<String> {
    let source = field.word(out)?;
    if source.starts_with('/') || source.starts_with("docker-image://") {
        return Some(format!("{}={source}", field.key));
    }
    field.warn(out, "has no effect: name a directory, or docker-image://IMAGE");
    None
}

fn words(field: &Field<'_>, out: &mut Diagnostics) -> Vec<String> {
    field.items(out).iter().filter_map(|item| item.word(out)).collect()
}

fn arguments(
    field: &Field<'_>,
    caller: Caller<'_>,
    out: &mut Diagnostics,
) -> BTreeMap<String, Option<String>> {
    let value = |entry: &Field<'_>, out: &mut Diagnostics| match entry.node.is_null() {
        true => (caller.variable)(entry.key),
        false => entry.word(out),
    };
    field.entries(out).iter().map(|entry| (entry.key.to_owned(), value(entry, out))).collect()
}

/// A secret of the top-level section, as `skep build` takes it.
fn secret(item: &Field<'_>, declared: Option<&Node>, out: &mut Diagnostics) -> Option<String> {
    let source = item.node.text_at("source").unwrap_or_default().to_owned();
    let id = item.node.text_at("target").unwrap_or(&source);
    let Some(declared) = declared.and_then(|secrets| secrets.entry(&source)) else {
        item.refuse(out, format!("'{source}' is not declared in the top-level secrets"));
        return None;
    };
    let (file, variable) = (declared.value.text_at("file"), declared.value.text_at("environment"));
    match (file, variable) {
        _ if !item.spend(out, 1, file.or(variable).map_or(0, str::len)) => None,
        (Some(file), _) => Some(format!("id={id},src={}", Path::new(file).display())),
        (None, Some(variable)) => Some(format!("id={id},env={variable}")),
        (None, None) => {
            item.refuse(out, format!("'{source}' needs a file or an environment variable for a build"));
            None
        }
    }
}
