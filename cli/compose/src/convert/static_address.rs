//! Converts `ipv4_address`.

use std::net::Ipv4Addr;

use skep_model::{ADDRESSES_LABEL, ServiceSpec};

use crate::Dialect;
use crate::problem::Diagnostics;
use crate::reader::Field;

/// Reads the addresses in a service's `networks`.
pub(super) fn static_addresses(
    networks: &Field<'_>,
    spec: &mut ServiceSpec,
    dialect: Dialect,
    out: &mut Diagnostics,
) {
    let mut addresses = Vec::new();
    for network in networks.entries(out) {
        let entries = network.entries(out);
        let Some(field) = entries.iter().find(|entry| entry.key == "ipv4_address") else { continue };
        let Some(text) =
            field.node.scalar().map(|it| &it.text).filter(|text| !text.is_empty() && !field.node.is_null())
        else {
            continue;
        };
        if dialect == Dialect::Stack {
            field.warn(out, "has no effect: only skep up gives static addresses; use the service's name");
        } else if !spec.runs_one_task() {
            field.warn(
                out,
                "has no effect: it needs one replica and 'order: stop-first' in deploy.update_config",
            );
        } else if text.parse::<Ipv4Addr>().is_err() {
            field.warn(out, format!("has no effect: '{text}' is not an IPv4 address"));
        } else {
            addresses.push(text.clone());
        }
    }
    addresses.sort();
    spec.labels.extend((!addresses.is_empty()).then(|| (ADDRESSES_LABEL.into(), addresses.join(","))));
}
