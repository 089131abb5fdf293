//! Converts `ports`.

use skep_model::{PortConfig, PortMode, Protocol};

use crate::reader::{Diagnostics, Field};
use crate::words::parse_address;

pub(super) fn ports(field: &Field<'_>, out: &mut Diagnostics) -> Vec<PortConfig> {
    field.items(out).iter().filter_map(|item| port_config(item, out)).collect()
}

fn port_config(item: &Field<'_>, out: &mut Diagnostics) -> Option<PortConfig> {
    let (mut target, mut published, mut protocol) = (None, 0, Protocol::Tcp);
    let (mut mode, mut address) = (PortMode::Ingress, None);
    let before = out.all.len();
    for entry in item.entries(out) {
        match entry.key {
            "target" => target = port(&entry, out),
            "published" => published = port(&entry, out).unwrap_or_default(),
            "protocol" => {
                let read = |word: &str| word.to_ascii_lowercase().parse().map_err(|error| format!("{error}"));
                let found = entry.parsed(out, read);
                protocol = found.unwrap_or_default();
            }
            "mode" => mode = port_mode(&entry, out),
            "host_ip" if entry.node.scalar().is_some_and(|it| it.text.is_empty()) => {}
            "host_ip" => address = entry.parsed(out, parse_address).flatten(),
            _ => {}
        }
    }
    if target.is_none() && out.all.len() == before {
        item.refuse(out, "the port in the container is missing: add 'target: PORT'");
    }
    Some(PortConfig { protocol, target: target?, published, mode, address })
}

fn port(field: &Field<'_>, out: &mut Diagnostics) -> Option<u16> {
    let number = field.number(out)?;
    let port = u16::try_from(number).ok();
    if port.is_none() {
        field.refuse(out, format!("{number} is not a port from 1 to 65535"));
    }
    port
}

fn port_mode(field: &Field<'_>, out: &mut Diagnostics) -> PortMode {
    match field.text(out).as_deref() {
        None | Some("ingress") => PortMode::Ingress,
        Some("host") => PortMode::Host,
        Some(other) => {
            field.refuse(out, format!("'{other}' is not a mode: use ingress or host"));
            PortMode::Ingress
        }
    }
}
