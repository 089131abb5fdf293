//! Moves the variables of `env_file` into `environment`.

use std::collections::BTreeMap;
use std::io::ErrorKind;

use super::Profiles;
use crate::caller::Dialect;
use crate::dotenv::{Syntax, read_file};
use crate::interpolate::metered;
use crate::long_form::{LoadOptions, inherited};
use crate::reader::{Diagnostics, Field};
use crate::yaml::{MappingEntry, Node, NodeKind, join};

/// Reads the files of the services that are deployed. `sources` is the number of files that the caller gave.
pub(crate) fn read_env_files(
    root: &mut Node,
    profiles: &Profiles,
    sources: usize,
    options: LoadOptions<'_>,
    out: &mut Diagnostics,
) {
    for MappingEntry { key, value: service, .. } in root.section_mut("services") {
        let is_open = |item: &Node| item.text_at("path").is_some_and(|path| options.is_open(path));
        if !profiles.is_active(key) || service.list("env_file").iter().any(is_open) {
            continue;
        }
        let Some(files) = service.take("env_file") else { continue };
        let environment = service.get_or_insert("environment", Node::mapping(files.at, []));
        let Some(Node { kind: NodeKind::Mapping(entries), .. }) = environment else { continue };
        let places = entries.iter().enumerate().map(|(index, entry)| (entry.key.clone(), index)).collect();
        let from_file = vec![false; entries.len()];
        let mut environment = Environment { entries, places, from_file, sources, options };
        for item in Field::of(&files, &join("services", key)).items(out) {
            environment.add_file(&item, out);
        }
    }
}

/// The variables of one service.
struct Environment<'a> {
    entries: &'a mut Vec<MappingEntry>,
    /// The index of each variable.
    places: BTreeMap<String, usize>,
    /// For each variable, whether it is from `env_file`.
    from_file: Vec<bool>,
    sources: usize,
    options: LoadOptions<'a>,
}

impl Environment<'_> {
    fn add_file(&mut self, item: &Field<'_>, out: &mut Diagnostics) {
        for (name, value) in self.read(item, out) {
            let value = match value {
                Some(value) => Node::text(item.at, self.options.literal(&value)),
                None => Node::plain(item.at, "null"),
            };
            let value = inherited(&name, &value, self.options).unwrap_or(value);
            if value.is_null() && self.options.caller.dialect == Dialect::Compose {
                continue;
            }
            let place = *self.places.entry(name.clone()).or_insert(self.entries.len());
            let entry = MappingEntry { key: name, at: item.at, value };
            if place == self.entries.len() {
                self.entries.push(entry);
                self.from_file.push(true);
            } else if self.wins(&entry.value, place) {
                (self.entries[place], self.from_file[place]) = (entry, true);
            }
        }
    }

    fn read(&self, item: &Field<'_>, out: &mut Diagnostics) -> Vec<(String, Option<String>)> {
        let Some(path) = item.node.text_at("path") else {
            item.refuse(out, "the path of the file is missing");
            return Vec::new();
        };
        let (caller, budget) = (self.options.caller, out.budget.clone());
        let dialect = match item.node.text_at("format") {
            Some("raw") => None,
            None | Some("") => Some(caller.dialect),
            Some(other) => {
                item.warn(out, format!("the format '{other}' has no effect: the only one is raw"));
                Some(caller.dialect)
            }
        };
        let known = |name: &str, from_file: bool| {
            let place = *self.places.get(name).filter(|place| self.from_file[**place] == from_file)?;
            Some(self.entries[place].value.scalar()?.text.clone())
        };
        let (own, earlier) = (|name: &str| known(name, false), |name: &str| known(name, true));
        let (own, earlier) = (metered(&own, &budget), metered(&earlier, &budget));
        let above = |name: &str| (caller.variable)(name).or_else(|| own(name));
        let syntax = match caller.dialect {
            Dialect::Stack => Syntax { dialect, above: &|_| None, below: caller.variable },
            Dialect::Compose => Syntax { dialect, above: &above, below: &earlier },
        };
        let is_optional = item.node.text_at("required") == Some("false");
        read_file(path, if is_optional { &[ErrorKind::NotFound] } else { &[] }, syntax, caller, item, out)
    }

    /// Whether a value from `env_file` replaces the one at this index. `environment` wins, but `docker stack deploy`
    /// applies that rule only within each stack file, and lets a later one win with any value.
    fn wins(&self, new: &Node, place: usize) -> bool {
        let known = &self.entries[place].value;
        let (ours, theirs) = (new.at.file, known.at.file);
        if self.options.caller.dialect == Dialect::Compose
            || ours == theirs
            || ours.max(theirs) >= self.sources
        {
            return self.from_file[place];
        }
        if ours > theirs { !new.is_null() } else { known.is_null() }
    }
}
