//! Expands the items of `ports`.

use skep_model::{PortConfig, PortMode};

use super::LoadOptions;
use crate::problem::Diagnostics;
use crate::words::parse_ports;
use crate::yaml::{Node, NodeKind, Scalar};

/// The most values in the long form of one port.
const VALUES_PER_PORT: usize = 5;

/// Expands short items of `ports`. A range becomes one item for each port.
pub(super) fn ports(node: &mut Node, options: LoadOptions<'_>, path: &str, out: &mut Diagnostics) {
    let NodeKind::Sequence(items) = &mut node.kind else { return };
    let mut all = Vec::new();
    for (index, item) in std::mem::take(items).into_iter().enumerate() {
        let text = item.scalar().map(Scalar::in_decimal);
        match text.filter(|text| !options.is_open(text)).map(|text| parse_ports(&text)) {
            None => all.push(item),
            Some(Ok(ports)) => {
                if !out.spend(item.at, path, ports.len() * VALUES_PER_PORT, 0) {
                    return;
                }
                all.extend(ports.iter().map(|port| long(&item, port)));
            }
            Some(Err(message)) => out.refuse(item.at, &format!("{path}[{index}]"), message),
        }
    }
    *items = all;
}

fn long(item: &Node, port: &PortConfig) -> Node {
    let mode = if port.mode == PortMode::Host { "host" } else { "ingress" };
    let mut entries = vec![("target", Node::plain(item.at, port.target.to_string()))];
    if port.published != 0 {
        entries.push(("published", Node::plain(item.at, port.published.to_string())));
    }
    entries.push(("protocol", Node::text(item.at, port.protocol.to_string())));
    entries.push(("mode", Node::text(item.at, mode)));
    if let Some(address) = port.address {
        entries.push(("host_ip", Node::text(item.at, address.to_string())));
    }
    Node::mapping(item.at, entries)
}
