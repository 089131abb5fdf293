//! Keeps the habits that hide control flow out of the core, which newcomers imitate.

use std::path::Path;

use crate::tree::rust_files;

const CORE: [&str; 5] = [
    "manager/intent/src",
    "manager/plan/src",
    "proto/model/src",
    "manager/src/controlapi",
    "worker/agent/src",
];

/// A piece of code, and what to write in its place.
const HABITS: [(&str, &str); 3] =
    [("|it|", "name the value"), (".filter(|_|", "write an `if`"), (".for_each(", "write a `for` loop")];

#[test]
fn the_core_uses_plain_statements() {
    let mut found = Vec::new();
    for (path, text) in rust_files() {
        if !CORE.iter().any(|directory| path.starts_with(directory)) || is_test(&path) {
            continue;
        }
        let product = text.lines().take_while(|line| *line != "mod tests {");
        for (index, line) in product.enumerate() {
            for (habit, advice) in HABITS {
                if line.contains(habit) {
                    found.push(format!("{}:{}: {habit}: {advice}", path.display(), index + 1));
                }
            }
        }
    }
    assert!(found.is_empty(), "see \"Plain code\" in CONTRIBUTING.md:\n{}", found.join("\n"));
}

fn is_test(path: &Path) -> bool {
    let name = path.to_string_lossy();
    path.starts_with("manager/plan/src/world")
        || ["_test.rs", "/tests.rs", "/fixture.rs"].iter().any(|ending| name.ends_with(ending))
}
