//! Writes those settings of a container whose structure differs between the JSON and a stack file.

use super::section::{Section, mode};
use crate::render::JsonFields;

pub(super) fn ulimit(limit: &mut JsonFields) -> (String, Section) {
    let mut both = Section::default();
    both.put("soft", limit.number("Soft"));
    both.put("hard", limit.number("Hard"));
    (limit.text("Name").unwrap_or_default(), both)
}

pub(super) fn security_options(privileges: &mut JsonFields) -> Vec<&'static str> {
    let seccomp = privileges.within("Seccomp", |seccomp| seccomp.one_of("Mode", &["default", "unconfined"]));
    let apparmor = privileges.within("AppArmor", |profile| profile.one_of("Mode", &["default", "disabled"]));
    // Skep has no SELinux labels, so there is nothing to turn off.
    privileges.within("SELinuxContext", |context| context.ignore(&["Disable"]));
    let none = privileges.is_true("NoNewPrivileges").then_some("no-new-privileges:true");
    let calls = seccomp.filter(|mode| mode == "unconfined").map(|_| "seccomp=unconfined");
    let profile = apparmor.filter(|mode| mode == "disabled").map(|_| "apparmor=unconfined");
    none.into_iter().chain(calls).chain(profile).collect::<Vec<_>>()
}

pub(super) fn device(device: &mut JsonFields) -> Section {
    let mut section = Section::default();
    section.put("source", device.text("PathOnHost"));
    section.put("target", device.text("PathInContainer"));
    section.put("permissions", device.text("CgroupPermissions"));
    section
}

/// Converts a line of a hosts file to `NAME:ADDRESS` items.
pub(super) fn host_names(line: &str) -> Vec<String> {
    let mut words = line.split_whitespace();
    let address = words.next().unwrap_or_default();
    words.map(|name| format!("{name}:{address}")).collect()
}

/// Writes the file through which a container reads a secret or config. `kind` begins the names of its fields, and
/// `declare` gives its key in the stack file.
pub(super) fn content_file(
    found: &mut JsonFields,
    kind: &str,
    declare: impl FnOnce(&str) -> String,
) -> Section {
    found.ignore(&[&format!("{kind}ID"), &format!("{kind}Version")]);
    let source = declare(&found.text(&format!("{kind}Name")).unwrap_or_default());
    let mut section = Section::default();
    found.within("File", |file| {
        let usual = |text: &String| text != "0";
        let target = file.text("Name").filter(|target| *target != source);
        section.put("source", source);
        section.put("target", target);
        section.put("uid", file.text("UID").filter(usual));
        section.put("gid", file.text("GID").filter(usual));
        section.put("mode", file.number("Mode").filter(|bits| *bits != 0o444).map(mode));
    });
    section
}
