//! Checks that tests/SCENARIOS.md and tests/ADVISORIES.md name only existing tests.

use std::fs;

use crate::tree::root;

#[test]
fn every_test_that_the_scenarios_name_exists() {
    assert_tests_exist("tests/SCENARIOS.md", 100);
}

#[test]
fn every_test_that_the_advisories_name_exists() {
    assert_tests_exist("tests/ADVISORIES.md", 60);
}

fn assert_tests_exist(page: &str, more_than: usize) {
    let table = fs::read_to_string(root().join(page)).unwrap();
    let (mut missing, mut named) = (Vec::new(), 0);
    for line in table.lines().filter(|line| line.starts_with("| ")) {
        // The file that contains the tests named after it.
        let mut file: Option<(&str, String)> = None;
        for word in line.split('`').skip(1).step_by(2) {
            if word.ends_with(".rs") {
                file = Some((word, fs::read_to_string(root().join(word)).unwrap_or_default()));
            } else if let Some((path, text)) = &file {
                named += 1;
                if !text.contains(&format!("fn {word}(")) {
                    missing.push(format!("{path} {word}"));
                }
            }
        }
    }
    assert!(named > more_than, "the table was not read: {named} tests");
    assert!(missing.is_empty(), "{page} names what is not there:\n{}", missing.join("\n"));
}
