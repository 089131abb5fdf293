//! Checks that documents and comments name only files that exist.

use std::fs;
use std::path::{Path, PathBuf};

use crate::tree::{files, root, rust_files};

/// The directories whose files are named with their path from the root.
const TOPS: [&str; 8] =
    ["proto/", "node/", "manager/", "worker/", "cli/", "tests/", "docs/", "stacks-examples/"];

#[test]
fn every_link_leads_to_a_file() {
    let mut broken = Vec::new();
    for (path, text) in documents() {
        let dir = root().join(&path).parent().map(Path::to_path_buf).unwrap_or_default();
        let targets = text.split("](").skip(1).filter_map(|rest| rest.split([')', '#']).next());
        let own = targets.filter(|target| !target.is_empty() && !target.starts_with("http"));
        broken.extend(
            own.filter(|target| !dir.join(target).exists()).map(|t| format!("{}: {t}", path.display())),
        );
    }
    assert!(broken.is_empty(), "links to files that do not exist:\n{}", broken.join("\n"));
}

#[test]
fn every_link_to_a_section_leads_to_a_heading() {
    let mut broken = Vec::new();
    for (path, text) in documents() {
        let targets = text.split("](").skip(1).filter_map(|rest| rest.split(')').next()?.split_once('#'));
        for (file, section) in targets.filter(|(file, _)| !file.starts_with("http")) {
            let page = if file.is_empty() { path.clone() } else { path.with_file_name(file) };
            if !fs::read_to_string(root().join(page))
                .unwrap()
                .lines()
                .filter_map(anchor)
                .any(|own| own == section)
            {
                broken.push(format!("{}: {file}#{section}", path.display()));
            }
        }
    }
    assert!(broken.is_empty(), "links to headings that do not exist:\n{}", broken.join("\n"));
}

fn anchor(line: &str) -> Option<String> {
    let heading = line.strip_prefix('#')?.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
    Some(heading.chars().filter(|letter| letter.is_alphanumeric() || "-_".contains(*letter)).collect())
}

/// mdBook silently leaves out a page that the summary does not list.
#[test]
fn both_tables_of_contents_list_every_page_of_the_manual() {
    const CONTENTS: [&str; 2] = ["README.md", "SUMMARY.md"];
    for contents in CONTENTS {
        let text = fs::read_to_string(root().join("docs").join(contents)).unwrap();
        for (path, _) in documents() {
            let Ok(page) = path.strip_prefix("docs") else { continue };
            let page = page.to_str().unwrap();
            if !CONTENTS.contains(&page) {
                assert!(text.contains(&format!("({page})")), "docs/{contents} does not lead to {page}");
            }
        }
    }
}

#[test]
fn the_figures_in_the_readme_are_those_of_the_measurements() {
    let [readme, measured] =
        ["README.md", "docs/performance.md"].map(|name| fs::read_to_string(root().join(name)).unwrap());
    let section = readme.split("\n## ").find(|section| section.starts_with("Compared with")).unwrap();
    let rows: Vec<&str> = section.lines().filter(|line| line.starts_with('|')).collect();
    assert!(rows.len() > 2 && rows.iter().all(|row| measured.contains(row)), "{rows:#?}");
}

#[test]
fn every_file_that_is_named_exists() {
    let mut missing = Vec::new();
    for (path, text) in documents() {
        missing.extend(text.lines().flat_map(|line| unknown(&path, line)));
    }
    for (path, text) in rust_files() {
        let comments = text.lines().filter_map(|line| line.trim_start().strip_prefix("//"));
        missing.extend(comments.flat_map(|line| unknown(&path, line)));
    }
    assert!(missing.is_empty(), "files that are named and do not exist:\n{}", missing.join("\n"));
}

/// The paths in a line that lead nowhere, from the root and from the crate of the file that names them.
fn unknown(path: &Path, line: &str) -> Vec<String> {
    let words = line.split(|letter: char| !letter.is_ascii_alphanumeric() && !"/._-<>{}*".contains(letter));
    let paths =
        words.filter(|word| TOPS.iter().any(|top| word.starts_with(top)) && !word.contains(['<', '{', '*']));
    let near: Vec<PathBuf> = path.ancestors().map(|dir| root().join(dir)).collect();
    // A dot at the end is the end of a sentence.
    let exists = |word: &&str| near.iter().any(|dir| dir.join(word.trim_end_matches('.')).exists());
    paths.filter(|word| !exists(word)).map(|word| format!("{}: {word}", path.display())).collect()
}

fn documents() -> Vec<(PathBuf, String)> {
    let mut found = files("md");
    for entry in fs::read_dir(root()).unwrap() {
        let path = entry.unwrap().path();
        if path.extension().is_some_and(|extension| extension == "md") {
            found.push((path.strip_prefix(root()).unwrap().to_owned(), fs::read_to_string(&path).unwrap()));
        }
    }
    found
}
