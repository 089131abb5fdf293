//! Placement constraints, such as `node.role == manager`.

use std::fmt;
use std::net::IpAddr;
use std::str::FromStr;

use crate::{Invalid, Node, NodeRole, ServiceSpec};

/// A condition on nodes for placing tasks: `key == value` or `key != value`.
///
/// The grammar is Docker Swarm's. Values are compared as a whole, ignoring case. A label that a node does not
/// have counts as empty. No node meets a constraint with an unknown key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Constraint {
    /// The property of the node that is compared.
    pub subject: NodeProperty,
    /// True for `==`, false for `!=`.
    pub equal: bool,
    /// The value to compare with.
    pub value: String,
    key: String,
}

/// A property of nodes that constraints can use.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NodeProperty {
    /// `node.id`.
    Id,
    /// `node.hostname`.
    Hostname,
    /// `node.ip`; the value is an address or a subnet.
    Ip,
    /// `node.role`: `manager` or `worker`.
    Role,
    /// `node.platform.os`.
    Os,
    /// `node.platform.arch`.
    Architecture,
    /// `node.labels.K`, a label set by the operator.
    NodeLabel(String),
    /// `engine.labels.K`, a label set when the node's daemon was started.
    EngineLabel(String),
    /// An unknown key.
    Unknown,
}

impl NodeProperty {
    /// The property with this name. Case is ignored, except in label names.
    pub fn of(key: &str) -> Self {
        let after = |prefix: &str| {
            let head = key.get(..prefix.len())?;
            head.eq_ignore_ascii_case(prefix).then(|| key[prefix.len()..].to_owned())
        };
        if let Some(label) = after("node.labels.") {
            return Self::NodeLabel(label);
        }
        if let Some(label) = after("engine.labels.") {
            return Self::EngineLabel(label);
        }
        match key.to_ascii_lowercase().as_str() {
            "node.id" => Self::Id,
            "node.hostname" => Self::Hostname,
            "node.ip" => Self::Ip,
            "node.role" => Self::Role,
            "node.platform.os" => Self::Os,
            "node.platform.arch" => Self::Architecture,
            _ => Self::Unknown,
        }
    }

    /// The value of the label on a node, empty if the node does not have it. None if this is not a label.
    pub fn label<'a>(&self, node: &'a Node) -> Option<&'a str> {
        let labels = match self {
            Self::NodeLabel(label) => node.spec.labels.get(label),
            Self::EngineLabel(label) => node.description.engine_labels.get(label),
            _ => return None,
        };
        Some(labels.map_or("", String::as_str))
    }
}

impl Constraint {
    /// A warning for a constraint that no node can meet because its key is unknown. Docker Swarm accepts these.
    pub fn warning(&self) -> Option<String> {
        if self.subject != NodeProperty::Unknown {
            return None;
        }
        Some(format!(
            "no node can meet the constraint '{self}', so the tasks will stay pending: use node.id, \
             node.hostname, node.ip, node.role, node.platform.os, node.platform.arch, node.labels.NAME or \
             engine.labels.NAME"
        ))
    }

    /// Whether the node meets the constraint.
    pub fn is_met_by(&self, node: &Node) -> bool {
        let same = |text: &str| text.eq_ignore_ascii_case(&self.value);
        let equal = match &self.subject {
            NodeProperty::Id => same(&node.id.to_string()),
            NodeProperty::Hostname => same(&node.description.hostname),
            NodeProperty::Ip => match is_within(&node.status.address, &self.value) {
                Some(within) => within,
                None => return false,
            },
            NodeProperty::Role => same(&node.role.to_string()),
            NodeProperty::Os => same(&node.description.os),
            NodeProperty::Architecture => same(&node.description.architecture),
            label @ (NodeProperty::NodeLabel(_) | NodeProperty::EngineLabel(_)) => {
                same(label.label(node).unwrap_or_default())
            }
            NodeProperty::Unknown => return false,
        };
        equal == self.equal
    }
}

/// Whether `address` equals `range` or lies in it; none if one of them is malformed.
fn is_within(address: &str, range: &str) -> Option<bool> {
    let address: IpAddr = address.parse().ok()?;
    let Some((network, bits)) = range.split_once('/') else {
        return Some(address == range.parse::<IpAddr>().ok()?);
    };
    let network: IpAddr = network.parse().ok()?;
    let bits: u32 = bits.parse().ok()?;
    match (address, network) {
        (IpAddr::V4(address), IpAddr::V4(network)) if bits <= 32 => {
            let mask = u32::MAX.checked_shl(32 - bits).unwrap_or(0);
            Some(address.to_bits() & mask == network.to_bits() & mask)
        }
        (IpAddr::V6(address), IpAddr::V6(network)) if bits <= 128 => {
            let mask = u128::MAX.checked_shl(128 - bits).unwrap_or(0);
            Some(address.to_bits() & mask == network.to_bits() & mask)
        }
        (IpAddr::V4(_), IpAddr::V6(_)) | (IpAddr::V6(_), IpAddr::V4(_)) => Some(false),
        _ => None,
    }
}

impl FromStr for Constraint {
    type Err = Invalid;

    fn from_str(text: &str) -> Result<Self, Invalid> {
        let wrong = |reason: String| Err(Invalid::new("constraints", format!("'{text}': {reason}")));
        let equal = text.contains("==");
        let operator = if equal { "==" } else { "!=" };
        let Some((key, value)) = text.split_once(operator) else {
            return wrong("constraint expected one operator from ==, !=".into());
        };
        let key = key.trim();
        let value = value.trim();
        if !is_key(key) {
            return wrong(format!("key '{key}' is invalid"));
        }
        if !is_value(value) {
            return wrong(format!("value '{value}' is invalid"));
        }
        let subject = NodeProperty::of(key);
        Ok(Self { subject, equal, value: value.to_owned(), key: key.to_owned() })
    }
}

impl fmt::Display for Constraint {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let operator = if self.equal { "==" } else { "!=" };
        write!(out, "{} {operator} {}", self.key, self.value)
    }
}

impl ServiceSpec {
    /// Whether its constraints keep it off nodes with this role. A global service is meant to follow the roles.
    pub fn excludes_role(&self, role: NodeRole) -> bool {
        let mut constraints =
            self.task.placement.constraints.iter().filter_map(|text| text.parse::<Constraint>().ok());
        !self.mode.is_global()
            && constraints.any(|own| {
                own.subject == NodeProperty::Role
                    && own.value.eq_ignore_ascii_case(&role.to_string()) != own.equal
            })
    }
}

fn is_key(key: &str) -> bool {
    let first = key.chars().next().is_some_and(|c| c.is_ascii_alphabetic() || c == '_');
    first && key.len() > 1 && key.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c))
}

fn is_value(value: &str) -> bool {
    let known =
        |c: char| c.is_ascii_alphanumeric() || c.is_ascii_whitespace() || ":-_.*()?+[]\\^$|/".contains(c);
    !value.is_empty() && value.chars().all(known)
}

#[cfg(test)]
#[path = "constraint_test.rs"]
mod tests;
