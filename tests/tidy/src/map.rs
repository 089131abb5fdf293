//! Checks that ARCHITECTURE.md matches the files and crates.

use std::fs;

use crate::tree::root;

#[test]
fn every_crate_is_on_the_map() {
    let manifest = fs::read_to_string(root().join("Cargo.toml")).unwrap();
    let map = fs::read_to_string(root().join("ARCHITECTURE.md")).unwrap();
    let members = manifest.split("members = [").nth(1).and_then(|rest| rest.split(']').next()).unwrap();
    let unnamed: Vec<&str> =
        members.split('"').skip(1).step_by(2).filter(|member| !map.contains(member)).collect();
    assert!(unnamed.is_empty(), "not on the map: {unnamed:?}");
}

#[test]
fn what_a_crate_must_not_know_stands_apart_from_what_it_is() {
    let map = fs::read_to_string(root().join("ARCHITECTURE.md")).unwrap();
    let rows = map.lines().filter(|line| line.starts_with("| `"));
    // The text before the first `|` and after the last one is empty.
    let unknown = rows.filter_map(|row| row.split('|').nth(3));
    let wrong: Vec<&str> = unknown.filter(|cell| cell.contains('`')).collect();
    assert!(wrong.is_empty(), "the last column names directories: {wrong:?}");
}
