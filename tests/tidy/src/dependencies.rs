//! Checks that crates use what they depend on.

use std::fs;

use cargo_metadata::{DependencyKind, MetadataCommand};

use crate::tree::{root, rust_files};

/// Used only by generated code.
const GENERATED: [&str; 2] = ["tonic-prost", "prost"];

#[test]
fn every_dependency_is_used() {
    let metadata = MetadataCommand::new().manifest_path(root().join("Cargo.toml")).no_deps().exec().unwrap();
    let sources = rust_files();
    let mut unused = Vec::new();
    for package in &metadata.packages {
        let dir = package.manifest_path.parent().unwrap().strip_prefix(root()).unwrap().to_owned();
        for dependency in package.dependencies.iter().filter(|one| !GENERATED.contains(&one.name.as_str())) {
            let name = dependency.rename.as_ref().unwrap_or(&dependency.name).replace('-', "_");
            let parts: &[&str] = match dependency.kind {
                DependencyKind::Build => &["build.rs"],
                DependencyKind::Development => &["src", "tests", "benches", "examples"],
                _ => &["src"],
            };
            let of_package =
                |path: &std::path::Path| parts.iter().any(|part| path.starts_with(dir.join(part)));
            let used = sources.iter().any(|(path, text)| of_package(path) && names(text, &name));
            if !used {
                unused.push(format!("{}: {}", package.name, dependency.name));
            }
        }
    }
    assert!(unused.is_empty(), "dependencies that no source names:\n{}", unused.join("\n"));
}

#[test]
fn every_shared_dependency_has_a_crate() {
    let manifest = fs::read_to_string(root().join("Cargo.toml")).unwrap();
    let shared =
        manifest.split("[workspace.dependencies]").nth(1).and_then(|rest| rest.split("\n[").next()).unwrap();
    let names = shared.lines().filter_map(|line| line.split_once(" = ")).map(|(name, _)| name.trim());
    let metadata = MetadataCommand::new().manifest_path(root().join("Cargo.toml")).no_deps().exec().unwrap();
    let used = |name: &&str| {
        let mut all = metadata.packages.iter().flat_map(|package| &package.dependencies);
        all.any(|one| one.name == *name || one.rename.as_deref() == Some(*name))
    };
    let unused: Vec<&str> = names.filter(|name| !name.starts_with('#') && !used(name)).collect();
    assert!(unused.is_empty(), "no crate uses: {unused:?}");
}

/// Whether a text has this name as a whole word.
pub(crate) fn names(text: &str, name: &str) -> bool {
    let part = |letter: char| letter.is_alphanumeric() || letter == '_';
    text.match_indices(name)
        .any(|(at, _)| !text[..at].ends_with(part) && !text[at + name.len()..].starts_with(part))
}
