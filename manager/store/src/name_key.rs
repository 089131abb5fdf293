//! A name as the key of an index.

use std::sync::Arc;

use skep_model::Kind;

/// A kind and a name. Most names fit into the key itself. Searching and copying the index then follows no pointers.
/// The order of keys has no meaning.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum NameKey {
    /// The bytes filled up with zeros, and their number.
    Short(Kind, [u64; 3], u8),
    Long(Kind, Arc<str>),
}

impl NameKey {
    pub(crate) fn new(kind: Kind, name: &str) -> Self {
        let mut words = [[0; 8]; 3];
        let Some(bytes) = words.as_flattened_mut().get_mut(..name.len()) else {
            return Self::Long(kind, name.into());
        };
        bytes.copy_from_slice(name.as_bytes());
        Self::Short(kind, words.map(u64::from_be_bytes), name.len() as u8)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn different_names_have_different_keys() {
        let names = (0..40).flat_map(|length| ["a", "b", "\0"].map(|last| "a".repeat(length) + last));
        let keys = names.flat_map(|name| [Kind::Secret, Kind::Config].map(|kind| NameKey::new(kind, &name)));
        assert_eq!(keys.collect::<BTreeSet<_>>().len(), 40 * 3 * 2);
    }
}
