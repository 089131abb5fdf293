//! Lines, comments, directives and limits.

use super::reading::{expand, expand_document, expand_words, kind, problems, read};
use crate::work::count;
use crate::{Command, Ignore, Kind, MAX_FILE, MAX_INSTRUCTIONS, MAX_NESTING, Pattern, Position};
use crate::{parse, parse_instruction};

fn shell(text: &str) -> String {
    match kind(text) {
        Kind::Run(run) => match run.command {
            Command::Shell(text) => text,
            Command::Exec(words) => panic!("{words:?}"),
        },
        other => panic!("{other:?}"),
    }
}

#[test]
fn lines_are_joined() {
    let cases = [
        ("RUN a \\\n b", "a  b"),
        ("run a \\  \t\nb", "a b"),
        ("RUN a \\\n# no\n  # no\nb", "a b"),
        ("RUN a \\\n\n\nb", "a b"),
        ("RUN a \\\r\n  b\r\n", "a   b"),
        ("  RUN a # b", "a # b"),
        ("RUN a \\", "a"),
        ("RUN a \\\\\n", "a \\\\"),
        ("RUN \\\n\\\na", "a"),
    ];
    for (text, expected) in cases {
        assert_eq!(shell(text), expected, "{text:?}");
    }
}

#[test]
fn an_empty_line_inside_an_instruction_brings_a_warning() {
    let file = read("FROM a\nRUN a \\\n\n b");
    let warnings: Vec<String> = file.warnings.iter().map(ToString::to_string).collect();
    assert_eq!(warnings, ["line 3, column 1: an empty line inside an instruction is dropped"]);
}

#[test]
fn directives_count_at_the_top_only() {
    assert_eq!(
        read("# syntax=docker/dockerfile:1\n#ESCAPE = `\n#check=skip=all\nFROM a\nRUN a `\nb").escape,
        '`'
    );
    assert_eq!(read("\u{feff}# escape=`\r\nFROM a").escape, '`');
    assert_eq!(read("# note\n# escape=`\nFROM a").escape, '\\');
    assert_eq!(read("\n# escape=`\nFROM a").escape, '\\');
    assert_eq!(read("# other=1\n# escape=`\nFROM a").escape, '\\');
    assert_eq!(
        problems("# escape=x\nFROM a"),
        ["line 1, column 1: the escape character must be \\ or `, not \"x\""]
    );
    assert_eq!(
        problems("# escape=`\n# Escape=`\nFROM a"),
        ["line 2, column 1: the directive escape stands here twice"]
    );
}

#[test]
fn instructions_know_their_text_and_place() {
    let file = read("FROM a\n\n  Run  one \\\n # no\n  two\nRUN <<E\nx\nE\n");
    let instructions = &file.stages[0].instructions;
    assert_eq!(
        (instructions[0].text.as_str(), instructions[0].at),
        ("Run  one   two", Position { line: 3, column: 3 })
    );
    assert_eq!(
        (instructions[1].text.as_str(), instructions[1].at),
        ("RUN <<E", Position { line: 6, column: 1 })
    );
}

#[test]
fn limits_are_refused_clearly() {
    let long = "#".repeat(MAX_FILE + 1);
    assert_eq!(problems(&long), ["line 1, column 1: the file has 1048577 bytes, more than 1048576"]);
    let many = format!("FROM a\n{}", "USER a\n".repeat(MAX_INSTRUCTIONS));
    assert_eq!(problems(&many), ["line 10001, column 1: the file has more than 10000 instructions"]);
    let flags = format!("FROM a\nCOPY{} a b", " --exclude=a".repeat(257));
    assert_eq!(problems(&flags), ["line 2, column 3078: an instruction can have 256 flags at most"]);
    assert_eq!(problems(&"X\n".repeat(500)).len(), 100);
}

/// Pieces that mean something, so that chance meets them.
const PIECES: [&str; 53] = [
    "FROM a",
    "RUN ",
    "COPY ",
    "ADD ",
    "ENV ",
    "ONBUILD ",
    "HEALTHCHECK ",
    "--mount=",
    "--from=",
    "type=cache,",
    "target=",
    "<<EOF",
    "EOF",
    "<<-",
    "\n",
    "\r\n",
    "\\\n",
    "\\",
    "`",
    "\"",
    "'",
    "$",
    "${",
    "}",
    ":-",
    "#",
    "%",
    "/",
    "*",
    "**",
    "?",
    "[",
    "]",
    "^",
    "-",
    "!",
    "=",
    ",",
    " ",
    "\t",
    "é",
    "\u{feff}",
    "# escape=`\n",
    "CMD ",
    "ARG ",
    "0",
    "1.5h",
    " AS ",
    "\\ud800",
    ".",
    "..",
    "😀",
    "\0",
];

/// A text of up to 40 pieces. The same seed gives the same texts.
fn text(seed: &mut u64) -> String {
    let mut number = |below: usize| {
        *seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (*seed >> 33) as usize % below
    };
    (0..number(40)).map(|_| PIECES[number(PIECES.len())]).collect()
}

#[test]
fn no_text_panics() {
    let mut seed = 7;
    for _ in 0..5000 {
        let (text, path) = (text(&mut seed), text(&mut seed));
        let _ = parse(&text);
        let _ = parse(&format!("FROM a\n{text}"));
        let _ = parse_instruction(&text);
        let lookup = |name: &str| (name.len() % 2 == 1).then(|| path.clone());
        let _ = expand(&text, '\\', &lookup);
        let _ = expand_words(&text, '`', &lookup);
        let _ = expand_document(&text, &lookup);
        if let Ok(pattern) = Pattern::new(&text) {
            pattern.matches(&path);
            pattern.matches_or_parent(&path);
        }
        if let Ok(ignore) = Ignore::parse(&text) {
            ignore.excludes(&path);
        }
    }
}

#[test]
fn work_grows_no_faster_than_the_file() {
    let shapes = [
        ("RUN a", " --mount=type=tmpfs,target=/a"),
        ("RUN", " \\\n a"),
        ("RUN", " \\\n"),
        ("ENV", " a=\"b c\"$d"),
        ("ENV a", " '$b'"),
        ("COPY", " é"),
        ("CMD [\"a\"", ",\"b\""),
        ("RUN a", " <<A"),
        ("ARG", " a=${b:-$c}"),
        ("", "\n"),
        ("", "RUN <<A\nA\n"),
        ("RUN <<A", "\nb"),
        ("ENV a=", "${b:-"),
        ("", "X <<A\n"),
        ("", "COPY a <<A b\nA\n"),
        ("ONBUILD RUN a", " \"b\""),
    ];
    for (start, piece) in shapes {
        let work = |size: usize| {
            let text = format!("FROM a\n{start}{}", piece.repeat(size / piece.len()));
            count(|| drop(parse(&text)))
        };
        let (small, large) = (work(1 << 14), work(1 << 18));
        assert!(
            large < small * 17 + 1000,
            "{start:?} {piece:?}: {small}, then {large} for 16 times the text"
        );
    }
}

#[test]
fn variables_inside_each_other_have_a_limit() {
    let nested = |depth: usize| format!("{}x{}", "${a:-".repeat(depth), "}".repeat(depth));
    assert_eq!(expand(&nested(MAX_NESTING), '\\', &|_| None).unwrap(), "x");
    let error = expand(&nested(MAX_NESTING + 1), '\\', &|_| None).unwrap_err();
    assert_eq!(error.to_string(), "more than 32 variables stand inside each other");
}
