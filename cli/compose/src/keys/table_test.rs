//! Tests that docs/compose.md shows the list of keys that the loader uses.

use std::path::{Path, PathBuf};

use super::{FILE, Key, Support, ValueType};

/// Marks the start of the tables in the document. The text before it is written by hand.
const MARK: &str = "<!-- The rest is made by a test of cli/compose. -->\n";
const HEADINGS: [(Support, &str); 4] = [
    (Support::Honoured, "Supported"),
    (Support::Ignored, "Ignored with a warning"),
    (Support::Accepted, "Accepted without effect"),
    (Support::Refused, "Refused"),
];
/// Keys whose own keys another page explains: the key, the page, and its section.
const ELSEWHERE: [(&str, &str, &str); 3] = [
    ("services.*.x-skep.http", "routes.md", "route-options"),
    ("services.*.x-skep.schedule", "jobs.md", "schedules"),
    ("volumes.*.x-skep.backup", "backups.md", "back-up-volumes"),
];

fn page(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs").join(name)
}

fn inner(key: &Key) -> &'static [Key] {
    match key.value_type {
        ValueType::Keys(inner) | ValueType::Named(inner) => inner,
        ValueType::Any | ValueType::Text | ValueType::Number | ValueType::Switch => &[],
    }
}

fn are_same(these: &[Key], those: &[Key]) -> bool {
    these.len() == those.len()
        && these.iter().zip(those).all(|(this, that)| {
            (this.name, this.support, this.note) == (that.name, that.support, that.note)
                && are_same(inner(this), inner(that))
        })
}

fn assert_explained(keys: &[Key], name: &str) {
    let text = std::fs::read_to_string(page(name)).unwrap();
    for key in keys {
        let is_named =
            [format!("`{}`", key.name), format!("{}:", key.name)].iter().any(|it| text.contains(it));
        assert!(is_named, "docs/{name} does not explain the key {}", key.name);
        assert_explained(inner(key), name);
    }
}

#[derive(Default)]
struct Listing {
    rows: Vec<(Support, String)>,
    /// The mappings that are listed so far, with their paths.
    mappings: Vec<(String, &'static [Key])>,
}

impl Listing {
    fn add(&mut self, keys: &'static [Key], prefix: &str) {
        for key in keys {
            let path = format!("{prefix}{}", key.name);
            let reference = self.reference(&path, inner(key));
            let note = [Some(key.note), reference.as_deref()].into_iter().flatten().collect::<Vec<_>>();
            self.rows.push((key.support, format!("| `{path}` | {} |\n", note.join(". "))));
            if reference.is_none() {
                let names = if matches!(key.value_type, ValueType::Named(_)) { "*." } else { "" };
                self.add(inner(key), &format!("{path}.{names}"));
                self.mappings.push((path, inner(key)));
            }
        }
    }

    /// Where the keys of this mapping are explained already.
    fn reference(&self, path: &str, keys: &[Key]) -> Option<String> {
        if let Some((_, name, section)) = ELSEWHERE.iter().find(|(own, ..)| *own == path) {
            assert_explained(keys, name);
            return Some(format!("See [its keys]({name}#{section})"));
        }
        let (earlier, _) =
            self.mappings.iter().find(|(_, listed)| keys.len() > 1 && are_same(listed, keys))?;
        Some(format!("Same keys as `{earlier}`"))
    }
}

#[test]
fn the_document_shows_every_key() {
    let path = page("compose.md");
    let text = std::fs::read_to_string(&path).unwrap();
    let (before, shown) = text.split_once(MARK).expect("docs/compose.md has lost the line before its tables");
    let mut listing = Listing::default();
    listing.add(FILE, "");
    let mut tables = String::new();
    for (support, heading) in HEADINGS {
        tables.push_str(&format!("\n### {heading}\n\n| key | note |\n|---|---|\n"));
        tables.extend(listing.rows.iter().filter(|(own, _)| *own == support).map(|(_, row)| row.as_str()));
    }
    if std::env::var_os("SKEP_RENEW_DOCS").is_some() {
        std::fs::write(&path, format!("{before}{MARK}{tables}")).unwrap();
    } else {
        let how = "SKEP_RENEW_DOCS=1 cargo test -p skep-compose the_document_shows_every_key";
        assert!(shown == tables, "docs/compose.md is not up to date: renew it with\n    {how}");
    }
}
