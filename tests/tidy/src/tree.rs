//! Finds the source files of the project.

use std::fs;
use std::path::{Path, PathBuf};

/// The root directory of the project.
pub(crate) fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").canonicalize().unwrap()
}

/// Every Rust file of the project, with its path from the root and its text.
pub(crate) fn rust_files() -> Vec<(PathBuf, String)> {
    files("rs")
}

/// Every file with this extension in a directory of the project, with its path from the root and its text.
pub(crate) fn files(extension: &str) -> Vec<(PathBuf, String)> {
    let mut files = Vec::new();
    for top in ["proto", "node", "manager", "worker", "cli", "tests", "docs", "stacks-examples"] {
        collect(&root().join(top), extension, &mut files);
    }
    files.sort();
    let read = |path: PathBuf| {
        let text = fs::read_to_string(&path).unwrap();
        (path.strip_prefix(root()).unwrap().to_owned(), text)
    };
    files.into_iter().map(read).collect()
}

fn collect(directory: &Path, extension: &str, files: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(directory).unwrap() {
        let path = entry.unwrap().path();
        if path.ends_with("target") {
            // Build output; tests/sim is a separate workspace with its own.
            continue;
        }
        if path.is_dir() {
            collect(&path, extension, files);
        } else if path.extension().is_some_and(|own| own == extension) {
            files.push(path);
        }
    }
}
