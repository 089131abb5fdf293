//! Converts `deploy.placement`.

use skep_model::{Constraint, NodeProperty, Placement};

use crate::reader::{Diagnostics, Field};

pub(super) fn placement(field: &Field<'_>, out: &mut Diagnostics) -> Placement {
    let mut placement = Placement::default();
    for entry in field.entries(out) {
        match entry.key {
            "constraints" => {
                for item in entry.items(out) {
                    placement.constraints.extend(constraint(&item, out));
                }
            }
            "preferences" => {
                for item in entry.items(out) {
                    placement.spread.extend(preference(&item, out));
                }
            }
            "max_replicas_per_node" => {
                placement.max_replicas_per_node = entry.number(out).unwrap_or_default();
            }
            _ => {}
        }
    }
    placement
}

fn constraint(item: &Field<'_>, out: &mut Diagnostics) -> Option<String> {
    let read = |text: &str| {
        let constraint = text.parse::<Constraint>().map_err(|error| error.reason)?;
        Ok((text.to_owned(), constraint.warning()))
    };
    let (text, warning) = item.parsed(out, read)?;
    if let Some(warning) = warning {
        item.warn(out, warning);
    }
    Some(text)
}

/// Reads a preference. One that names no property of nodes has no effect, as in Docker Swarm.
fn preference(item: &Field<'_>, out: &mut Diagnostics) -> Option<String> {
    let spread = item.entries(out).into_iter().find(|entry| entry.key == "spread")?;
    let text = spread.text(out)?;
    if NodeProperty::of(&text) == NodeProperty::Unknown {
        spread.warn(out, format!("'{text}' has no effect: use node.labels.NAME or engine.labels.NAME"));
        return None;
    }
    Some(text)
}
