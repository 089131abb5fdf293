//! Loads stack files.

use std::rc::Rc;

use skep_model::{Budget, StackSpec};

use crate::Problem;
use crate::caller::{Caller, Source};
use crate::convert::{StackBuild, convert};
use crate::interpolate::{Variables, interpolate, interpolate_all, metered};
use crate::keys::{FILE, check, settle};
use crate::long_form::{Spelling, spell_out};
use crate::look_alike::warn_of_quotes;
use crate::overlay::overlay;
use crate::problem::{Finding, Findings, Position};
use crate::yaml::{Kind, Node, parse, parse_within, write};

const START: Position = Position { file: 0, line: 1, column: 1 };

/// The result of loading files, with warnings.
#[derive(Clone, Debug, PartialEq)]
pub struct Loaded<T = StackSpec> {
    /// The stack's spec, or the merged file as text.
    pub spec: T,
    /// Keys and values that have no effect, in the order of the files.
    pub warnings: Vec<Problem>,
}

/// Converts the files of a stack to its spec. Later files override earlier ones, key by key.
///
/// # Errors
/// All mistakes in the files, in order: invalid syntax, unknown keys, wrong types and invalid values.
pub fn load(sources: &[Source<'_>], caller: Caller<'_>) -> Result<Loaded, Vec<Problem>> {
    read(sources, Spelling { caller, variables_stay: false }, |tree, caller, out| convert(&tree, caller, out))
}

/// The images that the files build for their services. [`load`] gives the warnings.
///
/// # Errors
/// See [`load`].
pub fn builds(sources: &[Source<'_>], caller: Caller<'_>) -> Result<Vec<StackBuild>, Vec<Problem>> {
    let spelling = Spelling { caller, variables_stay: false };
    Ok(read(sources, spelling, |tree, caller, out| crate::convert::builds(&tree, caller, out))?.spec)
}

/// Merges files into the text of one equivalent file. With `variables_stay`, variables are not replaced and
/// values are not checked.
///
/// # Errors
/// See [`load`].
pub fn config(
    sources: &[Source<'_>],
    caller: Caller<'_>,
    variables_stay: bool,
) -> Result<Loaded<String>, Vec<Problem>> {
    read(sources, Spelling { caller, variables_stay }, |mut tree, caller, out| {
        if !variables_stay {
            convert(&tree, caller, out);
            escape(&mut tree);
        }
        write(&tree)
    })
}

/// Merges the files and makes something of their tree, all within one budget.
fn read<T: Default>(
    sources: &[Source<'_>],
    spelling: Spelling<'_>,
    make: impl FnOnce(Node, Caller<'_>, &mut Findings) -> T,
) -> Result<Loaded<T>, Vec<Problem>> {
    let mut out = Findings::default();
    let budget = Rc::clone(&out.budget);
    let spec = spelling.caller.metered(&budget, |caller| {
        let tree = tree_of(sources, Spelling { caller, ..spelling }, &mut out);
        if budget.check().is_ok() { make(tree, caller, &mut out) } else { T::default() }
    });
    Ok(Loaded { spec, warnings: finish(sources, out)? })
}

/// Merges all files into one tree, with short forms expanded.
fn tree_of(sources: &[Source<'_>], spelling: Spelling<'_>, out: &mut Findings) -> Node {
    let mut all = Node::plain(START, "");
    for (index, source) in sources.iter().enumerate() {
        match parse_within(source.text, index, &out.budget) {
            Ok(mut tree) => {
                warn_of_quotes(&tree, "", out);
                if !spelling.variables_stay {
                    put_in_variables(&mut tree, spelling.caller.variable, out);
                }
                check(&tree, FILE, "", out);
                settle(&mut tree, FILE);
                spell_out(&mut tree, spelling, out);
                overlay(&mut all, tree);
            }
            Err(findings) if out.budget.check().is_err() => {
                out.over_budget = out.over_budget.take().or(findings.into_iter().next());
            }
            Err(findings) => out.all.extend(findings),
        }
    }
    all
}

/// Returns the warnings, or the errors if there are any.
fn finish(sources: &[Source<'_>], mut out: Findings) -> Result<Vec<Problem>, Vec<Problem>> {
    let names: Vec<&str> = sources.iter().map(|source| source.shown).collect();
    let told = |mut findings: Vec<Finding>| {
        findings.sort();
        findings.dedup();
        findings.into_iter().map(|finding| finding.in_files(&names)).collect()
    };
    if !out.is_within_budget(START, "") {
        return Err(told(Vec::from_iter(out.over_budget)));
    }
    if out.all.is_empty() { Ok(told(out.warnings)) } else { Err(told(out.all)) }
}

/// Whether variables are replaced in a section. As in Docker, this leaves out extensions, which may contain
/// dollar signs.
fn has_variables(section: &str) -> bool {
    matches!(section, "name" | "services" | "networks" | "volumes" | "secrets" | "configs")
}

fn put_in_variables(tree: &mut Node, env: Variables<'_>, out: &mut Findings) {
    for entry in tree.entries_mut().iter_mut().filter(|entry| has_variables(&entry.key)) {
        interpolate_all(&mut entry.value, &entry.key, env, out);
    }
}

/// Doubles dollar signs, so that they are not taken for variables when the text is read again.
pub(crate) fn escape(tree: &mut Node) {
    fn all(node: &mut Node) {
        match &mut node.kind {
            Kind::Scalar(scalar) => scalar.text = scalar.text.replace('$', "$$"),
            Kind::Sequence(items) => items.iter_mut().for_each(all),
            Kind::Mapping(entries) => entries.iter_mut().for_each(|entry| all(&mut entry.value)),
        }
    }
    tree.entries_mut().iter_mut().filter(|entry| has_variables(&entry.key)).for_each(|entry| {
        all(&mut entry.value);
    });
}

/// The stack name from the key `name` of the last file that has one. `None` if there is none or it cannot be
/// read; [`load`] reports why.
pub fn declared_name(sources: &[Source<'_>], env: &dyn Fn(&str) -> Option<String>) -> Option<String> {
    let name = |source: &Source<'_>| {
        let tree = parse(source.text, 0).ok()?;
        let budget = Budget::default();
        // An empty name, for example from an unset variable, is ignored.
        interpolate(tree.text_at("name")?, &metered(env, &budget), &budget)
            .ok()
            .filter(|name| !name.is_empty())
    };
    sources.iter().rev().find_map(name)
}

/// The names of all services in the files. Skips files that cannot be read; [`load`] reports why.
pub fn declared_services(sources: &[Source<'_>]) -> Vec<String> {
    let keys = |source: &Source<'_>| {
        let mut tree = parse(source.text, 0).ok()?;
        let services = tree.entries_mut().iter_mut().find(|entry| entry.key == "services")?;
        Some(services.value.entries_mut().iter().map(|entry| entry.key.clone()).collect::<Vec<_>>())
    };
    sources.iter().filter_map(keys).flatten().collect()
}

/// Converts a directory's name to a stack name: lower-case letters, digits, `-` and `_`, with a letter or
/// digit at both ends. Returns an empty text if no character can be used.
pub fn normalise_project(name: &str) -> String {
    let small = name.to_lowercase();
    let kept =
        small.chars().filter(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || matches!(c, '-' | '_'));
    kept.collect::<String>().trim_matches(['-', '_']).to_owned()
}
