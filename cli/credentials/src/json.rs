//! JSON whose objects keep the order of their keys.

use indexmap::IndexMap;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// A JSON value. Keeping the order means that writing a file only changes what was meant to change.
#[derive(Debug, Serialize, Deserialize)]
#[serde(untagged)]
pub(crate) enum Json {
    Object(IndexMap<String, Json>),
    List(Vec<Json>),
    Scalar(Value),
}

impl Json {
    pub(crate) fn empty_object() -> Self {
        Self::Object(IndexMap::new())
    }

    pub(crate) fn text(&self) -> Option<&str> {
        if let Self::Scalar(value) = self { value.as_str() } else { None }
    }

    pub(crate) fn get(&self, key: &str) -> Option<&Self> {
        if let Self::Object(object) = self { object.get(key) } else { None }
    }

    /// The keys of the object at this key; none if there is no object.
    pub(crate) fn keys_in(&self, key: &str) -> Vec<&str> {
        let Some(Self::Object(object)) = self.get(key) else { return Vec::new() };
        object.keys().map(String::as_str).collect()
    }

    /// The value of a key. A missing key is added at the end, and a value that is not an object becomes one.
    pub(crate) fn entry(&mut self, key: &str) -> &mut Self {
        if !matches!(self, Self::Object(_)) {
            *self = Self::empty_object();
        }
        let Self::Object(object) = self else { return self };
        object.entry(key.to_owned()).or_insert(Self::Scalar(Value::Null))
    }

    /// Sets a text. An empty text removes the key.
    pub(crate) fn set(&mut self, key: &str, text: &str) {
        if text.is_empty() {
            self.remove(|name| name == key);
        } else {
            *self.entry(key) = Self::Scalar(text.into());
        }
    }

    pub(crate) fn remove(&mut self, is_meant: impl Fn(&str) -> bool) {
        if let Self::Object(object) = self {
            object.retain(|name, _| !is_meant(name));
        }
    }
}
