//! Resource limits and reservations, including generic resources such as GPUs.

use crate::Invalid;

/// Resource limits and reservations of a task.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Resources {
    /// The most that the task may use.
    pub limits: Limits,
    /// What its node reserves for it.
    pub reservations: Reservations,
}

/// Upper limits; zero means unlimited.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Limits {
    /// Billionths of a CPU.
    pub nano_cpus: u64,
    pub memory_bytes: u64,
    /// Number of processes and threads.
    pub pids: u64,
    /// Bytes of swap in addition to the memory limit; no effect without a memory limit. None means as much as
    /// memory, `Some(-1)` unlimited, and `Some(0)` no swap.
    pub swap_bytes: Option<i64>,
}

/// What the scheduler subtracts from a node's free resources; zero means nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct Reservations {
    /// Billionths of a CPU.
    pub nano_cpus: u64,
    pub memory_bytes: u64,
    /// Generic resources, such as GPUs.
    pub generic: Vec<GenericCount>,
}

/// An amount of a generic resource whose kind the operator named, e.g. two of `GPU`.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct GenericCount {
    pub kind: String,
    /// How many.
    pub count: u64,
}

/// Generic resources of one kind, either counted or named.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct GenericResource {
    pub kind: String,
    /// The amount, or the name of one item.
    pub value: GenericValue,
}

/// Counted or named resources.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub enum GenericValue {
    /// This many interchangeable items.
    Discrete(u64),
    /// The item with this name.
    Named(String),
}

impl GenericResource {
    /// Parses the operator's list of a node's generic resources: `KIND=NUMBER`, or `KIND=NAME` once for each
    /// named item.
    ///
    /// # Errors
    /// If an entry is malformed, or if a kind is both counted and named, counted twice, or has the same name
    /// twice.
    pub fn list(texts: &[String]) -> Result<Vec<Self>, Invalid> {
        let mut all: Vec<Self> = Vec::new();
        for text in texts {
            let wrong =
                |reason: &str| Err(Invalid::new("node-generic-resource", format!("'{text}': {reason}")));
            let Some((kind, value)) = text.split_once('=') else {
                return wrong("write KIND=NUMBER or KIND=NAME, e.g. GPU=2");
            };
            let plain = |word: &str| {
                let known = |c: char| c.is_ascii_alphanumeric() || "-_./:".contains(c);
                !word.is_empty() && word.chars().all(known)
            };
            if !plain(kind) || !plain(value) {
                return wrong("use only letters, digits and -_./: in kinds and names");
            }
            let value =
                value.parse().map_or_else(|_| GenericValue::Named(value.to_owned()), GenericValue::Discrete);
            let resource = Self { kind: kind.to_owned(), value };
            let is_named = |item: &Self| matches!(item.value, GenericValue::Named(_));
            let can_coexist = |other: &Self| is_named(&resource) && is_named(other) && *other != resource;
            if all.iter().any(|other| other.kind == resource.kind && !can_coexist(other)) {
                return wrong("give a kind either one number or different names");
            }
            all.push(resource);
        }
        Ok(all)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_node_has_is_a_number_or_names() {
        let list = |texts: &[&str]| {
            GenericResource::list(&texts.iter().map(ToString::to_string).collect::<Vec<_>>())
        };
        let named =
            |name: &str| GenericResource { kind: "GPU".into(), value: GenericValue::Named(name.into()) };
        let number = GenericResource { kind: "SSD".into(), value: GenericValue::Discrete(3) };
        assert_eq!(list(&["GPU=a", "SSD=3", "GPU=b"]).unwrap(), [named("a"), number, named("b")]);
        for wrong in [
            &["GPU"][..],
            &["=1"],
            &["GPU="],
            &["GPU=1", "GPU=a"],
            &["GPU=1", "GPU=2"],
            &["GPU=a", "GPU=a"],
            &["G U=1"],
        ] {
            assert!(list(wrong).is_err(), "{wrong:?}");
        }
    }
}
