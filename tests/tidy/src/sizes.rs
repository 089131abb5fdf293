//! Checks the sizes of files and parameter lists.

use crate::tree::rust_files;

/// Maximum number of lines in a file.
const LINES_MAX: usize = 500;
/// The same as `too-many-arguments-threshold` in clippy.toml.
const PARAMETERS_MAX: usize = 6;

#[test]
fn no_file_is_too_long() {
    let long: Vec<String> = rust_files()
        .into_iter()
        .map(|(path, text)| (path, text.lines().count()))
        .filter(|(_, lines)| *lines > LINES_MAX)
        .map(|(path, lines)| format!("{} has {lines} lines", path.display()))
        .collect();
    assert!(long.is_empty(), "files over {LINES_MAX} lines:\n{}", long.join("\n"));
}

/// Clippy counts `(a, b): (A, B)` as one parameter.
#[test]
fn no_tuple_hides_parameters() {
    let mut found = Vec::new();
    for (path, text) in rust_files() {
        let long = text.split("fn ").skip(1).filter(|function| parameters(function) > PARAMETERS_MAX);
        found
            .extend(long.map(|function| format!("{}: {}", path.display(), function.lines().next().unwrap())));
    }
    assert!(found.is_empty(), "more than {PARAMETERS_MAX} parameters; use a struct:\n{}", found.join("\n"));
    assert_eq!(parameters("f(&self, (a, b): (A, B), c: Map<K, V>, d: impl Fn(A, B) -> C,\n) {"), 5);
}

/// The number of names in the first parameter list of the text.
fn parameters(function: &str) -> usize {
    let Some((_, list)) = function.split_once('(').filter(|(name, _)| !name.contains('\n')) else { return 0 };
    let (mut depth, mut count, mut in_pattern) = (0, 1, true);
    for (index, character) in list.char_indices() {
        match character {
            '(' | '[' | '{' | '<' => depth += 1,
            '>' if list[..index].ends_with('-') => {}
            ')' if depth == 0 => return count - usize::from(list[..index].trim_end().ends_with(',')),
            ')' | ']' | '}' | '>' => depth -= 1,
            ',' if depth == 0 => (count, in_pattern) = (count + 1, true),
            ',' if in_pattern => count += 1,
            ':' if depth == 0 => in_pattern = false,
            _ => {}
        }
        // The parts of a struct or an array are not parameters.
        in_pattern &= !matches!(character, '{' | '[');
    }
    0
}

#[test]
fn crate_and_module_roots_hold_no_logic() {
    let roots: Vec<String> = rust_files()
        .into_iter()
        .filter(|(path, _)| path.ends_with("src/lib.rs") || path.ends_with("mod.rs"))
        .filter_map(|(path, text)| {
            Some(format!("{}: {}", path.display(), text.lines().find(|line| logic(line))?))
        })
        .collect();
    assert!(
        roots.is_empty(),
        "lib.rs and mod.rs hold docs, mod, use and constants only:\n{}",
        roots.join("\n")
    );
}

/// Whether a line begins a function or a type.
fn logic(line: &str) -> bool {
    let before =
        |word: &&str| word.starts_with("pub") || word.ends_with(')') || ["async", "const"].contains(word);
    let word = line.split([' ', '<']).find(|word| !before(word));
    matches!(word, Some("fn" | "impl" | "struct" | "enum" | "trait" | "macro_rules!"))
}

#[test]
fn a_line_that_begins_a_function_is_logic() {
    assert!(
        ["fn a() {", "pub(crate) async fn a() {", "impl<T> A<T> {", "pub const fn a() {"]
            .into_iter()
            .all(logic)
    );
    assert!(
        !["//! fn", "mod a;", "pub use a::b;", "pub const A: u32 = 1;", "    fn a()"].into_iter().any(logic)
    );
}
