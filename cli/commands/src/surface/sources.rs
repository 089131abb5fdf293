//! Reads API calls, tables and exit codes from the source code.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use super::Surface;

const API: [&str; 3] = ["../../node/api/src", "../../node/api/base/src", "../../node/api/monitoring/src"];
/// How the API's code reads the parameters of a call: `params.flag("force")`.
const READERS: [&str; 3] = ["params.get(", "params.all(", "params.flag("];

/// API calls with their parameters and filters, tables, and exit codes.
pub(super) fn read() -> Surface {
    let mut all = Surface::new();
    for (name, text) in API.into_iter().flat_map(files) {
        if name == "server router" {
            calls(&text, &mut all);
        }
        let text = text.split("#[cfg(test)]").next().unwrap_or_default();
        let parameters = all.entry(format!("parameters {name}")).or_default();
        parameters.extend(READERS.iter().flat_map(|reader| quoted_after(text, reader)));
        for list in text.split("FILTERS: &[&str] =").skip(1) {
            let list = list.split(';').next().unwrap_or_default();
            parameters.extend(quoted_after(list, "").map(|filter| format!("filters {filter}")));
        }
    }
    for (name, text) in commands().filter(|(_, text)| text.contains("Listing")) {
        all.insert(format!("table {name}"), table(text.split("#[cfg(test)]").next().unwrap_or_default()));
    }
    for (_, text) in files("../terminal/src").iter().filter(|(name, _)| name == "exit_code") {
        let codes = text.lines().filter_map(|line| line.split_once("const EXIT_")?.1.split_once(": u8 = "));
        let codes = codes.map(|(name, code)| format!("{} {name}", code.trim_end_matches(';')));
        all.insert("exit codes".to_owned(), codes.collect());
    }
    all
}

/// A route is a line like `GET "/info" => ...`.
fn calls(text: &str, all: &mut Surface) {
    let routes = text.lines().filter_map(|line| line.trim().split_once("\" => ")?.0.split_once(" \""));
    for (method, path) in routes {
        all.entry(format!("call {path}")).or_default().insert(method.to_owned());
    }
}

/// The headers of a table, and the fields that `--format` accepts.
fn table(text: &str) -> BTreeSet<String> {
    let mut items = BTreeSet::new();
    let is_field = |word: &str| {
        word.starts_with(|c: char| c.is_ascii_uppercase()) && word.chars().all(|c| c.is_ascii_alphanumeric())
    };
    let is_header = |word: &str| word.chars().all(|c| c.is_ascii_uppercase() || c == ' ');
    for pair in text.split("(\"").skip(1) {
        let Some((first, rest)) = pair.split_once('"') else { continue };
        let Some(rest) = rest.strip_prefix(", ") else { continue };
        let second = rest.strip_prefix('"').and_then(|rest| Some(rest.split_once('"')?.0));
        let field = match second.filter(|_| is_header(first)) {
            Some(field) => {
                items.insert(first.to_owned());
                field
            }
            None => first,
        };
        if is_field(field) {
            items.insert(format!("{{{{.{field}}}}}"));
        }
    }
    items
}

/// The files of all commands. `output` and `progress` have none.
fn commands() -> impl Iterator<Item = (String, String)> {
    let all = ["src/commands", "cluster/src", "workloads/src", "../terminal/src"].into_iter().flat_map(files);
    all.filter(|(name, _)| !name.starts_with("output ") && !name.starts_with("progress "))
}

/// Every source file below a directory of this crate: its path without the extension, and its text.
pub(super) fn files(dir: &str) -> Vec<(String, String)> {
    fn walk(dir: &Path, name: &str, found: &mut Vec<(String, String)>) {
        for entry in fs::read_dir(dir).unwrap().map(Result::unwrap) {
            let (path, own) = (entry.path(), entry.file_name().into_string().unwrap());
            if path.is_dir() && own != "tests" && own != "surface" {
                walk(&path, &format!("{name}{own} "), found);
            } else if let Some(stem) = own.strip_suffix(".rs").filter(|stem| !stem.contains("test")) {
                found.push((format!("{name}{stem}"), fs::read_to_string(&path).unwrap()));
            }
        }
    }
    let mut found = Vec::new();
    walk(&Path::new(env!("CARGO_MANIFEST_DIR")).join(dir), "", &mut found);
    found
}

/// The quoted texts that directly follow a word.
pub(super) fn quoted_after<'a>(text: &'a str, word: &'a str) -> impl Iterator<Item = String> + 'a {
    let start = format!("{word}\"");
    let mut rest = text;
    std::iter::from_fn(move || {
        let (_, after) = rest.split_once(&start)?;
        let (found, after) = after.split_once('"')?;
        rest = after;
        Some(found.to_owned())
    })
}
