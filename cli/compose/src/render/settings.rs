//! Walks the table of settings, and takes each one out of the JSON.

use skep_model::{Compound, JsonField, Labels, SettingRow};

use super::json_fields::JsonFields;

/// Where a setting is in a Compose file and in the JSON.
#[derive(Clone, Copy, Debug)]
pub struct ComposeKey<'a> {
    /// With dots between levels, e.g. `deploy.update_config.delay`.
    pub path: &'a str,
    /// The same for its field, e.g. `UpdateConfig.Delay`.
    pub json_path: &'a str,
    pub row: &'static SettingRow,
}

/// The value of a setting, with its unit.
#[derive(Debug)]
pub enum ComposeValue<'a> {
    Text(String),
    Switch(bool),
    Number(i64),
    Nanoseconds(i64),
    Bytes(i64),
    NanoCpus(i64),
    Ratio(f64),
    Percent(f64),
    List(Vec<String>),
    Command(Vec<String>),
    Variables(Vec<String>),
    Map(Labels),
    /// The caller takes it out of this object, where it has this name. It may be missing.
    Custom(Compound, &'a mut JsonFields, &'static str),
}

type Output<'a> = &'a mut dyn FnMut(ComposeKey<'_>, ComposeValue<'_>);

/// Passes on each of these settings that is set, in the order of the table. What has no row stays in `json`.
pub fn render(rows: &'static [SettingRow], json: &mut JsonFields, out: Output<'_>) {
    render_below(rows, "", "", json, out);
}

fn render_below(
    rows: &'static [SettingRow],
    parent: &str,
    object: &str,
    json: &mut JsonFields,
    out: Output<'_>,
) {
    for row in rows {
        let path = join(parent, row.key);
        let Some(name) = row.json.name() else {
            render_below(row.parts, &path, object, json, out);
            continue;
        };
        let json_path = join(object, name);
        let key = ComposeKey { path: &path, json_path: &json_path, row };
        match name.split_once('.') {
            Some((outer, name)) => json.within(outer, |json| render_field(key, name, json, out)),
            None => render_field(key, name, json, out),
        }
    }
}

fn render_field(key: ComposeKey<'_>, name: &'static str, json: &mut JsonFields, out: Output<'_>) {
    let filled = |words: Vec<String>| (!words.is_empty()).then_some(words);
    let map = |map: Labels| (!map.is_empty()).then_some(ComposeValue::Map(map));
    let value = match key.row.json {
        JsonField::Text(_) => json.text(name).map(ComposeValue::Text),
        JsonField::Switch(_) => json.is_true(name).then_some(ComposeValue::Switch(true)),
        JsonField::OptionalSwitch(_) => json.switch(name).map(ComposeValue::Switch),
        JsonField::Number(_) => json.some_number(name).map(ComposeValue::Number),
        JsonField::OptionalNumber(_) => json.number(name).map(ComposeValue::Number),
        JsonField::Duration(_) => json.some_number(name).map(ComposeValue::Nanoseconds),
        JsonField::OptionalDuration(_) => json.number(name).map(ComposeValue::Nanoseconds),
        JsonField::Bytes(_) => json.some_number(name).map(ComposeValue::Bytes),
        JsonField::Cpus(_) => json.some_number(name).map(ComposeValue::NanoCpus),
        JsonField::Ratio(_) => json.ratio(name).map(ComposeValue::Ratio),
        JsonField::Percent(_) => json.ratio(name).map(ComposeValue::Percent),
        JsonField::List(_) => filled(json.words(name)).map(ComposeValue::List),
        JsonField::Command(_) => filled(json.words(name)).map(ComposeValue::Command),
        JsonField::Variables(_) => filled(json.words(name)).map(ComposeValue::Variables),
        JsonField::Map(_) => map(json.labels(name)),
        JsonField::Labels(_) => map(json.user_labels(name)),
        JsonField::Custom(_, compound) => Some(ComposeValue::Custom(compound, json, name)),
        JsonField::Object(_) => {
            return json.within(name, |json| render_below(key.row.parts, key.path, key.json_path, json, out));
        }
        JsonField::Inline | JsonField::Elsewhere => None,
    };
    if let Some(value) = value {
        out(key, value);
    }
}

fn join(parent: &str, name: &str) -> String {
    let dot = if parent.is_empty() || name.is_empty() { "" } else { "." };
    format!("{parent}{dot}{name}")
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::strategy::ValueTree;
    use proptest::test_runner::TestRunner;
    use skep_model::{SERVICE_SETTINGS, ServiceSpec};

    /// The compiler cannot check these names.
    #[test]
    fn the_json_has_every_field_that_a_row_names() {
        let mut names = Vec::new();
        let mut rows = Vec::from_iter(SERVICE_SETTINGS);
        while let Some(row) = rows.pop() {
            names.extend(row.json.name().into_iter().flat_map(|name| name.split('.')));
            rows.extend(row.parts);
        }
        let mut runner = TestRunner::deterministic();
        for _ in 0..64 {
            let spec = any::<ServiceSpec>().new_tree(&mut runner).unwrap().current();
            let json = serde_json::to_string(&skep_rest::ServiceSpec::from(&spec)).unwrap();
            names.retain(|name| !json.contains(&format!("\"{name}\":")));
            if names.is_empty() {
                return;
            }
        }
        panic!("no spec has {names:?}");
    }
}
