//! `extends`: a service that builds on another one, of the same file or of another.

use std::collections::BTreeMap;
use std::path::Path;

use super::merger::{CHAIN_MAX, Merger};
use super::overlay::overlay_entry;
use super::resets::Resets;
use crate::caller::Caller;
use crate::keys::nearest;
use crate::long_form::LoadOptions;
use crate::reader::Field;
use crate::yaml::{MappingEntry, Node, NodeKind, join};

/// Merges each service of a file over the one that it extends.
pub(super) fn extend_all(
    merger: &mut Merger<'_>,
    tree: &mut Node,
    resets: &Resets,
    options: LoadOptions<'_>,
) {
    let services = tree.section_mut("services");
    let extending: Vec<usize> =
        (0..services.len()).filter(|index| services[*index].value.entry("extends").is_some()).collect();
    if extending.is_empty() {
        return;
    }
    let places = services.iter().enumerate().map(|(index, service)| (service.key.clone(), index)).collect();
    let mut chain = ExtendsChain { merger, services, places, resets, links: Vec::new() };
    extending.into_iter().for_each(|index| chain.extend_own(index, options));
}

/// Follows `extends` from the services of one file.
struct ExtendsChain<'a, 'o> {
    merger: &'a mut Merger<'o>,
    services: &'a mut [MappingEntry],
    /// The index of each service.
    places: BTreeMap<String, usize>,
    resets: &'a Resets,
    /// The services that wait for their base, each with its file unless that is the first one.
    links: Vec<(Option<String>, String)>,
}

impl ExtendsChain<'_, '_> {
    fn extend_own(&mut self, index: usize, options: LoadOptions<'_>) {
        let Some(extends) = self.services[index].value.take("extends") else { return };
        let name = self.services[index].key.clone();
        if let Some(base) = self.base(&extends, (None, name), options) {
            build_on(&mut self.services[index], base, self.resets);
        }
    }

    /// The service that `extends` names, with all that it extends itself. `link` is the service that has the key.
    fn base(
        &mut self,
        extends: &MappingEntry,
        link: (Option<String>, String),
        options: LoadOptions<'_>,
    ) -> Option<Node> {
        let field = Field::of(extends, &join("services", &link.1));
        let out = &mut *self.merger.out;
        let entries = if field.is_mapping() { field.entries(out) } else { Vec::new() };
        let find = |key: &str| entries.iter().find(|entry| entry.key == key && !entry.node.is_null());
        let Some(service) = (if field.is_mapping() { find("service") } else { Some(&field) }) else {
            field.refuse_key(out, "the service is missing: add 'service: NAME'");
            return None;
        };
        let name = service.word(out)?;
        let file = match (find("file"), &link.0) {
            (Some(file), _) => Some(self.merger.referred(file, options.caller)?),
            (None, Some(own)) => {
                let own = Node::text(field.at, own);
                Some(self.merger.referred(&Field { node: &own, ..field.clone() }, options.caller)?)
            }
            (None, None) => None,
        };
        self.links.push(link);
        let next = (file.as_ref().map(|(path, _)| path.clone()), name.clone());
        let base = match (self.endless(&next), file) {
            (Some(fault), _) => {
                service.refuse(self.merger.out, fault);
                None
            }
            (None, Some((path, documents))) => self.of_other_file(service, &name, &path, &documents, options),
            (None, None) => self.of_own_file(service, &name, options),
        };
        self.links.pop();
        base
    }

    fn of_own_file(&mut self, field: &Field<'_>, name: &str, options: LoadOptions<'_>) -> Option<Node> {
        let Some(index) = self.places.get(name).copied() else {
            missing(self.merger, field, name, self.services, "this file");
            return None;
        };
        self.extend_own(index, options);
        self.merger.copy(&self.services[index].value, field)
    }

    /// Only this service of the file is read. Its relative paths start at that file.
    fn of_other_file(
        &mut self,
        field: &Field<'_>,
        name: &str,
        path: &str,
        documents: &[Node],
        options: LoadOptions<'_>,
    ) -> Option<Node> {
        let [document] = documents else {
            field.refuse(
                self.merger.out,
                format!("{path} must have exactly one YAML document to be extended"),
            );
            return None;
        };
        let services = document.section("services");
        field.spend(self.merger.out, 1, services.len()).then_some(())?;
        let Some(MappingEntry { key, at, value }) = services.iter().find(|service| service.key == name)
        else {
            missing(self.merger, field, name, services, path);
            return None;
        };
        let service = MappingEntry { key: key.clone(), at: *at, value: self.merger.copy(value, field)? };
        let mut file = Node::mapping(*at, [("services", Node::new(*at, NodeKind::Mapping(vec![service])))]);
        let caller = Caller { base_dir: Path::new(path).parent()?, ..options.caller };
        let options = LoadOptions { caller, ..options };
        let resets = self.merger.prepare(&mut file, options);
        let mut service = file.get_mut("services")?.take(name)?;
        if let Some(extends) = service.value.take("extends") {
            let base = self.base(&extends, (Some(path.to_owned()), name.to_owned()), options)?;
            build_on(&mut service, base, &resets);
        }
        Some(service.value)
    }

    /// Why the chain cannot go on to this service.
    fn endless(&self, next: &(Option<String>, String)) -> Option<String> {
        if let Some(start) = self.links.iter().position(|link| link == next) {
            let names: Vec<&str> =
                self.links[start..].iter().chain([next]).map(|link| link.1.as_str()).collect();
            return Some(format!("services extend each other: {}", names.join(" -> ")));
        }
        (self.links.len() > CHAIN_MAX)
            .then(|| format!("services are extended more than {CHAIN_MAX} levels deep"))
    }
}

fn build_on(service: &mut MappingEntry, mut base: Node, resets: &Resets) {
    resets.apply_to_base(&service.key, &mut base);
    let own = std::mem::replace(&mut service.value, base);
    overlay_entry(&mut service.value, own, "services");
}

fn missing(merger: &mut Merger<'_>, field: &Field<'_>, name: &str, services: &[MappingEntry], file: &str) {
    if field.spend(merger.out, services.len(), 0) {
        let names: Vec<&str> = services.iter().map(|service| service.key.as_str()).collect();
        let hint = nearest(name, &names).map(|near| format!(": did you mean '{near}'?")).unwrap_or_default();
        field.refuse(merger.out, format!("there is no service '{name}' in {file}{hint}"));
    }
}
