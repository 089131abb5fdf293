//! Tests that docs/compose.md shows the list of keys that the loader uses.

use std::path::Path;

use super::{FILE, Key, Support, ValueType};

/// Marks the start of the table in the document. The text before it is written by hand.
const MARK: &str = "<!-- The rest is made by a test of cli/compose. -->\n";

fn rows(keys: &[Key], path: &str, out: &mut String) {
    for key in keys {
        let path = if path.is_empty() { key.name.to_owned() } else { format!("{path}.{}", key.name) };
        let support = match key.support {
            Support::Honoured => "supported",
            Support::Accepted => "accepted, no effect",
            Support::Ignored => "ignored with a warning",
            Support::Refused => "refused",
        };
        out.push_str(&format!("| `{path}` | {support} | {} |\n", key.note));
        match key.value_type {
            ValueType::Keys(inner) => rows(inner, &path, out),
            ValueType::Named(inner) => rows(inner, &format!("{path}.*"), out),
            ValueType::Any | ValueType::Text | ValueType::Number | ValueType::Switch => {}
        }
    }
}

#[test]
fn the_document_shows_every_key() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/compose.md");
    let text = std::fs::read_to_string(&path).unwrap();
    let (before, shown) = text.split_once(MARK).expect("docs/compose.md has lost the line before its table");
    let mut table = String::from("\n| key | support | note |\n|---|---|---|\n");
    rows(FILE, "", &mut table);
    if std::env::var_os("SKEP_RENEW_DOCS").is_some() {
        std::fs::write(&path, format!("{before}{MARK}{table}")).unwrap();
    } else {
        let how = "SKEP_RENEW_DOCS=1 cargo test -p skep-compose the_document_shows_every_key";
        assert!(shown == table, "docs/compose.md is not up to date: renew it with\n    {how}");
    }
}
