//! Loads stack files.

use std::collections::BTreeMap;
use std::rc::Rc;

use skep_model::{Budget, PullPolicy, StackSpec};

use crate::Problem;
use crate::caller::{Caller, Dialect, Source};
use crate::convert::{StackBuild, convert, pull_policy_named};
use crate::interpolate::{interpolate, metered};
use crate::long_form::LoadOptions;
use crate::merge::{has_variables, merge};
use crate::problem::{Diagnostic, Diagnostics, Position};
use crate::resolve::{HostPath, Profiles, add_aliases, add_names, host_paths, read_env_files, share_volumes};
use crate::yaml::{Node, NodeKind, documents, write};

const START: Position = Position { file: 0, line: 1, column: 1 };

/// The result of loading files, with warnings.
#[derive(Clone, Debug, PartialEq)]
pub struct Loaded<T = StackSpec> {
    /// The stack's spec, or the merged file as text.
    pub spec: T,
    /// Keys and values that have no effect, in the order of the files.
    pub warnings: Vec<Problem>,
}

/// What a stack's files say beside its spec.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Outline {
    /// The keys of all services, also of those that their profiles leave out.
    pub services: Vec<String>,
    /// The directories to create for the services that are deployed.
    pub host_paths: Vec<HostPath>,
    /// The sources of bind mounts that are written as relative paths, here as absolute ones.
    pub relative_sources: Vec<String>,
    /// The full names of the services that have neither `restart` nor `deploy.restart_policy`.
    pub without_restart: Vec<String>,
    /// The `pull_policy` of the services that have one, by their full names. A spec cannot tell `missing` from none.
    pub pull_policies: BTreeMap<String, PullPolicy>,
    /// The profiles of each service, by its key.
    pub profiles: BTreeMap<String, Vec<String>>,
    /// The keys of services, by their `container_name`.
    pub container_names: BTreeMap<String, String>,
    /// The full names of the volumes that are not external, by their keys.
    pub volumes: BTreeMap<String, String>,
    /// The full names that `volumes_from` has given to anonymous volumes.
    pub shared_anonymous_volumes: Vec<String>,
    /// Whether the stack, a service or a volume has the key `backup`.
    pub mentions_backup: bool,
}

/// Converts the files of a stack to its spec. Later files override earlier ones, key by key.
///
/// # Errors
/// All mistakes in the files, in order: invalid syntax, unknown keys, wrong types and invalid values.
pub fn load(sources: &[Source<'_>], caller: Caller<'_>) -> Result<Loaded, Vec<Problem>> {
    finish(read(
        sources,
        LoadOptions { caller, variables_stay: false },
        |mut tree, profiles, options, out| {
            resolve(&mut tree, profiles, sources.len(), options, out);
            convert(&tree, profiles, options.caller, out)
        },
    ))
}

/// The images that the files build for their services. [`load`] gives the warnings.
///
/// # Errors
/// See [`load`].
pub fn builds(sources: &[Source<'_>], caller: Caller<'_>) -> Result<Vec<StackBuild>, Vec<Problem>> {
    let found =
        read(sources, LoadOptions { caller, variables_stay: false }, |tree, profiles, options, out| {
            crate::convert::builds(&tree, profiles, options.caller, out)
        });
    Ok(finish(found)?.spec)
}

/// What the files say beside the spec. Skips what cannot be read; [`load`] reports why.
pub fn outline(sources: &[Source<'_>], caller: Caller<'_>) -> Outline {
    let found = read(sources, LoadOptions { caller, variables_stay: false }, |mut tree, profiles, _, out| {
        let shared = share_volumes(&mut tree, profiles, out);
        let services = tree.section("services").iter().map(|service| service.key.clone()).collect();
        let has_policy = |service: &Node| {
            service.entry("restart").is_some_and(|it| !it.value.is_null())
                || service.entry("deploy").is_some_and(|it| it.value.entry("restart_policy").is_some())
        };
        let each = || tree.section("services").iter().map(|service| (service.key.clone(), &service.value));
        let texts = |items: &[Node]| items.iter().filter_map(|it| Some(it.scalar()?.text.clone())).collect();
        let parts = ["services", "volumes"]
            .into_iter()
            .flat_map(|section| tree.section(section))
            .map(|part| &part.value);
        let has_backup =
            |owner: &Node| owner.entry("x-skep").is_some_and(|own| own.value.entry("backup").is_some());
        Outline {
            mentions_backup: parts.chain([&tree]).any(has_backup),
            services,
            host_paths: host_paths(&tree, profiles, caller),
            relative_sources: std::mem::take(&mut out.relative_sources),
            profiles: each().map(|(key, own)| (key, texts(own.list("profiles")))).collect(),
            container_names: each()
                .filter_map(|(key, own)| Some((own.text_at("container_name")?.to_owned(), key)))
                .collect(),
            pull_policies: each()
                .filter_map(|(key, own)| {
                    Some((caller.full_name(&key), pull_policy_named(own.text_at("pull_policy")?)?))
                })
                .collect(),
            shared_anonymous_volumes: shared.iter().map(|key| caller.full_name(key)).collect(),
            volumes: crate::convert::own_volumes(&tree, caller),
            without_restart: each()
                .filter(|(_, own)| !has_policy(own))
                .map(|(key, _)| caller.full_name(&key))
                .collect(),
        }
    });
    found.0
}

/// Merges files into the text of one equivalent file. In Compose's dialect, it has only what is deployed, under its
/// full names. With `variables_stay`, variables are not replaced and values are not checked.
///
/// # Errors
/// See [`load`].
pub fn config(
    sources: &[Source<'_>],
    caller: Caller<'_>,
    variables_stay: bool,
) -> Result<Loaded<String>, Vec<Problem>> {
    finish(read(sources, LoadOptions { caller, variables_stay }, |mut tree, profiles, options, out| {
        resolve(&mut tree, profiles, sources.len(), options, out);
        if !variables_stay {
            convert(&tree, profiles, options.caller, out);
            if caller.dialect == Dialect::Compose {
                profiles.remove_inactive(&mut tree);
                add_names(&mut tree, caller);
            }
            escape(&mut tree);
        }
        write(&tree)
    }))
}

/// Merges the files and makes something of their tree, all within one budget.
fn read<T: Default>(
    sources: &[Source<'_>],
    options: LoadOptions<'_>,
    make: impl FnOnce(Node, &Profiles, LoadOptions<'_>, &mut Diagnostics) -> T,
) -> (T, Diagnostics) {
    let mut out = Diagnostics::default();
    let budget = Rc::clone(&out.budget);
    let made = options.caller.metered(&budget, |caller| {
        let options = LoadOptions { caller, ..options };
        let tree = merge(sources, options, &mut out);
        let profiles = Profiles::read(&tree, caller, &mut out);
        if budget.check().is_ok() { make(tree, &profiles, options, &mut out) } else { T::default() }
    });
    (made, out)
}

/// Resolves what services say about other files and services.
fn resolve(
    tree: &mut Node,
    profiles: &Profiles,
    sources: usize,
    options: LoadOptions<'_>,
    out: &mut Diagnostics,
) {
    read_env_files(tree, profiles, sources, options, out);
    if !options.variables_stay {
        share_volumes(tree, profiles, out);
        add_aliases(tree, profiles, options.caller.dialect, out);
    }
}

/// Returns the result with its warnings, or the errors if there are any.
fn finish<T>((spec, mut out): (T, Diagnostics)) -> Result<Loaded<T>, Vec<Problem>> {
    let names = std::mem::take(&mut out.files);
    let reported = |mut diagnostics: Vec<Diagnostic>| {
        diagnostics.sort();
        diagnostics.dedup();
        diagnostics.into_iter().map(|diagnostic| diagnostic.in_files(&names)).collect()
    };
    if !out.is_within_budget(START, "") {
        return Err(reported(Vec::from_iter(out.over_budget)));
    }
    if out.all.is_empty() {
        Ok(Loaded { spec, warnings: reported(out.warnings) })
    } else {
        Err(reported(out.all))
    }
}

/// Doubles dollar signs, so that they are not taken for variables when the text is read again.
pub(crate) fn escape(tree: &mut Node) {
    fn all(node: &mut Node) {
        match &mut node.kind {
            NodeKind::Scalar(scalar) => scalar.text = scalar.text.replace('$', "$$"),
            NodeKind::Sequence(items) => items.iter_mut().for_each(all),
            NodeKind::Mapping(entries) => entries.iter_mut().for_each(|entry| all(&mut entry.value)),
        }
    }
    tree.entries_mut().iter_mut().filter(|entry| has_variables(&entry.key)).for_each(|entry| {
        all(&mut entry.value);
    });
}

/// The stack name from the key `name` of the last file that has one. `None` if there is none or it cannot be
/// read; [`load`] reports why.
pub fn declared_name(sources: &[Source<'_>], env: &dyn Fn(&str) -> Option<String>) -> Option<String> {
    let budget = Budget::default();
    let all: Vec<Node> =
        sources.iter().filter_map(|source| documents(source.text, 0, &budget).ok()).flatten().collect();
    let name = |tree: &Node| interpolate(tree.text_at("name")?, &metered(env, &budget), &budget).0.ok();
    // An empty name, for example from an unset variable, is ignored.
    all.iter().rev().filter_map(name).find(|name| !name.is_empty())
}

/// Converts a directory's name to a stack name: lower-case letters, digits, `-` and `_`, with a letter or
/// digit at both ends. Returns an empty text if no character can be used.
pub fn normalise_project(name: &str) -> String {
    let small = name.to_lowercase();
    let kept =
        small.chars().filter(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || matches!(c, '-' | '_'));
    kept.collect::<String>().trim_matches(['-', '_']).to_owned()
}
