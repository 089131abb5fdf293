//! Merges the files of a project, with the projects that they `include`: the services, networks, volumes, secrets and
//! configs of those become part of a file.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::Path;

use super::extends::extend_all;
use super::merger::{CHAIN_MAX, Merger};
use super::overlay::{overlay, overlay_entry, put};
use super::resets::Resets;
use crate::caller::{Caller, Dialect, Source};
use crate::dotenv::{Syntax, read_file};
use crate::interpolate::metered;
use crate::keys::EXTENSION;
use crate::long_form::LoadOptions;
use crate::problem::{Diagnostics, Position};
use crate::reader::Field;
use crate::yaml::{MappingEntry, Node, NodeKind};

/// The sections that are taken from an included project.
const SECTIONS: [&str; 5] = ["services", "networks", "volumes", "secrets", "configs"];

/// Merges all files into one tree, with short forms expanded.
pub(crate) fn merge(sources: &[Source<'_>], options: LoadOptions<'_>, out: &mut Diagnostics) -> Node {
    out.files = sources.iter().map(|source| source.shown.to_owned()).collect();
    let mut merger = Merger::new(out);
    let parsed = sources.iter().enumerate().filter_map(|(index, source)| merger.parse(source.text, index));
    let documents = parsed.flatten().collect();
    project(&mut merger, documents, options, options.caller.dialect)
}

/// Merges the files of one project, which share their directory and their variables.
fn project(merger: &mut Merger<'_>, documents: Vec<Node>, options: LoadOptions<'_>, rules: Dialect) -> Node {
    let mut all = Node::plain(Position { file: 0, line: 1, column: 1 }, "");
    for mut tree in documents {
        let resets = merger.prepare(&mut tree, options);
        include_all(merger, &mut tree, &resets, options);
        extend_all(merger, &mut tree, &resets, options);
        resets.apply(&mut all);
        overlay(&mut all, tree, rules);
    }
    for service in all.section_mut("services") {
        if let Some(build) = service.value.get_mut("build").filter(|build| !build.is_null()) {
            build.get_or_insert("context", Node::text(build.at, options.caller.absolute(".")));
        }
    }
    all
}

/// Replaces `include` with what the projects define. What the file or an earlier project has under the same name
/// is merged over it.
fn include_all(merger: &mut Merger<'_>, tree: &mut Node, resets: &Resets, options: LoadOptions<'_>) {
    let Some(list) = tree.take("include") else { return };
    for item in Field::of(&list, "").items(merger.out) {
        let Some(mut project) = included(merger, &item, options) else { continue };
        resets.apply(&mut project);
        hand_down_backup(merger, &mut project, &item);
        for section in SECTIONS {
            let Some(MappingEntry { at, value, .. }) = project.take(section) else { continue };
            Field { node: &value, at, path: section.to_owned(), key: section }.entries(merger.out);
            let NodeKind::Mapping(new) = value.kind else { continue };
            let own = tree.get_or_insert(section, Node::mapping(at, []));
            let Some(Node { kind: NodeKind::Mapping(own), .. }) = own else { continue };
            if !item.spend(merger.out, own.len(), 0) {
                return;
            }
            let identity = |entry: &MappingEntry| entry.key.clone();
            put(own, new, identity, |known, base| {
                let over = std::mem::replace(&mut known.value, base.value);
                overlay_entry(&mut known.value, over, section);
            });
        }
    }
}

/// Gives the `backup` at the top of an included project to those of its services that have none.
fn hand_down_backup(merger: &mut Merger<'_>, project: &mut Node, item: &Field<'_>) {
    let Some(backup) = project.take(EXTENSION).and_then(|mut own| own.value.take("backup")) else { return };
    let field =
        Field { node: &backup.value, at: backup.at, path: format!("{EXTENSION}.backup"), key: "backup" };
    crate::convert::refuse_before(&field, merger.out);
    for service in project.section_mut("services") {
        let Some(copy) = merger.copy(&backup.value, item) else { return };
        if let Some(own) = service.value.get_or_insert(EXTENSION, Node::mapping(backup.at, [])) {
            own.get_or_insert("backup", copy);
        }
    }
}

/// Loads the project of one item, with its own directory and variables.
fn included(merger: &mut Merger<'_>, item: &Field<'_>, options: LoadOptions<'_>) -> Option<Node> {
    let caller = options.caller;
    let entries = if item.is_mapping() { item.entries(merger.out) } else { Vec::new() };
    let find = |key: &str| entries.iter().find(|entry| entry.key == key && !entry.node.is_null());
    let paths = if item.is_mapping() { find("path") } else { Some(item) };
    let paths = paths.map(|field| field.one_or_more(merger.out)).unwrap_or_default();
    if paths.is_empty() {
        item.refuse(merger.out, "the file is missing: add 'path: FILE'");
    }
    let (mut first, mut documents) = (None, Vec::new());
    for field in &paths {
        let (path, parsed) = merger.referred(field, caller)?;
        first.get_or_insert(path);
        for document in parsed.iter() {
            documents.push(merger.copy(document, field)?);
        }
    }
    let first = first?;
    if let Some(fault) = endless(&merger.including, &first) {
        item.refuse(merger.out, fault);
        return None;
    }
    let directory = match find("project_directory") {
        Some(field) => caller.absolute(&field.text(merger.out)?).into(),
        None => Path::new(&first).parent()?.to_owned(),
    };
    let defaults = variables(item, find("env_file"), &directory, caller, merger.out);
    let (budget, own) = (merger.out.budget.clone(), |name: &str| defaults.get(name).cloned());
    let variable = |name: &str| (caller.variable)(name).or_else(|| metered(&own, &budget)(name));
    let caller = Caller { base_dir: &directory, variable: &variable, ..caller };
    merger.including.push(first);
    let project = project(merger, documents, LoadOptions { caller, ..options }, Dialect::Compose);
    merger.including.pop();
    if !project.is_null() {
        Field::root(&project).entries(merger.out);
    }
    Some(project)
}

/// Why the file cannot be included below these.
fn endless(including: &[String], file: &str) -> Option<String> {
    if let Some(start) = including.iter().position(|outer| outer == file) {
        return Some(format!("files include each other: {} -> {file}", including[start..].join(" -> ")));
    }
    (including.len() >= CHAIN_MAX).then(|| format!("files are included more than {CHAIN_MAX} levels deep"))
}

/// The variables of `env_file`, or else of the project's `.env`.
fn variables(
    item: &Field<'_>,
    files: Option<&Field<'_>>,
    directory: &Path,
    caller: Caller<'_>,
    out: &mut Diagnostics,
) -> BTreeMap<String, String> {
    let named = files.map(|files| files.one_or_more(out)).unwrap_or_default();
    let mut paths: Vec<String> =
        named.iter().filter_map(|field| Some(caller.absolute(&field.text(out)?))).collect();
    let mut harmless: &[ErrorKind] = &[];
    if named.is_empty() {
        paths.push(directory.join(".env").to_string_lossy().into_owned());
        harmless = &[ErrorKind::NotFound, ErrorKind::IsADirectory];
    }
    let (mut all, budget) = (BTreeMap::new(), out.budget.clone());
    for path in paths {
        let earlier = |name: &str| all.get(name).cloned();
        let read = {
            let below = metered(&earlier, &budget);
            let syntax = Syntax { dialect: Some(Dialect::Compose), above: caller.variable, below: &below };
            read_file(&path, harmless, syntax, caller, item, out)
        };
        all.extend(read.into_iter().filter_map(|(name, value)| Some((name, value?))));
    }
    all
}
