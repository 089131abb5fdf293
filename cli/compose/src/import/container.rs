//! Writes the keys of a service that describe its containers.

use std::collections::BTreeMap;

use super::declared::Declared;
use super::fields::Fields;
use super::mounts::mount;
use super::section::{Section, duration, mode, plain, size};

/// Writes the container of a service.
pub(super) fn container(spec: &mut Fields, declared: &mut Declared<'_>, out: &mut Section) {
    out.put("image", spec.text("Image"));
    out.put("pull_policy", spec.text("PullPolicy"));
    out.put("entrypoint", spec.words("Command"));
    out.put("command", spec.words("Args"));
    process(spec, out);
    out.put("volumes", spec.each("Mounts", |found| mount(found, declared)));
    out.put(
        "secrets",
        spec.each("Secrets", |found| {
            found.ignore(&["SecretID", "SecretVersion"]);
            let name = found.text("SecretName").unwrap_or_default();
            file(found, declared.secret(&name))
        }),
    );
    out.put(
        "configs",
        spec.each("Configs", |found| {
            found.ignore(&["ConfigID", "ConfigVersion"]);
            let name = found.text("ConfigName").unwrap_or_default();
            file(found, declared.config(&name))
        }),
    );
    host_settings(spec, out);
    isolation(spec, out);
}

fn process(spec: &mut Fields, out: &mut Section) {
    out.put("environment", environment(spec));
    out.put("user", spec.text("User"));
    out.put("group_add", spec.words("Groups"));
    out.put("working_dir", spec.text("Dir"));
    out.put("hostname", spec.text("Hostname"));
    out.put("labels", spec.user_labels("Labels"));
    out.put("tty", spec.is_true("TTY"));
    out.put("stdin_open", spec.is_true("OpenStdin"));
    out.put("init", spec.switch("Init").map(|init| plain(init.to_string())));
    out.put("stop_signal", spec.text("StopSignal"));
    out.put("stop_grace_period", spec.number("StopGracePeriod").map(duration));
    out.put("healthcheck", spec.within("Healthcheck", health));
    out.put("post_start", spec.each("PostStart", hook));
    out.put("pre_stop", spec.each("PreStop", hook));
}

fn host_settings(spec: &mut Fields, out: &mut Section) {
    let hosts = spec.words("Hosts").into_iter().flat_map(|line| host_names(&line)).collect::<Vec<_>>();
    out.put("extra_hosts", hosts);
    spec.within("DNSConfig", |dns| {
        out.put("dns", dns.words("Nameservers"));
        out.put("dns_search", dns.words("Search"));
        out.put("dns_opt", dns.words("Options"));
    });
    out.put("sysctls", spec.labels("Sysctls"));
    let limits = spec.each("Ulimits", |limit| {
        let mut both = Section::default();
        both.put("soft", limit.number("Soft"));
        both.put("hard", limit.number("Hard"));
        (limit.text("Name").unwrap_or_default(), both)
    });
    out.put("ulimits", limits.into_iter().collect::<BTreeMap<_, _>>());
    out.put("shm_size", spec.some_number("ShmSize").map(size));
    out.put("oom_score_adj", spec.some_number("OomScoreAdj"));
}

fn isolation(spec: &mut Fields, out: &mut Section) {
    out.put("read_only", spec.is_true("ReadOnly"));
    out.put("privileged", spec.is_true("Privileged"));
    out.put("cap_add", spec.words("CapabilityAdd"));
    out.put("cap_drop", spec.words("CapabilityDrop"));
    let options = spec.within("Privileges", |privileges| {
        let seccomp =
            privileges.within("Seccomp", |seccomp| seccomp.one_of("Mode", &["default", "unconfined"]));
        let apparmor =
            privileges.within("AppArmor", |profile| profile.one_of("Mode", &["default", "disabled"]));
        // Skep has no SELinux labels, so there is nothing to turn off.
        privileges.within("SELinuxContext", |context| context.ignore(&["Disable"]));
        let none = privileges.is_true("NoNewPrivileges").then_some("no-new-privileges:true");
        let calls = seccomp.filter(|mode| mode == "unconfined").map(|_| "seccomp=unconfined");
        let profile = apparmor.filter(|mode| mode == "disabled").map(|_| "apparmor=unconfined");
        none.into_iter().chain(calls).chain(profile).collect::<Vec<_>>()
    });
    out.put("security_opt", options);
    let devices = spec.each("Devices", |device| {
        let mut section = Section::default();
        section.put("source", device.text("PathOnHost"));
        section.put("target", device.text("PathInContainer"));
        section.put("permissions", device.text("CgroupPermissions"));
        section
    });
    out.put("devices", devices);
    out.put("pid", spec.text("PidMode"));
    out.put("ipc", spec.text("IpcMode"));
    out.put("uts", spec.text("UTSMode"));
    spec.one_of("Isolation", &["default"]);
}

/// Variables by their names. One without a value removes that of the image.
pub(super) fn environment(spec: &mut Fields) -> BTreeMap<String, Option<String>> {
    let split = |text: String| match text.split_once('=') {
        Some((name, value)) => (name.to_owned(), Some(value.to_owned())),
        None => (text, None),
    };
    spec.words("Env").into_iter().map(split).collect()
}

/// Converts a line of a hosts file to `NAME:ADDRESS` items.
fn host_names(line: &str) -> Vec<String> {
    let mut words = line.split_whitespace();
    let address = words.next().unwrap_or_default();
    words.map(|name| format!("{name}:{address}")).collect()
}

fn health(check: &mut Fields) -> Section {
    let mut section = Section::default();
    section.put("test", check.words("Test"));
    section.put("interval", check.some_number("Interval").map(duration));
    section.put("timeout", check.some_number("Timeout").map(duration));
    section.put("retries", check.some_number("Retries"));
    section.put("start_period", check.some_number("StartPeriod").map(duration));
    section.put("start_interval", check.some_number("StartInterval").map(duration));
    section
}

fn hook(hook: &mut Fields) -> Section {
    let mut section = Section::default();
    section.put("command", hook.words("Command"));
    section.put("user", hook.text("User"));
    section.put("working_dir", hook.text("Dir"));
    section.put("environment", environment(hook));
    section
}

/// Writes the file through which a container reads a secret or config.
fn file(found: &mut Fields, source: String) -> Section {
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
