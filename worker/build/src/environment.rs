//! The environment variables of an image.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize, Serializer};

/// Variables in the order in which they were first set. In JSON, it is a list of `NAME=VALUE`.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(from = "Vec<String>")]
pub(crate) struct Environment {
    entries: Vec<String>,
    /// The index of the first entry with each name.
    places: BTreeMap<String, usize>,
}

impl Environment {
    pub(crate) fn get(&self, name: &str) -> Option<&str> {
        Some(self.entries.get(*self.places.get(name)?)?.split_once('=')?.1)
    }

    pub(crate) fn set(&mut self, name: &str, value: &str) {
        let entry = format!("{name}={value}");
        let place = *self.places.entry(name.to_owned()).or_insert(self.entries.len());
        match self.entries.get_mut(place) {
            Some(old) => *old = entry,
            None => self.entries.push(entry),
        }
    }

    /// The names with their values.
    pub(crate) fn pairs(&self) -> impl Iterator<Item = (&str, &str)> {
        self.entries.iter().map(|entry| entry.split_once('=').unwrap_or((entry, "")))
    }
}

impl From<Vec<String>> for Environment {
    fn from(entries: Vec<String>) -> Self {
        let mut places = BTreeMap::new();
        for (index, entry) in entries.iter().enumerate() {
            places.entry(entry.split('=').next().unwrap_or_default().to_owned()).or_insert(index);
        }
        Self { entries, places }
    }
}

impl Serialize for Environment {
    fn serialize<S: Serializer>(&self, out: S) -> Result<S::Ok, S::Error> {
        self.entries.serialize(out)
    }
}
