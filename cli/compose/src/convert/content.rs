//! Converts secrets and configs.

use std::collections::BTreeMap;

use skep_model::{ContentReference, ContentSpec, FileTarget, STACK_LABEL, StackContent, limits};

use super::content_source::content;
use super::environment::labels;
use super::name::ObjectName;
use crate::caller::Caller;
use crate::reader::{Diagnostics, Field};
use crate::words::parse_mode;

/// The secrets or configs that a file declares.
pub(super) struct DeclaredContents {
    /// Their names in the swarm, by their keys in the file.
    names: BTreeMap<String, String>,
    /// Those that are created with the stack.
    own: Vec<StackContent>,
}

impl DeclaredContents {
    pub(super) fn secrets(entries: &[Field<'_>], caller: Caller<'_>, out: &mut Diagnostics) -> Self {
        Self::read(entries, ("secret", limits::SECRET_BYTES_MAX), caller, out)
    }

    pub(super) fn configs(entries: &[Field<'_>], caller: Caller<'_>, out: &mut Diagnostics) -> Self {
        Self::read(entries, ("config", limits::CONFIG_BYTES_MAX), caller, out)
    }

    fn read(entries: &[Field<'_>], kind: (&str, usize), caller: Caller<'_>, out: &mut Diagnostics) -> Self {
        let mut all = Self { names: BTreeMap::new(), own: Vec::new() };
        for entry in entries {
            let (name, own) = declared(entry, kind, caller, out);
            all.names.insert(entry.key.to_owned(), name);
            all.own.extend(own);
        }
        all
    }

    /// Reads the secrets or configs that a service uses.
    pub(super) fn references<I>(&self, field: &Field<'_>, out: &mut Diagnostics) -> Vec<ContentReference<I>> {
        let mut found = Vec::new();
        for item in field.items(out) {
            let (source, file) = reference(&item, out);
            let Some(source) = source else { continue };
            match self.names.get(&source) {
                Some(name) if !item.spend(out, 1, name.len()) => break,
                Some(name) => {
                    found.push(ContentReference { id: None, name: name.clone(), version: 0, file });
                }
                None => {
                    item.refuse(out, format!("'{source}' is not declared: name it under '{}:'", field.key))
                }
            }
        }
        found
    }

    /// The one that a value names, for a use without a file.
    pub(super) fn named<I>(
        &self,
        field: &Field<'_>,
        section: &str,
        out: &mut Diagnostics,
    ) -> Option<ContentReference<I>> {
        let source = field.text(out)?;
        let name = self.names.get(&source).cloned();
        if name.is_none() {
            field.refuse(out, format!("'{source}' is not declared: name it under '{section}:'"));
        }
        Some(ContentReference { id: None, name: name?, version: 0, file: FileTarget::default() })
    }

    /// The secrets or configs that are created with the stack, sorted by name.
    pub(super) fn into_specs(mut self) -> Vec<StackContent> {
        self.own.sort_by(|one, other| one.spec.name.cmp(&other.spec.name));
        self.own
    }
}

/// The name in the swarm and, unless it is external, the content to create.
fn declared(
    field: &Field<'_>,
    kind: (&str, usize),
    caller: Caller<'_>,
    out: &mut Diagnostics,
) -> (String, Option<StackContent>) {
    let ObjectName { text: name, external } = ObjectName::read(field, caller, out);
    if external {
        return (name, None);
    }
    let entries = field.entries(out);
    let mut spec = ContentSpec { name: name.clone(), ..ContentSpec::default() };
    for entry in &entries {
        match entry.key {
            "labels" => spec.labels = labels(entry, out),
            "template_driver" => spec.templated = is_template(entry, out),
            _ => {}
        }
    }
    spec.labels.insert(STACK_LABEL.to_owned(), caller.project.to_owned());
    let content = content(field, &entries, kind, caller, out);
    (name, content.map(|content| StackContent { spec, content }))
}

fn is_template(field: &Field<'_>, out: &mut Diagnostics) -> bool {
    match field.text(out).as_deref() {
        None | Some("") => false,
        Some("golang") => true,
        Some(other) => {
            field.refuse(out, format!("'{other}' is not a template driver: use golang"));
            false
        }
    }
}

fn reference(item: &Field<'_>, out: &mut Diagnostics) -> (Option<String>, FileTarget) {
    let root = || "0".to_owned();
    let mut file =
        FileTarget { path: String::new(), uid: root(), gid: root(), mode: limits::FILE_MODE_DEFAULT };
    let mut source = None;
    for entry in item.entries(out) {
        match entry.key {
            "source" => source = entry.text(out),
            "target" => file.path = entry.text(out).unwrap_or_default(),
            "uid" => file.uid = entry.word(out).unwrap_or_default(),
            "gid" => file.gid = entry.word(out).unwrap_or_default(),
            "mode" => file.mode = mode(&entry, out).unwrap_or_default(),
            _ => {}
        }
    }
    if source.is_none() {
        item.refuse(out, "the name is missing: add 'source: NAME'");
    }
    if file.path.is_empty() {
        file.path = source.clone().unwrap_or_default();
    }
    (source, file)
}

/// Mode bits; quotes and variables are allowed.
pub(super) fn mode(field: &Field<'_>, out: &mut Diagnostics) -> Option<u32> {
    let mode = parse_mode(&field.word(out)?).map_err(|message| field.refuse(out, message)).ok()?;
    mode.doubt.into_iter().for_each(|doubt| field.warn(out, doubt));
    Some(mode.bits)
}
