//! Checks the calls that are banned even where a crate has lifted the list in clippy.toml.

use crate::dependencies::names;
use crate::tree::rust_files;

/// A function, the directories in which it is banned, and why.
const BANNED: [(&str, &[&str], &str); 3] = [
    ("set_var", &["cli", "manager", "node", "proto", "tests", "worker"], "it is not safe with threads"),
    ("remove_dir_all", &["node", "worker"], "a deep tree overflows the stack; use skep_files::remove"),
    (
        "task::spawn_blocking",
        &["worker/engine"],
        "it is compiled again for each closure; use skep_runtime::spawn_blocking",
    ),
];

#[test]
fn no_banned_function_is_called() {
    let mut found = Vec::new();
    for (path, text) in rust_files() {
        if path.ends_with(file!()) {
            continue;
        }
        for (function, directories, reason) in BANNED {
            let is_banned_here = directories.iter().any(|directory| path.starts_with(directory));
            if is_banned_here && text.split(';').any(|statement| mentions(statement, function)) {
                found.push(format!("{}: {function}: {reason}", path.display()));
            }
        }
    }
    assert!(found.is_empty(), "banned calls:\n{}", found.join("\n"));
}

/// Also finds `module::function` in an import like `module::{Other, function}`.
fn mentions(statement: &str, function: &str) -> bool {
    if let Some((module, name)) = function.split_once("::")
        && let Some((_, imported)) = statement.split_once(&format!("{module}::{{"))
    {
        return names(imported, name);
    }
    names(statement, function)
}
