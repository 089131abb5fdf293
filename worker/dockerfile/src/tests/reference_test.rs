//! Cases that Docker's reference and BuildKit's own tests describe, in our words.

use super::reading::{expand, expand_words, kind, problems, read};
use crate::{Command, Ignore, Kind, Pattern};

fn lookup<'a>(values: &'a [(&str, &str)]) -> impl Fn(&str) -> Option<String> + 'a {
    |name| values.iter().find(|(known, _)| *known == name).map(|(_, value)| (*value).to_owned())
}

/// Texts and what becomes of them. `None` is a refusal.
const WORDS: [(&str, Option<&str>); 47] = [
    ("wor'l'd", Some("world")),
    ("wor'ld", None),
    ("wor\"ld", None),
    ("it\\'s", Some("it's")),
    ("a\\\\b", Some("a\\b")),
    ("a\\tb", Some("atb")),
    ("\"a\\tb\"", Some("a\\tb")),
    ("'a\\tb'", Some("a\\tb")),
    ("end\\", Some("end")),
    ("end\\\\", Some("end\\")),
    ("\"end\\\"", None),
    ("'end\\'", Some("end\\")),
    ("\"''\"", Some("''")),
    ("'\"a\"'", Some("\"a\"")),
    ("\"it's\"", Some("it's")),
    ("$.", Some("$.")),
    ("a$.b", Some("a$.b")),
    ("$1", Some("")),
    ("a$1b", Some("ab")),
    ("a$dir.", Some("a.")),
    ("a$DIR", Some("a/srv")),
    ("a\\$DIR", Some("a$DIR")),
    ("a\\\\$DIR", Some("a\\/srv")),
    ("a\\${}b", Some("a${}b")),
    ("a${}b", None),
    ("a${.}", None),
    ("a${DIR", None),
    ("a${NO:b}", None),
    ("a${DIR:=b}", None),
    ("a${DIR=b}", None),
    ("a${NO}b", Some("ab")),
    ("a${NO:-${DIR:-c}}b", Some("a/srvb")),
    ("a${NO:-${NO2:-c}}b", Some("acb")),
    ("a${DIR:+${NO}}b", Some("ab")),
    ("a${DIR:+${DIR}:}b", Some("a/srv:b")),
    ("a${NO:-\\$DIR:}b", Some("a$DIR:b")),
    ("a${NO:-\\${DIR}c}b", Some("a${DIRc}b")),
    ("'a${DIR}'", Some("a${DIR}")),
    ("\"a'$DIR'\"", Some("a'/srv'")),
    ("\"a\\$DIR\"", Some("a$DIR")),
    ("'a\\$DIR'", Some("a\\$DIR")),
    ("${EMPTY-a}${EMPTY:-b}", Some("b")),
    ("${EMPTY+a}${EMPTY:+b}", Some("a")),
    ("${EMPTY?a}", Some("")),
    ("${EMPTY:?a}", None),
    ("한$WORD", Some("한국어")),
    ("한'국'어", Some("한국어")),
];

#[test]
fn words_are_expanded_as_documented() {
    let values = [("DIR", "/srv"), ("EMPTY", ""), ("WORD", "국어")];
    for (text, expected) in WORDS {
        assert_eq!(expand(text, '\\', &lookup(&values)).ok().as_deref(), expected, "{text}");
    }
}

#[test]
fn patterns_in_variables_are_those_of_a_shell() {
    let cases = [
        ("${V#()[]{\\}^$.\\*\\?|\\\\}", "()[]{}^$.*?|\\x", "x"),
        ("${V%%\\**}", "ab**", "ab"),
        ("${V#*a*b}", "aabb", "b"),
        ("${V##*a}", "aabb", "bb"),
        ("${V#*}", "aabb", "aabb"),
        ("${V##*}", "aabb", ""),
        ("${V#}${V##}${V%}", "a", "aaa"),
        ("${V#?\\?}", "???a", "?a"),
        ("${V%%\\**\\*}", "a***bb*", "a"),
        ("${V#$W}${V%%$NO}", "a+b", "ba+b"),
        ("${V/$STAR/.} ${V//$STAR/.}", "/a+/+/+.b", "/a+/+/+.b /a+/+/+.b"),
        ("${V/\\/b/} ${V//\\/b/}", "/b/b/c", "/b/c /c"),
        ("${V/http:/https:}", "http://a", "https://a"),
        ("${V//\\//\\/}", "/a/b", "\\/a\\/b"),
    ];
    for (text, value, expected) in cases {
        let values = [("V", value), ("W", "a+"), ("STAR", "\\*/")];
        let expanded = expand(text, '\\', &lookup(&values));
        assert_eq!(expanded.as_deref(), Ok(expected), "{text}");
    }
    for text in ["${V:#a}", "${V:%a}", "${V//a}", "${V//}"] {
        assert!(expand(text, '\\', &lookup(&[("V", "a")])).is_err(), "{text}");
    }
}

#[test]
fn values_are_split_outside_quotes() {
    let values = [("MID", "a  b"), ("START", "  a b"), ("END", "a b   ")];
    let cases: [(&str, &[&str]); 12] = [
        ("x${NO}y", &["xy"]),
        ("x${MID}y", &["xa", "by"]),
        ("x\"${MID}\"y", &["xa  by"]),
        ("x \"${MID}\"y", &["x", "a  by"]),
        ("x${START}y", &["x", "a", "by"]),
        ("x\"${START}\" y", &["x  a b", "y"]),
        ("x${END}", &["xa", "b"]),
        ("x${END}y", &["xa", "b", "y"]),
        ("x\"${END}\"y", &["xa b   y"]),
        ("x\" y  \"", &["x y  "]),
        ("x\\ y", &["x y"]),
        ("x\\\" y", &["x\"", "y"]),
    ];
    for (text, expected) in cases {
        assert_eq!(expand_words(text, '\\', &lookup(&values)).unwrap(), expected, "{text}");
    }
}

#[test]
fn names_of_here_documents_lose_their_quotes() {
    let cases = [
        ("<<A\n$x\nA", "A", true),
        ("<<\"A\"\n$x\nA", "A", false),
        ("<<'A'\n$x\nA", "A", false),
        ("<<A'b'\n$x\nAb", "Ab", false),
        ("<<A\\'b\n$x\nA'b", "A'b", false),
        ("<<$A\n$x\n$A", "$A", true),
        ("3<<a.txt\n$x\na.txt", "a.txt", true),
    ];
    for (text, name, expand) in cases {
        let (opener, rest) = text.split_once('\n').unwrap();
        let Kind::Copy(copy) = kind(&format!("COPY {opener} /to/\n{rest}")) else { panic!("{text}") };
        let file = &copy.files[0];
        assert_eq!((file.name.as_str(), file.text.as_str(), file.expand), (name, "$x\n", expand), "{text}");
    }
    for text in ["RUN \"<<A\"", "RUN '<<A'", "RUN [\"<<A\"]", "RUN a <<<b", "RUN echo $((1<<2))", "USER <<A"]
    {
        let file = read(&format!("FROM a\n{text}\nUSER b"));
        assert_eq!(file.stages[0].instructions.len(), 2, "{text}");
    }
}

#[test]
fn comments_and_empty_lines_go_but_blanks_stay() {
    let text =
        "FROM a\n    # note\n  RUN echo \"\\\n   x\\\n# gone\n   y\" # stays\n\nRUN <<E\n# stays\n\nE\n";
    let commands: Vec<Command> = read(text).stages[0]
        .instructions
        .iter()
        .map(|instruction| match &instruction.kind {
            Kind::Run(run) => run.command.clone(),
            other => panic!("{other:?}"),
        })
        .collect();
    let shell = |text: &str| Command::Shell(text.to_owned());
    assert_eq!(commands, [shell("echo \"   x   y\" # stays"), shell("# stays\n\n")]);
}

#[test]
fn wrong_instructions_are_reported_with_their_place() {
    let cases = [
        ("COPY\t\n", "line 2, column 5"),
        ("ONBUILD FROM scratch", "line 2, column 9"),
        ("ONBUILD ONBUILD RUN a", "line 2, column 9"),
        ("ONBUILD MAINTAINER a", "line 2, column 9"),
        ("MAINTAINER --boo a", "line 2, column 12"),
        ("FOO a", "line 2, column 1"),
        ("  foo a", "line 2, column 3"),
        ("HEALTHCHECK NONE a", "line 2, column 18"),
        ("HEALTHCHECK --interval=50us CMD a", "line 2, column 13"),
        ("HEALTHCHECK --retries=-1 CMD a", "line 2, column 13"),
        ("SHELL a", "line 2, column 7"),
        ("ENV =a", "line 2, column 5"),
        ("ENV a=b \\\n  c", "line 3, column 3"),
        ("ADD --chown a b", "line 2, column 5"),
    ];
    for (text, place) in cases {
        let reported = problems(&format!("FROM a\n{text}"));
        assert!(
            reported.len() == 1 && reported[0].starts_with(&format!("{place}: ")),
            "{text:?}: {reported:?}"
        );
    }
}

#[test]
fn patterns_for_paths_are_those_of_dockerignore() {
    let cases: [(&str, &[&str], &[&str]); 17] = [
        ("**/", &["a", "a/b"], &[]),
        ("**/**", &["a/b"], &[]),
        ("a/**", &["a/b", "a/b/c"], &["a"]),
        ("**/b/*", &["a/b/c"], &["a/b"]),
        ("**/b/**", &["a/b/c/d"], &["a/b"]),
        ("**b", &["b", "a/b", "a/a/b"], &["c"]),
        ("**/b*.txt*", &["a/a/b.txt"], &["a/a/c.txt"]),
        ("**/**/*.txt", &["b.txt", "a/a/b.txt"], &["a/b.txt2"]),
        ("a**/*.txt", &["a/b.txt", "a/a/a/b.txt"], &["b/b.txt"]),
        ("a/*.txt**", &["a/b.txt"], &["a/a/b.txt"]),
        ("a[b-d]e", &["ace"], &["ae", "aae"]),
        (".*", &[".a"], &["a"]),
        ("a.b", &["a.b"], &["ab", "aXb"]),
        ("a(b)c.|)$(}+{d", &["a(b)c.|)$(}+{d"], &["a(b)c"]),
        ("[\\]a]", &["]", "a"], &["\\"]),
        ("[a-ζ]*", &["α"], &["A"]),
        ("a[^a][^a]b", &["axyb"], &["a☺b"]),
    ];
    for (pattern, fit, other) in cases {
        fit.iter().for_each(|path| {
            assert_eq!(Pattern::new(pattern).map(|own| own.matches(path)), Ok(true), "{pattern} {path}")
        });
        other.iter().for_each(|path| {
            assert_eq!(Pattern::new(pattern).map(|own| own.matches(path)), Ok(false), "{pattern} {path}")
        });
    }
    let rules = [
        ("**\n!a/b", "a/b/c", false),
        ("**\n!a/b\na/b/c", "a/b/c", true),
        ("docs/*\n!docs/a.md", "docs/a.md", false),
        ("docs\n  !docs/a.md  ", "docs/a.md", false),
        ("!a.go\n*.go", "a.go", true),
    ];
    for (text, path, excluded) in rules {
        assert_eq!(Ignore::parse(text).unwrap().excludes(path), excluded, "{text:?}");
    }
}
