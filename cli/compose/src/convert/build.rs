//! Converts `build` of a service.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use super::environment::labels;
use crate::caller::Caller;
use crate::reader::{Diagnostics, Field};
use crate::words::is_remote;
use crate::yaml::Node;

/// How an additional context names another service's image.
const SERVICE_PREFIX: &str = "service:";
const IMAGE_PREFIX: &str = "docker-image://";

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
    /// The values of those variables, which may come from `.env`.
    pub secret_variables: BTreeMap<String, String>,
    /// Images to use as a cache.
    pub cache_from: Vec<String>,
    /// Additional contexts as `NAME=SOURCE`.
    pub contexts: Vec<String>,
    /// The services whose images are among them, and so are built first.
    pub bases: Vec<String>,
    /// SSH agents as `ID` or `ID=SOCKET`.
    pub ssh: Vec<String>,
}

/// Keeps the wanted builds, and those that they need. `builds` has each one after its bases.
pub fn retain_builds(builds: &mut Vec<StackBuild>, is_wanted: impl Fn(&StackBuild) -> bool) {
    let mut kept = BTreeSet::new();
    for build in builds.iter().rev() {
        if is_wanted(build) || kept.contains(&build.service) {
            kept.insert(build.service.clone());
            kept.extend(build.bases.iter().cloned());
        }
    }
    builds.retain(|build| kept.contains(&build.service));
}

/// Reads the builds of these services, each after those whose images it uses as contexts. `all` are the services of the file.
pub(super) fn builds_in_order<'f, 'n>(
    wanted: impl Iterator<Item = &'f Field<'n>>,
    all: &'f [Field<'n>],
    (secrets, caller): (Option<&Node>, Caller<'_>),
    out: &mut Diagnostics,
) -> Vec<StackBuild> {
    let by_key: BTreeMap<&str, &Field<'_>> = all.iter().map(|service| (service.key, service)).collect();
    let mut builds = Vec::new();
    let mut images = BTreeMap::<String, String>::new();
    let mut begun = BTreeSet::new();
    for first in wanted {
        if !begun.insert(first.key) {
            continue;
        }
        // Each of these waits for the next one.
        let mut waiting = Vec::from_iter(build(first, secrets, caller, out).map(|build| (first, build)));
        while let Some((service, mut next)) = waiting.pop() {
            let Some(base) = next.bases.iter().find(|base| !images.contains_key(*base)) else {
                name_base_images(&mut next, &images);
                images.insert(next.service.clone(), next.names.first().cloned().unwrap_or_default());
                builds.push(next);
                continue;
            };
            let other = by_key.get(base.as_str()).filter(|other| begun.insert(other.key));
            match other.and_then(|other| Some((*other, build(other, secrets, caller, out)?))) {
                Some(first) => waiting.extend([(service, next), first]),
                None => {
                    let text = format!(
                        "the context service:{base} must name a service with 'build' that does not need this one"
                    );
                    service.refuse(out, text);
                    return Vec::new();
                }
            }
        }
    }
    builds
}

fn name_base_images(build: &mut StackBuild, images: &BTreeMap<String, String>) {
    for context in &mut build.contexts {
        let Some((name, source)) = context.split_once('=') else { continue };
        if let Some(image) = source.strip_prefix(SERVICE_PREFIX).and_then(|service| images.get(service)) {
            *context = format!("{name}={IMAGE_PREFIX}{image}");
        }
    }
}

/// The image's name if the file gives it none. It is Compose's.
pub(super) fn image_name(caller: Caller<'_>, service: &str) -> String {
    format!("{}-{service}", caller.project).to_ascii_lowercase()
}

/// Reads `build` of a service; none if it has none. `secrets` is the top-level section.
fn build(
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
                for context in entry.entries(out) {
                    let Some(source) = context.word(out).filter(|source| is_context(source)) else {
                        continue;
                    };
                    build.bases.extend(source.strip_prefix(SERVICE_PREFIX).map(str::to_owned));
                    build.contexts.push(format!("{}={source}", context.key));
                }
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
    for (_, name) in build.secrets.iter().filter_map(|secret| secret.rsplit_once(",env=")) {
        build.secret_variables.extend((caller.variable)(name).map(|value| (name.to_owned(), value)));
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

fn is_context(source: &str) -> bool {
    source.starts_with('/') || source.starts_with(IMAGE_PREFIX) || source.starts_with(SERVICE_PREFIX)
}

/// Warns of the additional contexts that a build leaves out.
pub(super) fn warn_of_contexts(build: &Field<'_>, out: &mut Diagnostics) {
    // Mistakes count only if the image is built.
    let unheard = &mut Diagnostics::default();
    for contexts in build.entries(unheard).iter().filter(|entry| entry.key == "additional_contexts") {
        for context in contexts.entries(unheard) {
            if context.word(unheard).is_some_and(|source| !is_context(&source)) {
                context.warn(out, "has no effect: name a directory, service:NAME or docker-image://IMAGE");
            }
        }
    }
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
