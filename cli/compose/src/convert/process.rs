//! Converts the keys that configure a container's process.

use skep_model::{ContainerSpec, LogDriver, ServiceSpec, Ulimit};

use super::environment::labels;
use super::health::health;
use super::hook::hooks;
use crate::caller::Caller;
use crate::reader::{Diagnostics, Field};

/// Reads one of these keys. Returns false if the key is a different one.
pub(super) fn process(
    entry: &Field<'_>,
    spec: &mut ContainerSpec,
    caller: Caller<'_>,
    out: &mut Diagnostics,
) -> bool {
    match entry.key {
        "healthcheck" => spec.health = Some(health(entry, out)),
        "init" => spec.init = entry.switch(out),
        "tty" => spec.tty = entry.switch(out).unwrap_or_default(),
        "stdin_open" => spec.open_stdin = entry.switch(out).unwrap_or_default(),
        "read_only" => spec.read_only = entry.switch(out).unwrap_or_default(),
        "cap_add" => spec.capability_add = capabilities(entry, out),
        "cap_drop" => spec.capability_drop = capabilities(entry, out),
        "sysctls" => spec.sysctls = labels(entry, out),
        "ulimits" => spec.ulimits = entry.entries(out).iter().map(|limit| ulimit(limit, out)).collect(),
        "oom_score_adj" => {
            let wrong = |text: &str| format!("'{text}' is not a number from -1000 to 1000");
            let found = entry.parsed(out, |text| text.parse().map_err(|_| wrong(text)));
            spec.oom_score_adj = found.unwrap_or_default();
        }
        "extra_hosts" => spec.hosts = hosts(entry, out),
        "dns" => spec.dns.nameservers = words(entry, out),
        "dns_search" => spec.dns.search = words(entry, out),
        "dns_opt" => spec.dns.options = words(entry, out),
        "group_add" => spec.groups = words(entry, out),
        "post_start" => spec.post_start = hooks(entry, caller, out),
        "pre_stop" => spec.pre_stop = hooks(entry, caller, out),
        _ => return false,
    }
    true
}

/// Reads `logging`.
pub(super) fn logging(field: &Field<'_>, spec: &mut ServiceSpec, out: &mut Diagnostics) {
    let mut driver = LogDriver::default();
    for entry in field.entries(out) {
        match entry.key {
            "driver" => driver.name = entry.text(out).unwrap_or_default(),
            "options" => driver.options = labels(&entry, out),
            _ => {}
        }
    }
    spec.task.log_driver = Some(driver);
}

/// A single word, or a list of words.
fn words(field: &Field<'_>, out: &mut Diagnostics) -> Vec<String> {
    if field.is_list() {
        field.items(out).iter().filter_map(|item| item.word(out)).collect()
    } else {
        field.word(out).into_iter().collect()
    }
}

/// Capabilities in the form that Docker stores, such as `CAP_NET_ADMIN`.
fn capabilities(field: &Field<'_>, out: &mut Diagnostics) -> Vec<String> {
    let whole = |word: String| {
        let word = word.to_ascii_uppercase();
        if word == "ALL" || word.starts_with("CAP_") { word } else { format!("CAP_{word}") }
    };
    words(field, out).into_iter().map(whole).collect()
}

fn ulimit(field: &Field<'_>, out: &mut Diagnostics) -> Ulimit {
    let mut limit = Ulimit { name: field.key.to_owned(), ..Ulimit::default() };
    let bound = |field: &Field<'_>, out: &mut Diagnostics| {
        let wrong = |text: &str| format!("'{text}' is not a whole number, or -1 for unlimited");
        let read =
            |text: &str| text.parse::<i64>().ok().filter(|number| *number >= -1).ok_or_else(|| wrong(text));
        field.parsed(out, read).unwrap_or_default()
    };
    if !field.is_mapping() {
        let both = bound(field, out);
        return Ulimit { soft: both, hard: both, ..limit };
    }
    for entry in field.entries(out) {
        match entry.key {
            "soft" => limit.soft = bound(&entry, out),
            "hard" => limit.hard = bound(&entry, out),
            _ => {}
        }
    }
    limit
}

/// Converts `NAME:ADDRESS` items to lines of a hosts file.
fn hosts(field: &Field<'_>, out: &mut Diagnostics) -> Vec<String> {
    let line = |text: &str| {
        let (name, address) = text.split_once(':').ok_or_else(|| format!("'{text}' is not NAME:ADDRESS"))?;
        let bare = address.trim().trim_start_matches('[').trim_end_matches(']');
        if bare == "host-gateway" {
            return Ok(format!("{bare} {name}"));
        }
        let read = bare.parse::<std::net::IpAddr>().map(|address| format!("{address} {name}"));
        read.map_err(|_| format!("'{address}' is neither an address nor host-gateway"))
    };
    field.items(out).iter().filter_map(|item| item.parsed(out, line)).collect()
}
