//! Reads the files of a stack, each once, and prepares them for merging.

use std::collections::BTreeMap;
use std::rc::Rc;

use skep_model::limits::STACK_FILE_BYTES_MAX;

use super::overlay::drop_repeats;
use super::resets::Resets;
use crate::caller::{Caller, Dialect};
use crate::interpolate::interpolate_all;
use crate::keys::{FILE, check, coerce_types};
use crate::long_form::{LoadOptions, expand_short_forms};
use crate::look_alike::warn_of_quotes;
use crate::problem::Diagnostics;
use crate::reader::Field;
use crate::words::is_remote;
use crate::yaml::{Node, documents, join};

/// The longest chain of files that include each other, or of services that extend each other.
pub(super) const CHAIN_MAX: usize = 32;

/// What is kept while the files of one stack are merged.
pub(super) struct Merger<'o> {
    pub(super) out: &'o mut Diagnostics,
    /// The documents of the files that were referred to, by their absolute paths. None if a file is no valid YAML.
    parsed: BTreeMap<String, Option<Rc<Vec<Node>>>>,
    /// The files whose `include` is being read, outermost first.
    pub(super) including: Vec<String>,
}

/// Whether variables are replaced in a section. As in Docker, this leaves out extensions, which may contain
/// dollar signs.
pub(crate) fn has_variables(section: &str) -> bool {
    matches!(
        section,
        "name" | "include" | "services" | "networks" | "volumes" | "secrets" | "configs" | "x-skep"
    )
}

impl<'o> Merger<'o> {
    pub(super) fn new(out: &'o mut Diagnostics) -> Self {
        Self { out, parsed: BTreeMap::new(), including: Vec::new() }
    }

    /// Does all that a file needs no other file for. Returns its tagged places.
    pub(super) fn prepare(&mut self, tree: &mut Node, options: LoadOptions<'_>) -> Resets {
        let resets = Resets::take(tree, self.out);
        warn_of_quotes(tree, "", self.out);
        put_in_variables(tree, options, self.out);
        check(tree, FILE, "", self.out);
        coerce_types(tree, FILE);
        expand_short_forms(tree, options, self.out);
        if options.caller.dialect == Dialect::Compose {
            drop_repeats(tree, self.out);
        }
        resets
    }

    /// The absolute path and the documents of the file that a value names.
    pub(super) fn referred(
        &mut self,
        field: &Field<'_>,
        caller: Caller<'_>,
    ) -> Option<(String, Rc<Vec<Node>>)> {
        let named = field.text(self.out)?;
        if is_remote(&named) {
            field.refuse(
                self.out,
                format!("'{named}' is not a file on this host: download it, and name its path"),
            );
            return None;
        }
        let path = caller.absolute(&named);
        if !self.parsed.contains_key(&path) {
            let text = caller.text(&path, STACK_FILE_BYTES_MAX as u64);
            let text = text.map_err(|error| field.refuse(self.out, error.to_string())).ok()?;
            self.out.files.push(path.clone());
            let parsed = self.parse(&text, self.out.files.len() - 1);
            // Parsed files are kept, so they count even if nothing of them is used.
            let values = parsed.iter().flatten().map(|document| document.cost().0).sum();
            field.spend(self.out, values, 0).then_some(())?;
            self.parsed.insert(path.clone(), parsed.map(Rc::new));
        }
        let documents = self.parsed.get(&path)?.clone()?;
        Some((path, documents))
    }

    /// Copies a value for this place, if the budget allows it.
    pub(super) fn copy(&mut self, node: &Node, place: &Field<'_>) -> Option<Node> {
        place.spend(self.out, 0, 0).then_some(())?;
        let (values, bytes) = node.cost();
        place.spend(self.out, values, bytes).then(|| node.clone())
    }

    pub(super) fn parse(&mut self, text: &str, index: usize) -> Option<Vec<Node>> {
        let out = &mut *self.out;
        match documents(text, index, &out.budget) {
            Ok(documents) => return Some(documents),
            Err(diagnostics) if out.budget.check().is_err() => {
                out.over_budget = out.over_budget.take().or(diagnostics.into_iter().next());
            }
            Err(diagnostics) => out.all.extend(diagnostics),
        }
        None
    }
}

/// Replaces variables. If they are to stay, only those that are needed to find other files are replaced.
fn put_in_variables(tree: &mut Node, options: LoadOptions<'_>, out: &mut Diagnostics) {
    let (env, dialect) = (options.caller.variable, options.caller.dialect);
    for section in tree.entries_mut().iter_mut().filter(|section| has_variables(&section.key)) {
        if !options.variables_stay || section.key == "include" {
            interpolate_all(&mut section.value, &section.key, env, dialect, out);
        } else if section.key == "services" {
            for service in section.value.entries_mut() {
                if let Some(extends) = service.value.get_mut("extends") {
                    interpolate_all(
                        extends,
                        &join(&join("services", &service.key), "extends"),
                        env,
                        dialect,
                        out,
                    );
                }
            }
        }
    }
}
