//! Converts `ipam` and `driver_opts` of networks.

use std::str::FromStr;

use skep_model::{Invalid, NetworkSpec};

use crate::reader::{Diagnostics, Field};

/// Reads `ipam`: at most one subnet for IPv4 and one for IPv6.
pub(super) fn ipam(field: &Field<'_>, spec: &mut NetworkSpec, out: &mut Diagnostics) {
    for entry in field.entries(out) {
        match entry.key {
            "driver" => {
                if let Some(word) = entry.text(out).filter(|word| word != "default") {
                    entry.warn(out, format!("'{word}' has no effect: Skep assigns addresses itself"));
                }
            }
            "config" => {
                let mut seen = Vec::new();
                for item in &entry.items(out) {
                    let ipv6 = is_ipv6(item);
                    if seen.contains(&ipv6) {
                        item.warn(out, "has no effect: a network has one subnet for IPv4 and one for IPv6");
                        continue;
                    }
                    seen.push(ipv6);
                    if ipv6 { config6(item, spec, out) } else { config(item, spec, out) }
                }
            }
            _ => {}
        }
    }
}

fn config(field: &Field<'_>, spec: &mut NetworkSpec, out: &mut Diagnostics) {
    for entry in field.entries(out) {
        match entry.key {
            "subnet" => spec.subnet = subnet(&entry, out),
            "ip_range" => spec.ip_range = subnet(&entry, out),
            "gateway" => {
                let text = entry.word(out);
                spec.gateway = text.as_ref().and_then(|text| text.parse().ok());
                if let (Some(text), None) = (text, spec.gateway) {
                    entry.refuse(out, format!("'{text}' is not an IPv4 address"));
                }
            }
            _ => {}
        }
    }
}

/// Whether the entry is for IPv6: one of its values contains a colon.
fn is_ipv6(field: &Field<'_>) -> bool {
    let words = field.entries(&mut Diagnostics::default());
    words.iter().any(|entry| entry.word(&mut Diagnostics::default()).is_some_and(|word| word.contains(':')))
}

/// Only the subnet can be set for IPv6, because each IPv6 address is derived from an IPv4 one.
fn config6(field: &Field<'_>, spec: &mut NetworkSpec, out: &mut Diagnostics) {
    for entry in field.entries(out) {
        match entry.key {
            "subnet" => spec.subnet6 = subnet(&entry, out),
            "ip_range" | "gateway" => {
                entry.warn(
                    out,
                    "has no effect: IPv6 addresses are derived from IPv4 ones, so set it for IPv4",
                );
            }
            _ => {}
        }
    }
}

fn subnet<T: FromStr<Err = Invalid>>(field: &Field<'_>, out: &mut Diagnostics) -> Option<T> {
    let read = field.text(out)?.parse::<T>();
    read.inspect_err(|error| field.refuse(out, error.reason.clone())).ok()
}

/// Reads `driver_opts`. For Docker's `encrypted`, any value but `false` and `0` means true.
pub(super) fn driver_opts(field: &Field<'_>, spec: &mut NetworkSpec, out: &mut Diagnostics) {
    for entry in field.entries(out) {
        if entry.key == NetworkSpec::MTU_OPTION {
            spec.options.extend(entry.word(out).map(|bytes| (entry.key.to_owned(), bytes)));
            if spec.mtu().is_none() {
                spec.options.remove(entry.key);
            }
            entry.warn(out, "has no effect: Skep measures the MTU between hosts by itself");
            continue;
        }
        if entry.key != "encrypted" {
            entry.warn(out, "has no effect: networks have only the option 'encrypted'");
            continue;
        }
        let word = if entry.node.is_null() { Some(String::new()) } else { entry.text(out) };
        let Some(word) = word else { continue };
        spec.encrypted = !matches!(word.as_str(), "false" | "0");
        if matches!(word.to_ascii_lowercase().as_str(), "no" | "off" | "false") && spec.encrypted {
            entry.warn(
                out,
                format!("'{word}' turns encryption on, as in Docker: remove the option to turn it off"),
            );
        }
        spec.options.insert("encrypted".into(), word);
    }
}
