//! Reads the names of JSON fields and configuration keys from the source code.

use std::collections::BTreeSet;

use super::Surface;
use super::sources::{files, quoted_after};

/// The JSON fields of the API's types, and the keys of the daemon's configuration file.
pub(super) fn read() -> Surface {
    let mut all = Surface::new();
    for (_, text) in files("../../proto/rest/src") {
        structs(&text, "json", &mut all);
    }
    let mut daemon = Surface::new();
    files("cluster/src").iter().filter(|(name, _)| name == "daemon command").for_each(|(_, text)| {
        structs(text, "keys", &mut daemon);
    });
    all.extend(daemon);
    all
}

/// Finds the structs that serde reads or writes, and their fields.
fn structs(text: &str, kind: &str, all: &mut Surface) {
    let (mut attributes, mut open) = (String::new(), None::<(String, String, BTreeSet<String>)>);
    for line in text.lines().map(str::trim) {
        if line.starts_with("#[") || !attributes.is_empty() && !attributes.ends_with(']') {
            attributes.push_str(line);
            continue;
        }
        if line.starts_with("//") || line.is_empty() {
            continue;
        }
        let declared = line.strip_prefix("pub ").unwrap_or(line);
        let attributes = std::mem::take(&mut attributes);
        if let Some((name, style, mut fields)) = open.take() {
            if line == "}" {
                all.insert(format!("{kind} {name}"), fields);
                continue;
            }
            fields.extend(field(declared, &attributes, &style));
            open = Some((name, style, fields));
        } else if let Some(name) = declared.strip_prefix("struct ").and_then(|rest| rest.strip_suffix(" {"))
            && attributes.contains("erialize")
        {
            let style = quoted_after(&attributes, "rename_all = ").next().unwrap_or_default();
            open = Some((name.to_owned(), style, BTreeSet::new()));
        }
    }
}

fn field(line: &str, attributes: &str, style: &str) -> Option<String> {
    let (name, of) = line.split_once(": ")?;
    if attributes.contains("flatten") {
        return Some(format!("all of {}", of.trim_end_matches(',')));
    }
    let renamed = quoted_after(attributes, "rename = ").next();
    Some(renamed.unwrap_or_else(|| match style {
        "PascalCase" => name.split('_').map(skep_terminal::output::capitalised).collect(),
        "camelCase" => {
            let (first, rest) = name.split_once('_').unwrap_or((name, ""));
            first.to_owned() + &rest.split('_').map(skep_terminal::output::capitalised).collect::<String>()
        }
        "kebab-case" => name.replace('_', "-"),
        _ => name.to_owned(),
    }))
}

#[test]
fn fields_are_named_as_serde_names_them() {
    let text = "#[derive(Serialize)]\n#[serde(rename_all = \"PascalCase\", default)]\npub struct A {\n    /// B.\n    \
                #[serde(rename = \"ID\")]\n    pub id: String,\n    pub created_at: String,\n    #[serde(flatten)]\n    pub b: B,\n}\n";
    let mut all = Surface::new();
    structs(text, "json", &mut all);
    let fields: Vec<_> = all["json A"].iter().map(String::as_str).collect();
    assert_eq!(fields, ["CreatedAt", "ID", "all of B"]);
}
