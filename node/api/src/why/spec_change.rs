//! Describes the differences between two specs of a service.

use serde_json::Value;
use skep_rest::ServiceSpec;

/// Maximum number of differences to list.
const NAMED_MAX: usize = 6;
/// Maximum length of a value, in characters. Longer values are cut.
const VALUE_CHARACTERS_MAX: usize = 60;
/// Characters of a cut value that are shown before the first change.
const CHARACTERS_BEFORE: usize = 20;

/// Lists the changed fields, like `ContainerSpec.Image: web:1 -> web:2`.
pub(crate) fn differences(before: &skep_model::ServiceSpec, after: &skep_model::ServiceSpec) -> Vec<String> {
    let value = |spec| serde_json::to_value(ServiceSpec::from(spec)).unwrap_or_default();
    let mut found = Vec::new();
    compare("", &value(before), &value(after), &mut found);
    found
}

/// The first differences in one line.
pub(crate) fn changes(before: &skep_model::ServiceSpec, after: &skep_model::ServiceSpec) -> String {
    let mut found = differences(before, after);
    let more = found.len().saturating_sub(NAMED_MAX);
    found.truncate(NAMED_MAX);
    if more > 0 {
        found.push(format!("and {more} more"));
    }
    if found.is_empty() { "no visible change".to_owned() } else { found.join(", ") }
}

fn compare(path: &str, before: &Value, after: &Value, found: &mut Vec<String>) {
    if before == after {
        return;
    }
    if let (Value::Object(one), Value::Object(other)) = (before, after) {
        let keys: std::collections::BTreeSet<&String> = one.keys().chain(other.keys()).collect();
        for key in keys {
            let below = if path.is_empty() { key.clone() } else { format!("{path}.{key}") };
            let of = |map: &serde_json::Map<String, Value>| map.get(key).cloned().unwrap_or_default();
            compare(&below, &of(one), &of(other), found);
        }
        return;
    }
    let path = path.strip_prefix("TaskTemplate.").unwrap_or(path);
    let (before, after) = (text_of(before), text_of(after));
    let same = before.chars().zip(after.chars()).take_while(|(one, other)| one == other).count();
    found.push(format!("{path}: {} -> {}", cut(&before, same), cut(&after, same)));
}

fn text_of(value: &Value) -> String {
    match value {
        Value::Null => "nothing".to_owned(),
        Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}

/// The part of a long text around the first character that changed, so that both sides read differently.
fn cut(text: &str, same: usize) -> String {
    let length = text.chars().count();
    if length <= VALUE_CHARACTERS_MAX {
        return text.to_owned();
    }
    let start = same.saturating_sub(CHARACTERS_BEFORE).min(length - VALUE_CHARACTERS_MAX);
    let middle: String = text.chars().skip(start).take(VALUE_CHARACTERS_MAX).collect();
    let (before, after) = (start > 0, start + VALUE_CHARACTERS_MAX < length);
    format!("{}{middle}{}", if before { "..." } else { "" }, if after { "..." } else { "" })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_differs_is_named() {
        let mut before = skep_model::ServiceSpec { name: "web".into(), ..Default::default() };
        before.task.container.image = "web:1".into();
        let mut after = before.clone();
        assert_eq!(changes(&before, &after), "no visible change");
        after.task.container.image = "web:2".into();
        after.labels.insert("a".into(), "b".into());
        assert_eq!(changes(&before, &after), "Labels.a: nothing -> b, ContainerSpec.Image: web:1 -> web:2");
    }

    #[test]
    fn a_long_value_is_cut_around_its_change() {
        let long = |word: &str| format!("{}{word}{}", "a".repeat(100), "z".repeat(100));
        let told = |word: &str| cut(&long(word), 100);
        assert_eq!(told("one"), format!("...{}one{}...", "a".repeat(20), "z".repeat(37)));
        assert_eq!(told("two"), format!("...{}two{}...", "a".repeat(20), "z".repeat(37)));
        assert_eq!(cut("short", 3), "short");
        assert!(cut(&long("x"), 201).ends_with('z'));
    }
}
