//! Tests short files that expand to a great deal, and long ones. Without limits, or with work that grows with the
//! square of the input, each of them would take gigabytes or minutes.

use super::{World, sources};
use crate::{config, read_variables};

const BYTES: &str = "the stack expands to more than the limit of 64 MiB";
const VALUES: &str = "the stack expands to more than the limit of 1000000 values";

fn web(keys: &str) -> String {
    format!("services: {{web: {{image: a, {keys}}}}}\n")
}

fn each(count: usize, line: impl Fn(usize) -> String) -> String {
    (0..count).map(line).collect()
}

fn with_file(text: String) -> World {
    World { files: [("/srv/app/file", &*text.leak())].into(), ..World::default() }
}

/// Checks that the only error is this one, and returns it with its place.
fn refused(world: &World, text: &str, message: &str) -> String {
    let reported = world.load(&[text]).map(drop).unwrap_err();
    assert!(reported.ends_with(message) && reported.lines().count() == 1, "{reported:.300}");
    reported
}

#[test]
fn port_ranges_are_limited() {
    let text = web(&format!("ports: [{}]", "'1-65535', ".repeat(200)));
    let reported = refused(&World::default(), &text, VALUES);
    assert!(reported.contains("services.web.ports: "), "{reported}");
}

#[test]
fn aliases_are_limited_in_bytes_and_depth() {
    let text = format!("x-a: &a {}\nx-b: [{}]\n", "x".repeat(100_000), "*a, ".repeat(50_000));
    assert!(refused(&World::default(), &text, BYTES).starts_with("compose.yml:2:"));
    let nested = |inner: &str| format!("{}{inner}{}", "[".repeat(40), "]".repeat(40));
    let text = format!("x-a: &a {}\nx-b: {}\n", nested("x"), nested("*a"));
    refused(&World::default(), &text, "nested more than 48 levels deep");
}

#[test]
fn variables_are_limited() {
    let doubled = each(16, |level| format!("A{}=$A{level}$A{level}\n", level + 1));
    let file = format!("A0=123456789012345\n{doubled}{}", each(5000, |index| format!("B{index}=$A16\n")));
    let (line, reported) = read_variables(&file, &|_| None, &|_| None).map(drop).unwrap_err();
    assert!(line < 100 && reported.ends_with("the limit of 64 MiB"), "{line}: {reported}");
    assert!(refused(&with_file(file), &web("env_file: file"), BYTES).contains("services.web.env_file[0]: "));
    let world = World { variables: [("A", &*"x".repeat(1_000_000).leak())].into(), ..World::default() };
    refused(&world, &web(&format!("command: [{}]", "$A, ".repeat(5000))), BYTES);
    let services = each(5000, |index| format!("  s{index}: {{image: a, environment: [A]}}\n"));
    refused(&world, &format!("services:\n{services}"), BYTES);
}

#[test]
fn what_is_declared_once_and_used_often_is_limited() {
    let long = "x".repeat(1_000_000);
    let configs = each(5000, |index| format!("  c{index}: {{file: file}}\n"));
    let world = World { files: [("/srv/app/file", &*"x".repeat(100_000).leak())].into(), ..World::default() };
    refused(&world, &format!("{}configs:\n{configs}", web("")), BYTES);
    let mounts = web(&format!("volumes: [{}]", each(5000, |index| format!("'data:/{index}', "))));
    refused(&world, &format!("{mounts}volumes: {{data: {{labels: {{a: {long}}}}}}}"), BYTES);
}

#[test]
fn long_lists_are_read() {
    let labels = web(&format!("labels: [{}a=1, a=2]", each(50_000, |index| format!("l{index}=x, "))));
    let world = with_file(each(50_000, |index| format!("V{index}=$V0\n")));
    let over = web("env_file: file, environment: {V7: own}, labels: {a: 3}");
    let loaded = world.load(&[&labels, &over]).unwrap();
    let container = &loaded.spec.services[0].task.container;
    assert_eq!((container.labels.len(), container.labels["a"].as_str()), (50_002, "3"));
    assert!(container.environment.len() == 50_000 && container.environment.contains(&"V7=own".to_owned()));
}

#[test]
fn a_long_key_is_not_copied_for_each_value() {
    let text = format!("{}? x-{}\n: [{}“a”]\n", web(""), "k".repeat(1_000_000), "1, ".repeat(100_000));
    let warnings = World::default().load(&[&text]).unwrap().warnings;
    assert!(warnings[0].path.len() < 1000 && warnings[0].path.ends_with("kk...[100000]"));
}

#[test]
fn deeply_nested_items_are_merged() {
    let text = format!("{}x-a: {}x{}\n", web(""), "[".repeat(45), "]".repeat(45));
    assert!(World::default().load(&[&text, &text]).is_ok());
}

#[test]
fn a_label_may_be_named_like_the_merge_key() {
    let world = World::default();
    let written = world.with(|caller| config(&sources(&[&web("labels: ['<<=x']")]), caller, false)).unwrap();
    let loaded = world.load(&[&written.spec]).unwrap();
    assert_eq!(loaded.spec.services[0].task.container.labels["<<"], "x");
    refused(&world, &web("labels: {<<: x}"), "only mappings can be merged, this is a text");
}
