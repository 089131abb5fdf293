//! `--filter` flags and their JSON form in API queries.

use std::collections::BTreeMap;

use crate::failure::Failure;

/// List filters, sent as Docker's JSON: `{"name":{"web":true}}`.
#[derive(Clone, Debug, Default)]
pub struct Filters(BTreeMap<String, BTreeMap<String, bool>>);

impl Filters {
    /// Parses words of the form `KEY=VALUE`.
    pub fn parse(words: &[String]) -> Result<Self, Failure> {
        let mut filters = Self::default();
        for word in words {
            let Some((key, value)) = word.split_once('=') else {
                return Err(Failure::Invalid(format!("'{word}' is not a filter: use KEY=VALUE")));
            };
            filters.add(key.trim(), value.trim());
        }
        Ok(filters)
    }

    pub fn add(&mut self, key: &str, value: &str) {
        self.0.entry(key.to_owned()).or_default().insert(value.to_owned(), true);
    }

    #[must_use]
    pub fn with(mut self, key: &str, value: &str) -> Self {
        self.add(key, value);
        self
    }

    /// Limits the list to the objects of one stack.
    #[must_use]
    pub fn with_stack(self, name: &str) -> Self {
        self.with("label", &format!("{}={name}", skep_model::STACK_LABEL))
    }

    /// The filters as JSON; `None` if there are none.
    pub fn json(&self) -> Option<String> {
        if self.0.is_empty() { None } else { serde_json::to_string(&self.0).ok() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn filters_are_dockers_json() {
        let filters = Filters::parse(&["name=web".into(), "label=a=b".into(), "name=api".into()]).unwrap();
        assert_eq!(filters.json().unwrap(), r#"{"label":{"a=b":true},"name":{"api":true,"web":true}}"#);
        assert!(Filters::parse(&["name".into()]).is_err());
        assert!(Filters::default().json().is_none());
    }
}
