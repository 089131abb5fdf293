//! Compares the current surface with `surface.txt`, and writes that file.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use super::{commands, fields, sources};

/// Items by their owner: `command service ls` has `--filter`.
pub(super) type Surface = BTreeMap<String, BTreeSet<String>>;

const HEAD: &str = "\
# What programs rely on: a release keeps everything that is named here. A test (cli/commands/src/surface) fails when something is missing. To add\n\
# what is new: SKEP_RENEW_DOCS=1 cargo test -p skep what_a_release_had_is_there. Nothing is ever removed by that.\n";

fn present() -> Surface {
    let mut all = commands::read();
    all.extend(fields::read());
    all.extend(sources::read());
    all.retain(|_, items| !items.is_empty());
    all
}

fn parse(text: &str) -> Surface {
    let lines = text.lines().filter(|line| !line.starts_with('#')).filter_map(|line| line.split_once(": "));
    let items = |items: &str| items.split(", ").map(str::to_owned).collect();
    lines.map(|(owner, listed)| (owner.to_owned(), items(listed))).collect()
}

fn write(surface: &Surface) -> String {
    let line = |(owner, items): (&String, &BTreeSet<String>)| {
        let items: Vec<&str> = items.iter().map(String::as_str).collect();
        format!("{owner}: {}\n", items.join(", "))
    };
    HEAD.to_owned() + &surface.iter().map(line).collect::<String>()
}

fn missing(recorded: &Surface, present: &Surface) -> Vec<String> {
    let lost = |(owner, items): (&String, &BTreeSet<String>)| {
        let there = present.get(owner);
        let gone = items.iter().filter(|item| there.is_none_or(|there| !there.contains(*item)));
        gone.map(|item| format!("{owner}: {item}")).collect::<Vec<_>>()
    };
    recorded.iter().flat_map(lost).collect()
}

#[test]
fn what_a_release_had_is_there() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/surface/surface.txt");
    let mut recorded = parse(&std::fs::read_to_string(&path).unwrap_or_default());
    let present = present();
    let lost = missing(&recorded, &present);
    if std::env::var_os("SKEP_RENEW_DOCS").is_some() {
        for (owner, items) in present {
            recorded.entry(owner).or_default().extend(items);
        }
        std::fs::write(&path, write(&recorded)).unwrap();
    }
    assert!(recorded.len() > 100, "{} holds next to nothing", path.display());
    assert!(lost.is_empty(), "programs rely on this, and it is gone:\n{}", lost.join("\n"));
}

#[test]
fn what_is_gone_is_named_and_what_is_new_is_not() {
    let recorded = parse("# text\ncommand a: --x, -y\ntable a ls: MANAGER STATUS\n");
    assert_eq!(parse(&write(&recorded)), recorded);
    let present = parse("command a: --x, --z\ncommand b: --x\n");
    assert_eq!(missing(&recorded, &present), ["command a: -y", "table a ls: MANAGER STATUS"]);
}
