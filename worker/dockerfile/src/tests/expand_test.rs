//! Variables in texts.

use super::reading::{expand, expand_document, expand_words};

fn lookup(name: &str) -> Option<String> {
    let values = [
        ("A", "x"),
        ("EMPTY", ""),
        ("PORTS", "80  443"),
        ("S", "foobarbaz"),
        ("P", "/a/b/c"),
        ("STAR", "a*b*c"),
    ];
    values.into_iter().find(|(known, _)| *known == name).map(|(_, value)| value.to_owned())
}

#[test]
fn forms() {
    let cases = [
        ("a b", "a b"),
        ("$A/${A}b$Ab", "x/xb"),
        ("$", "$"),
        ("a$ b$/", "a$ b$/"),
        ("$1$?", ""),
        ("\\$A \\${A}", "$A ${A}"),
        ("'$A' \"$A\"", "$A x"),
        ("\"a\\\"b\\$A\\\\c\\d\"", "a\"b$A\\c\\d"),
        ("a\\b\\ c\\", "ab c"),
        ("${A:-b}${EMPTY:-b}${NO:-b}", "xbb"),
        ("${A-b}${EMPTY-b}${NO-b}", "xb"),
        ("${A:+b}${EMPTY:+b}${NO:+b}", "b"),
        ("${A+b}${EMPTY+b}${NO+b}", "bb"),
        ("${A:?b}${EMPTY?b}", "x"),
        ("${NO:-${NO2:-\"$A }\"}}", "x }"),
        ("${S#f*b}", "arbaz"),
        ("${S##f*b}", "az"),
        ("${S%b*}", "foobar"),
        ("${S%%b*}", "foo"),
        ("${S#x*}${S%?}", "foobarbazfoobarba"),
        ("${S/ba/fo}", "fooforbaz"),
        ("${S//ba/fo}", "fooforfoz"),
        ("${S//b?/}", "foorz"),
        ("${S/b*/}", "foo"),
        ("${S//*/$A}", "x"),
        ("${P##*/}${P%/*}", "c/a/b"),
        ("${P//\\//-}", "-a-b-c"),
        ("${STAR#a\\*}${STAR%%\\**}", "b*ca"),
        ("${S//no/$A}${NO//a/b}", "foobarbaz"),
    ];
    for (text, expected) in cases {
        assert_eq!(expand(text, '\\', &lookup).as_deref(), Ok(expected), "{text}");
    }
    assert_eq!(expand("`$A C:\\a", '`', &lookup).unwrap(), "$A C:\\a");
}

#[test]
fn words() {
    let cases: [(&str, &[&str]); 6] = [
        ("$PORTS 1", &["80", "443", "1"]),
        ("\"$PORTS\" 'a b'c", &["80  443", "a bc"]),
        (" a\\ b ", &["a b"]),
        ("$NO", &[]),
        ("\"\"", &[]),
        ("a$PORTS", &["a80", "443"]),
    ];
    for (text, expected) in cases {
        assert_eq!(expand_words(text, '\\', &lookup).unwrap(), expected, "{text}");
    }
}

#[test]
fn documents_keep_their_quotes() {
    assert_eq!(expand_document("a=\"$A\" it's\n\\$A \\\\\n", &lookup).unwrap(), "a=\"x\" it's\n$A \\\n");
}

#[test]
fn refusals() {
    let cases = [
        ("a'", 2, "a closing ' is missing"),
        ("\"$A", 3, "a closing \" is missing"),
        ("${A", 3, "a } is missing at the end of ${...}"),
        ("${A:-b", 6, "a } is missing at the end of ${...}"),
        ("${A/b}", 6, "a / is missing at the end of ${...}"),
        ("${}", 2, "a variable's name is missing in ${...}"),
        ("${A:b}", 5, "${A...} has an unknown form"),
        ("${A:}", 5, "${A...} has an unknown form"),
        ("${NO:?give $A}", 14, "NO: give x"),
        ("${EMPTY:?}", 10, "EMPTY must have a value"),
        ("${NO?}", 6, "NO must be set"),
    ];
    for (text, offset, message) in cases {
        let error = expand(text, '\\', &lookup).unwrap_err();
        assert_eq!((error.offset, error.to_string().as_str()), (offset, message), "{text}");
    }
}

#[test]
fn results_have_a_limit() {
    let long = |_: &str| Some("a".repeat(1 << 19));
    assert_eq!(expand("$A$A", '\\', &long).unwrap().len(), 1 << 20);
    assert!(expand("$A$A$A", '\\', &long).is_err());
    assert!(expand("\"$A$A$A\"", '\\', &long).is_err());
    let many = "${A##*}".repeat(10_000);
    assert_eq!(
        expand(&many, '\\', &long).unwrap_err().message,
        "the build expands to more than the limit of 64 MiB"
    );
    let pattern = format!("${{A#{}}}", "a".repeat(5000));
    assert!(expand(&pattern, '\\', &|_| Some("a".to_owned())).is_err());
}
