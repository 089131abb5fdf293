//! Compares answers field by field, apart from ids, times, paths and addresses.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use serde_json::Value;

use super::call::Call;

/// The heading of the table in docs/api.md.
const HEADING: &str = "## Differences from Docker";
/// Objects whose keys are data. Their members count as one field, `*`.
const MAPS: [&str; 3] = ["Networks", "Ports", "Containers"];
/// Lists whose order means nothing, and the fields by which they are sorted.
const SORTED_BY: [&str; 8] =
    ["Destination", "PrivatePort", "Type", "Names", "Name", "Path", "RepoTags", "Spec"];
/// Numbers that differ from run to run. Only whether they are zero is compared.
const COUNTERS: [&str; 6] = ["Pid", "Created", "Index", "Size", "SpaceReclaimed", "PublicPort"];

/// A kind of answer and a field of it, like `HostConfig.Binds`.
type Field = (String, String);

#[derive(Debug, Default)]
pub(super) struct Comparison {
    /// The number of values that were compared.
    pub(super) fields: usize,
    /// The first example of each difference.
    pub(super) differences: BTreeMap<Field, String>,
}

impl Comparison {
    pub(super) fn add(&mut self, call: &Call, ours: &(u16, Value), theirs: &(u16, Value)) {
        self.fields += 1;
        if ours.0 != theirs.0 {
            self.note(
                call,
                &format!("status {} for {}", ours.0, theirs.0),
                format!("{} {:.150}", ours.0, ours.1.to_string()),
                format!("{} {:.150}", theirs.0, theirs.1.to_string()),
            );
        } else if ours.0 < 400 {
            // Messages are Skep's own.
            self.compare(call, "", Some(&normal("", &ours.1)), Some(&normal("", &theirs.1)));
        }
    }

    fn compare(&mut self, call: &Call, path: &str, ours: Option<&Value>, theirs: Option<&Value>) {
        match (ours, theirs) {
            (Some(Value::Object(ours)), Some(Value::Object(theirs))) => {
                let is_map = MAPS.iter().any(|name| path.ends_with(name));
                for key in ours.keys().chain(theirs.keys()).collect::<BTreeSet<_>>() {
                    let inner = format!("{path}.{}", if is_map { "*" } else { key });
                    self.compare(call, inner.trim_start_matches('.'), ours.get(key), theirs.get(key));
                }
            }
            (Some(Value::Array(ours)), Some(Value::Array(theirs)))
                if ours.len() == theirs.len() && !ours.is_empty() =>
            {
                ours.iter()
                    .zip(theirs)
                    .for_each(|(ours, theirs)| self.compare(call, path, Some(ours), Some(theirs)));
            }
            _ => {
                self.fields += 1;
                let shown = |value: Option<&Value>| {
                    value.map_or("nothing".into(), |it| format!("{:.300}", it.to_string()))
                };
                if ours != theirs {
                    self.note(call, if path.is_empty() { "body" } else { path }, shown(ours), shown(theirs));
                }
            }
        }
    }

    fn note(&mut self, call: &Call, field: &str, ours: String, theirs: String) {
        let example = || format!("Skep {ours}, Docker {theirs} ({:.70})", call.line);
        self.differences.entry((call.kind.into(), field.into())).or_insert_with(example);
    }

    /// The differences that the table does not have, each with an example.
    pub(super) fn unlisted(&self, table: &[Field]) -> Vec<String> {
        let others = self.differences.iter().filter(|(field, _)| !table.contains(field));
        others.map(|((kind, field), example)| format!("{kind}: {field}: {example}")).collect()
    }

    /// The fields of the table that do not differ.
    pub(super) fn unseen<'a>(&self, table: &'a [Field]) -> Vec<&'a Field> {
        table.iter().filter(|field| !self.differences.contains_key(field)).collect()
    }
}

/// The fields in the table. Its rows are `| kind | `field`, `field` | reason |`, and `A.{b,c}` stands for `A.b` and `A.c`.
pub(super) fn listed(page: &str) -> Vec<Field> {
    let section = page.split_once(HEADING).unwrap().1.split("\n## ").next().unwrap();
    let mut all = Vec::new();
    for row in section.lines().filter(|line| line.starts_with("| ") && line.contains('`')) {
        let [_, kind, fields, reason, _] = row.split('|').map(str::trim).collect::<Vec<_>>()[..] else {
            panic!("{row}")
        };
        assert!(!reason.is_empty(), "{row}");
        for field in fields.split('`').skip(1).step_by(2) {
            let (stem, ends) = field.split_once('{').unwrap_or((field, ""));
            all.extend(
                ends.trim_end_matches('}')
                    .split(',')
                    .map(|end| (kind.to_owned(), format!("{stem}{}", end.trim()))),
            );
        }
    }
    all
}

/// The value of the field `key` without what differs from run to run.
fn normal(key: &str, value: &Value) -> Value {
    match value {
        Value::Object(fields) if key == "Containers" => {
            normal("", &fields.values().cloned().collect::<Value>())
        }
        Value::Object(fields) => {
            fields.iter().map(|(key, value)| (key.clone(), normal(key, value))).collect()
        }
        Value::Array(items) => {
            let mut items: Vec<_> = items.iter().map(|item| normal(key, item)).collect();
            // Docker lists a port that is open on all addresses once for each family.
            items.retain(|item| item["HostIp"] != "::" && item["IP"] != "::");
            items.sort_by_key(|item| {
                SORTED_BY.map(|name| item[name].get("Name").unwrap_or(&item[name]).to_string())
            });
            if key.ends_with("Deleted") || key == "RepoTags" {
                items.sort_by_key(Value::to_string);
            }
            items.into()
        }
        Value::Number(number) if COUNTERS.contains(&key) => (number.as_i64() != Some(0)).into(),
        Value::Number(number) => number.as_f64().into(),
        Value::String(text) if key == "HostPort" && text.len() == 5 => "<port>".into(),
        // "Up 2 seconds (Paused)".
        Value::String(text) if key == "Status" && text.contains(' ') => {
            let words =
                text.split(' ').enumerate().filter(|(at, word)| *at == 0 || word.contains(['(', ')']));
            words.map(|(_, word)| word).collect::<Vec<_>>().join(" ").into()
        }
        Value::String(text) => plain(text).into(),
        other => other.clone(),
    }
}

fn plain(text: &str) -> String {
    let digits = text.trim_start_matches("sha256:");
    let is_id = matches!(digits.len(), 12 | 64) && digits.bytes().all(|byte| byte.is_ascii_hexdigit())
        || digits.len() == 25
            && digits.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit());
    let (address, bits) = text.split_once('/').unwrap_or((text, ""));
    match address.parse::<Ipv4Addr>().map(|address| address.octets()) {
        // The test's own subnets.
        Ok([10, 200, subnet, last]) => {
            format!("10.200.{subnet}.{}/{bits}", if (2..100).contains(&last) { 2 } else { last })
        }
        Ok([10 | 172 | 198, ..]) => "<address>".into(),
        _ if is_id => "<id>".into(),
        _ if text.starts_with("0001-01-01T") => "<never>".into(),
        _ if text.starts_with("20") && text.get(10..11) == Some("T") => "<time>".into(),
        _ if text.len() == 17 && text.matches(':').count() == 5 => "<mac>".into(),
        _ if text.starts_with(std::env::temp_dir().to_str().unwrap()) && text.contains("/skep-") => {
            "<path>".into()
        }
        _ => text.into(),
    }
}
