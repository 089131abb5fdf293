//! Tests that the errors in docs/trouble.md are those that the program writes.

use std::fs;
use std::path::Path;

use skep_harness::workspace;

/// Shorter pieces of a text say nothing.
const PIECE_LETTERS_MIN: usize = 8;

/// The text of all source files, as the program writes it: without breaks within texts and without escapes.
fn read(dir: &Path, all: &mut String) {
    for entry in fs::read_dir(dir).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            read(&path, all);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            let text = fs::read_to_string(&path).unwrap();
            let mut parts = text.split("\\\n");
            all.push_str(parts.next().unwrap_or_default());
            parts.for_each(|part| all.push_str(part.trim_start()));
        }
    }
}

#[test]
fn errors_on_the_page_are_those_of_the_program() {
    let mut program = String::new();
    for dir in ["proto", "node", "manager", "worker", "cli"] {
        read(&workspace().join(dir), &mut program);
    }
    let program = program.replace("\\\"", "\"");
    let page = fs::read_to_string(workspace().join("docs/trouble.md")).unwrap();
    let texts: Vec<&str> =
        page.lines().filter_map(|line| line.strip_prefix("| `")?.split('`').next()).collect();
    assert!(texts.len() > 10, "the page has lost its errors");
    for text in texts {
        // Dots, numbers and what is in brackets or quotes differ each time.
        let pieces = text.split("...").flat_map(|part| part.split(['(', ')', '\'', '1', '2', '8', '0']));
        let missing =
            pieces.map(str::trim).find(|piece| piece.len() >= PIECE_LETTERS_MIN && !program.contains(piece));
        assert_eq!(missing, None, "docs/trouble.md: the program does not write '{text}'");
    }
}
