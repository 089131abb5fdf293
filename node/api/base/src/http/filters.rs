//! Filters of list calls.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::http::refusal::Refusal;

/// Characters with a special meaning in the regular expressions that Docker accepts for names. Skep only
/// supports `^` and `$`.
const PATTERN_SIGNS: &[char] = &['*', '+', '?', '(', ')', '[', ']', '{', '}', '|', '\\'];

/// The filters of a list call. An object must match one of the values of each key, but all values of label
/// keys.
#[derive(Clone, Debug, Default)]
pub struct Filters(BTreeMap<String, BTreeSet<String>>);

impl Filters {
    /// Parses Docker's JSON: `{"key":{"value":true}}` or `{"key":["value"]}`. Refuses keys that are not in
    /// `known`.
    pub(crate) fn parse(text: &str, known: &[&str]) -> Result<Self, Refusal> {
        if text.is_empty() {
            return Ok(Self::default());
        }
        let read: BTreeMap<String, Value> = serde_json::from_str(text)
            .map_err(|error| Refusal::malformed(format!("invalid filters '{text}': {error}")))?;
        let mut filters = BTreeMap::new();
        for (key, value) in read {
            if !known.contains(&key.as_str()) {
                let known = known.join(", ");
                return Err(Refusal::malformed(format!("invalid filter '{key}': use one of {known}")));
            }
            filters.insert(key.clone(), values_of(&key, value)?);
        }
        Ok(Self(filters))
    }

    /// The values of a key; `None` if there is no filter for it.
    pub fn values(&self, key: &str) -> Option<&BTreeSet<String>> {
        self.0.get(key).filter(|values| !values.is_empty())
    }

    /// Whether any value of the key matches. True if there is no filter for it.
    pub fn any(&self, key: &str, fits: impl Fn(&str) -> bool) -> bool {
        self.values(key).is_none_or(|values| values.iter().any(|value| fits(value)))
    }

    /// Whether an id or name starts with any value of the key.
    pub fn prefix(&self, key: &str, subject: &str) -> bool {
        self.any(key, |value| subject.starts_with(value))
    }

    /// Whether the labels contain every `key` or `key=value` of the filter, and not all those of the filter's
    /// opposite, such as `label!`.
    pub fn labels(&self, key: &str, labels: &BTreeMap<String, String>) -> bool {
        let contained = |wanted: &String| match wanted.split_once('=') {
            Some((name, value)) => labels.get(name).is_some_and(|found| found == value),
            None => labels.contains_key(wanted),
        };
        let opposite = self.values(&format!("{key}!"));
        self.values(key).is_none_or(|wanted| wanted.iter().all(contained))
            && !opposite.is_some_and(|unwanted| unwanted.iter().all(contained))
    }

    /// For a filter whose values are fixed words: refuses other values, and accepts the words in any case.
    pub fn with_words(mut self, key: &str, known: &[&str]) -> Result<Self, Refusal> {
        let Some(values) = self.0.get_mut(key) else { return Ok(self) };
        *values = values.iter().map(|value| value.to_lowercase()).collect();
        match values.iter().find(|value| !known.contains(&value.as_str())) {
            Some(value) => {
                let known = known.join(", ");
                Err(Refusal::malformed(format!("invalid filter '{key}={value}': use one of {known}")))
            }
            None => Ok(self),
        }
    }

    /// The value of a filter that can only be `true` or `false`.
    pub fn switch(&self, key: &str) -> Result<Option<bool>, Refusal> {
        let Some(values) = self.values(key) else { return Ok(None) };
        let words: Vec<&str> = values.iter().map(String::as_str).collect();
        match words[..] {
            ["true" | "1"] => Ok(Some(true)),
            ["false" | "0"] => Ok(Some(false)),
            _ => Err(Refusal::malformed(format!(
                "invalid filter '{key}={}': use true or false",
                words.join(",")
            ))),
        }
    }

    /// Refuses values that are regular expressions in Docker, because they would match nothing here.
    pub fn plain(&self, key: &str) -> Result<(), Refusal> {
        let pattern = self.values(key).and_then(|all| all.iter().find(|value| value.contains(PATTERN_SIGNS)));
        match pattern {
            Some(value) => Err(Refusal::malformed(format!(
                "invalid filter '{key}={value}': patterns are not supported; use a part of the name, with ^ for its \
                 start and $ for its end"
            ))),
            None => Ok(()),
        }
    }
}

/// Whether a name contains a text. `^` ties the text to the start of the name, and `$` to its end.
pub fn fits_part(value: &str, name: &str) -> bool {
    let (start, rest) = value.strip_prefix('^').map_or((false, value), |rest| (true, rest));
    let (end, part) = rest.strip_suffix('$').map_or((false, rest), |part| (true, part));
    match (start, end) {
        (true, true) => name == part,
        (true, false) => name.starts_with(part),
        (false, true) => name.ends_with(part),
        (false, false) => name.contains(part),
    }
}

fn values_of(key: &str, value: Value) -> Result<BTreeSet<String>, Refusal> {
    let wrong =
        || Refusal::malformed(format!("invalid filter '{key}': its values are not a map or list of texts"));
    match value {
        Value::Object(fields) => Ok(fields.into_iter().map(|(name, _)| name).collect()),
        Value::Array(items) => {
            items.into_iter().map(|item| item.as_str().map(str::to_owned).ok_or_else(wrong)).collect()
        }
        _ => Err(wrong()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_forms_are_read_and_others_are_refused() {
        let filters =
            Filters::parse(r#"{"name":{"web":true},"label":["a=b","c"]}"#, &["name", "label"]).unwrap();
        assert!(filters.prefix("name", "web_1") && !filters.prefix("name", "api"));
        let labels =
            |pairs: &[(&str, &str)]| pairs.iter().map(|(k, v)| (k.to_string(), v.to_string())).collect();
        assert!(filters.labels("label", &labels(&[("a", "b"), ("c", "")])));
        assert!(!filters.labels("label", &labels(&[("a", "b")])));
        let refused = Filters::parse(r#"{"colour":["red"]}"#, &["name"]).unwrap_err();
        assert_eq!(refused.message, "invalid filter 'colour': use one of name");
        assert!(Filters::parse("{", &[]).is_err());
        assert!(Filters::parse(r#"{"name":1}"#, &["name"]).is_err());
    }

    #[test]
    fn fixed_words_count_in_any_case() {
        let read =
            |text: &str| Filters::parse(text, &["role"]).unwrap().with_words("role", &["manager", "worker"]);
        assert!(read(r#"{"role":["Manager"]}"#).unwrap().any("role", |role| role == "manager"));
        assert_eq!(
            read(r#"{"role":["boss"]}"#).unwrap_err().message,
            "invalid filter 'role=boss': use one of manager, worker"
        );
        assert!(read("{}").is_ok());
    }

    #[test]
    fn labels_can_be_excluded() {
        let labels = BTreeMap::from([("a".to_owned(), "b".to_owned())]);
        let fits = |text: &str| Filters::parse(text, &["label", "label!"]).unwrap().labels("label", &labels);
        assert!(fits(r#"{"label!":["c"]}"#) && fits(r#"{"label":["a"],"label!":["a=c"]}"#));
        assert!(!fits(r#"{"label!":["a"]}"#) && !fits(r#"{"label!":["a=b"]}"#));
    }

    #[test]
    fn parts_of_names_fit() {
        assert!(fits_part("eb", "web") && fits_part("^web$", "web") && fits_part("b$", "web"));
        assert!(!fits_part("^eb", "web") && !fits_part("^we$", "web"));
        let filters = Filters::parse(r#"{"name":["w.*"]}"#, &["name"]).unwrap();
        assert!(filters.plain("name").is_err());
    }
}
