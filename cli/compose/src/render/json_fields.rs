//! Takes the fields of a JSON object one by one.

use std::collections::BTreeMap;

use serde_json::{Map, Value};

/// A JSON object from which known fields are taken. Those of an unexpected type stay, like unknown ones.
#[derive(Clone, Debug, Default)]
pub struct JsonFields(Map<String, Value>);

impl JsonFields {
    pub fn new(value: &Value) -> Self {
        Self(value.as_object().cloned().unwrap_or_default())
    }

    /// Takes a field that `read` understands.
    fn take<T>(&mut self, name: &str, read: impl FnOnce(&Value) -> Option<T>) -> Option<T> {
        let found = read(self.0.get(name)?)?;
        self.0.remove(name);
        Some(found)
    }

    /// A text that is not empty.
    pub fn text(&mut self, name: &str) -> Option<String> {
        self.take(name, |value| value.as_str().map(str::to_owned)).filter(|text| !text.is_empty())
    }

    /// A text that is one of these.
    pub(crate) fn one_of(&mut self, name: &str, known: &[&str]) -> Option<String> {
        self.take(name, |value| value.as_str().filter(|text| known.contains(text)).map(str::to_owned))
    }

    /// A whole number, also 0.
    pub(crate) fn number(&mut self, name: &str) -> Option<i64> {
        self.take(name, Value::as_i64)
    }

    /// A whole number other than 0.
    pub(crate) fn some_number(&mut self, name: &str) -> Option<i64> {
        self.number(name).filter(|number| *number != 0)
    }

    /// Removes a number if it is this one.
    pub(crate) fn drop_number(&mut self, name: &str, expected: i64) {
        self.take(name, |value| value.as_i64().filter(|number| *number == expected));
    }

    /// A fraction other than 0.
    pub(crate) fn ratio(&mut self, name: &str) -> Option<f64> {
        self.take(name, Value::as_f64).filter(|number| *number != 0.0)
    }

    pub(crate) fn is_true(&mut self, name: &str) -> bool {
        self.switch(name).unwrap_or_default()
    }

    pub(crate) fn switch(&mut self, name: &str) -> Option<bool> {
        self.take(name, Value::as_bool)
    }

    /// A list of texts. Empty if there is none.
    pub(crate) fn words(&mut self, name: &str) -> Vec<String> {
        let word = |value: &Value| value.as_str().map(str::to_owned);
        self.take(name, |value| value.as_array()?.iter().map(word).collect()).unwrap_or_default()
    }

    /// An object whose values are texts. Empty if there is none.
    pub(crate) fn labels(&mut self, name: &str) -> BTreeMap<String, String> {
        let label = |(key, value): (&String, &Value)| Some((key.clone(), value.as_str()?.to_owned()));
        self.take(name, |value| value.as_object()?.iter().map(label).collect()).unwrap_or_default()
    }

    /// Like `labels`, without those that deploying a stack sets again.
    pub(crate) fn user_labels(&mut self, name: &str) -> BTreeMap<String, String> {
        let mut labels = self.labels(name);
        labels.retain(|key, _| !key.starts_with("com.docker.stack."));
        labels
    }

    /// Removes fields that have no meaning in a stack file.
    pub fn ignore(&mut self, names: &[&str]) {
        for name in names {
            self.0.remove(*name);
        }
    }

    /// Takes a field of any type; null if there is none.
    pub fn remove(&mut self, name: &str) -> Value {
        self.0.remove(name).unwrap_or_default()
    }

    /// Reads an object inside this one. What `read` does not take stays.
    pub fn within<T>(&mut self, name: &str, read: impl FnOnce(&mut Self) -> T) -> T {
        let mut inner = self.0.get(name).map(Self::new).unwrap_or_default();
        let result = read(&mut inner);
        if self.0.get(name).is_some_and(Value::is_object) {
            self.0.insert(name.to_owned(), Value::Object(inner.0));
        }
        result
    }

    /// Whether there is an object with this name.
    pub(crate) fn has(&self, name: &str) -> bool {
        self.0.get(name).is_some_and(Value::is_object)
    }

    /// Reads a list of objects. What `read` does not take stays.
    pub fn each<T>(&mut self, name: &str, mut read: impl FnMut(&mut Self) -> T) -> Vec<T> {
        let mut results = Vec::new();
        for item in self.0.get_mut(name).and_then(Value::as_array_mut).into_iter().flatten() {
            let mut inner = Self::new(item);
            results.push(read(&mut inner));
            if item.is_object() {
                *item = Value::Object(inner.0);
            }
        }
        results
    }

    /// The fields that nobody took.
    pub fn into_value(self) -> Value {
        Value::Object(self.0)
    }

    /// The paths and values of the fields that nobody took, without empty ones.
    pub(crate) fn left(&self) -> Vec<String> {
        let mut found = Vec::new();
        collect(&Value::Object(self.0.clone()), "", &mut found);
        found
    }
}

fn collect(value: &Value, path: &str, found: &mut Vec<String>) {
    match value {
        Value::Object(fields) => {
            let dot = if path.is_empty() { "" } else { "." };
            fields.iter().for_each(|(name, value)| collect(value, &format!("{path}{dot}{name}"), found));
        }
        Value::Array(items) => items.iter().for_each(|item| collect(item, path, found)),
        Value::Null | Value::Bool(false) => {}
        Value::String(text) if text.is_empty() => {}
        Value::Number(number) if number.as_f64() == Some(0.0) => {}
        other => found.push(format!("{path} = {other}")),
    }
}
