//! Patterns for paths, and `.dockerignore`.

use skep_model::PatternError;

use crate::{Ignore, Pattern};

fn matches(pattern: &str, path: &str) -> Result<bool, PatternError> {
    Pattern::new(pattern).map(|pattern| pattern.matches(path))
}

#[test]
fn patterns() {
    let cases: [(&str, &[&str], &[&str]); 19] = [
        ("a/b", &["a/b"], &["a", "a/b/c", "xa/b"]),
        ("./a//b/../c/", &["a/c"], &["a/b/c"]),
        ("/../a", &["a"], &["b/a"]),
        ("*.png", &["a.png", ".png"], &["a/b.png", "a.pngx"]),
        ("a?c", &["abc", "aéc"], &["a/c", "ac", "abbc"]),
        ("*", &["a"], &["a/b"]),
        ("a/*/c", &["a/b/c"], &["a/c", "a/b/b/c"]),
        ("a*b*c", &["abc", "axbxbxc"], &["axbx"]),
        ("[a-c]x", &["bx"], &["dx", "x"]),
        ("[^a-c]x", &["dx"], &["bx", "/x"]),
        ("arr[[]0].txt", &["arr[0].txt"], &["arr0.txt"]),
        ("a\\*", &["a*"], &["ab", "a\\*"]),
        ("**", &["a", "a/b/c"], &[]),
        ("**/b", &["b", "a/b", "a/a/b"], &["ab", "a/ab", "b/a"]),
        ("a/**", &["a/b", "a/b/c"], &["a", "ab"]),
        ("a/**/b", &["a/b", "a/x/b", "a/x/y/b"], &["ab", "a/xb"]),
        ("**.log", &["a.log", "a/b.log"], &["a.logs"]),
        ("**/*.go", &["a.go", "a/b.go"], &["a.go/b"]),
        ("a**b", &["ab", "ax/b"], &["axb"]),
    ];
    for (pattern, fit, other) in cases {
        for path in fit {
            assert_eq!(matches(pattern, path), Ok(true), "{pattern} {path}");
        }
        for path in other {
            assert_eq!(matches(pattern, path), Ok(false), "{pattern} {path}");
        }
    }
}

#[test]
fn wrong_patterns() {
    for pattern in ["[", "[]", "[]a]", "[a", "[a-]", "[-a]", "[^]", "a\\"] {
        assert!(matches(pattern, "a").is_err(), "{pattern}");
    }
    assert_eq!(
        matches("a[", "a").unwrap_err().to_string(),
        "\"a[\" is not a valid pattern: a [ has no proper class after it"
    );
}

#[test]
fn paths_without_wildcards_are_known() {
    assert_eq!(Pattern::new("./a/b/").unwrap().literal(), Some("a/b"));
    assert_eq!(Pattern::new(".").unwrap().literal(), Some(""));
    assert_eq!(Pattern::new("a*").unwrap().literal(), None);
}

#[test]
fn ignored_paths() {
    let text = "\u{feff}# note\n\n  /node_modules/ \n*/temp*\r\n**/*.md\n!README*.md\nREADME-secret.md\n!docs/x/keep\ndocs\n!docs/a.txt\n../up\n.\n";
    let ignore = Ignore::parse(text).unwrap();
    let out = [
        "node_modules",
        "node_modules/a/b",
        "a/temp",
        "a/temporary/b",
        "a.md",
        "a/b.md",
        "README-secret.md",
        "docs",
        "docs/x/keep",
        "a/README.md",
    ];
    let kept =
        ["", "a", "a/node_modules", "temp", "a/b/temp", "README.md", "docs/a.txt", "up", "node_modules2"];
    for path in out {
        assert!(ignore.excludes(path), "{path}");
    }
    for path in kept {
        assert!(!ignore.excludes(path), "{path}");
    }
    assert!(ignore.has_exceptions());
}

#[test]
fn all_but_a_few() {
    let ignore = Ignore::parse("*\n!src\n!Cargo.*").unwrap();
    assert!(ignore.excludes("target") && ignore.excludes("target/src"));
    assert!(!ignore.excludes("src/a/b") && !ignore.excludes("Cargo.toml"));
    assert!(!Ignore::default().excludes("a") && !Ignore::default().has_exceptions());
}

#[test]
fn wrong_lines_are_named() {
    let problems = Ignore::parse("a\n  [b\n!").unwrap_err();
    let problems: Vec<String> = problems.iter().map(ToString::to_string).collect();
    assert_eq!(
        problems,
        [
            "line 2, column 3: \"[b\" is not a valid pattern: a [ has no proper class after it",
            "line 3, column 1: a pattern is missing after the !",
        ]
    );
}
