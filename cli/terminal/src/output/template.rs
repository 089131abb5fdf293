//! Templates for `--format`: those of Go, with the functions that Docker adds.

use std::collections::BTreeMap;
use std::sync::Arc;

use gotmpl::{MissingKey, TemplateError, Value as DataFlags};
use serde_json::Value;
use skep_client::Failure;

/// A parsed template. `\t` and `\n` in its text stand for tab and newline.
pub struct Template(gotmpl::Template);

impl std::fmt::Debug for Template {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.write_str("Template(..)")
    }
}

impl Template {
    /// Parses a template. A field that the data does not have gives `<no value>`.
    pub fn parse(text: &str) -> Result<Self, Failure> {
        Self::new(text, MissingKey::Invalid)
    }

    /// The same, but a field that the data does not have is an error.
    pub(crate) fn strict(text: &str) -> Result<Self, Failure> {
        Self::new(text, MissingKey::Error)
    }

    fn new(text: &str, missing: MissingKey) -> Result<Self, Failure> {
        let text = text.replace("\\t", "\t").replace("\\n", "\n");
        // In Docker, this is a method of rows.
        let text = text.replace(".Label \"", "label . \"");
        let template = gotmpl::Template::new("")
            .missing_key(missing)
            .func("json", |args| first(args).map(|value| json(value).to_string().into()))
            .func("lower", |args| word(args, 0).map(|text| text.to_lowercase().into()))
            .func("upper", |args| word(args, 0).map(|text| text.to_uppercase().into()))
            .func("title", |args| word(args, 0).map(|text| super::capitalised(text).into()))
            .func("split", |args| {
                Ok(DataFlags::List(word(args, 0)?.split(word(args, 1)?).map(DataFlags::from).collect()))
            })
            .func("join", join)
            .func("pad", pad)
            .func("truncate", truncate)
            .func("label", label);
        let parsed = template.parse(&text).map_err(|error| error.to_string());
        let parsed = parsed.and_then(|parsed| blocks_end(&text).map(|()| Self(parsed)));
        parsed.map_err(|reason| Failure::Invalid(format!("the template '{text}' cannot be read: {reason}")))
    }

    /// Fills in a value.
    pub fn render(&self, value: &Value) -> Result<String, Failure> {
        self.0.execute_to_string(&data(value)).map_err(|error| match error {
            TemplateError::MissingKey { key, .. } => {
                let known =
                    value.as_object().map(|fields| fields.keys().map(String::as_str).collect::<Vec<_>>());
                let known = known.unwrap_or_default().join(", ");
                Failure::Invalid(format!("the template uses '.{key}', which does not exist: use {known}"))
            }
            other => Failure::Invalid(format!("cannot render the template: {other}")),
        })
    }
}

/// Checks that every block has an end, which gotmpl does not.
fn blocks_end(text: &str) -> Result<(), String> {
    let mut open = 0_usize;
    for action in text.split("{{").skip(1) {
        match action.trim_start_matches(['-', ' ']).split([' ', '}', '-']).next() {
            Some("if" | "range" | "with" | "block" | "define") => open += 1,
            Some("end") => open = open.checked_sub(1).ok_or("unexpected {{end}}")?,
            _ => {}
        }
    }
    if open == 0 { Ok(()) } else { Err("an {{end}} is missing".to_owned()) }
}

fn data(value: &Value) -> DataFlags {
    match value {
        Value::Null => DataFlags::Nil,
        Value::Bool(flag) => DataFlags::Bool(*flag),
        Value::String(text) => DataFlags::String(text.as_str().into()),
        Value::Number(number) => match (number.as_i64(), number.as_u64()) {
            (Some(number), _) => DataFlags::Int(number),
            (None, Some(number)) => DataFlags::Uint(number),
            (None, None) => DataFlags::Float(number.as_f64().unwrap_or_default()),
        },
        Value::Array(items) => DataFlags::List(items.iter().map(data).collect()),
        Value::Object(fields) => {
            let fields = fields.iter().map(|(key, value)| (Arc::from(key.as_str()), data(value)));
            DataFlags::Map(Arc::new(fields.collect::<BTreeMap<_, _>>()))
        }
    }
}

fn json(data: &DataFlags) -> Value {
    match data {
        DataFlags::Bool(flag) => (*flag).into(),
        DataFlags::Int(number) => (*number).into(),
        DataFlags::Uint(number) => (*number).into(),
        DataFlags::Float(number) => (*number).into(),
        DataFlags::String(text) => (**text).into(),
        DataFlags::List(items) => items.iter().map(json).collect(),
        DataFlags::Map(fields) => fields.iter().map(|(key, value)| (key.to_string(), json(value))).collect(),
        DataFlags::Nil | DataFlags::Function(_) => Value::Null,
    }
}

fn first(args: &[DataFlags]) -> Result<&DataFlags, TemplateError> {
    args.first().ok_or_else(|| TemplateError::Exec("a value is missing".into()))
}

fn word(args: &[DataFlags], index: usize) -> Result<&str, TemplateError> {
    let wrong = || TemplateError::Exec(format!("argument {} must be a string", index + 1));
    args.get(index).and_then(DataFlags::as_str).ok_or_else(wrong)
}

fn number(args: &[DataFlags], index: usize) -> Result<usize, TemplateError> {
    let wrong = || TemplateError::Exec(format!("argument {} must be a number", index + 1));
    args.get(index)
        .and_then(DataFlags::as_int)
        .and_then(|number| u16::try_from(number).ok())
        .map(usize::from)
        .ok_or_else(wrong)
}

fn join(args: &[DataFlags]) -> Result<DataFlags, TemplateError> {
    let separator = word(args, 1)?;
    match first(args)? {
        DataFlags::List(items) => {
            Ok(items.iter().map(ToString::to_string).collect::<Vec<_>>().join(separator).into())
        }
        DataFlags::Nil => Ok("".into()),
        _ => Err(TemplateError::Exec("only a list can be joined".into())),
    }
}

/// Puts this many spaces before and after a text that is not empty.
fn pad(args: &[DataFlags]) -> Result<DataFlags, TemplateError> {
    let (text, before, after) = (word(args, 0)?, number(args, 1)?, number(args, 2)?);
    let padded = format!("{}{text}{}", " ".repeat(before), " ".repeat(after));
    Ok(if text.is_empty() { "".into() } else { padded.into() })
}

fn truncate(args: &[DataFlags]) -> Result<DataFlags, TemplateError> {
    Ok(word(args, 0)?.chars().take(number(args, 1)?).collect::<String>().into())
}

/// The value of one label of a row, whose labels are a text like `a=1,b=2`.
fn label(args: &[DataFlags]) -> Result<DataFlags, TemplateError> {
    let labels = first(args)?.field("Labels").and_then(DataFlags::as_str).unwrap_or_default();
    let wanted = word(args, 1)?;
    let found = labels.split(',').filter_map(|label| label.split_once('=')).find(|(name, _)| *name == wanted);
    Ok(found.map_or("", |(_, value)| value).into())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::json;

    use super::*;

    fn render(text: &str) -> String {
        let value = json!({
            "Name": "web",
            "Labels": "a=1,tier=front",
            "Spec": {"Replicas": 3, "Labels": {"a": "b"}, "Args": ["x", "y"], "None": null},
            "Ports": [{"P": 80, "H": "1.2.3.4"}, {"P": 81, "H": ""}],
        });
        match Template::parse(text).and_then(|template| template.render(&value)) {
            Ok(text) => text,
            Err(failure) => failure.to_string(),
        }
    }

    #[test]
    fn fields_are_put_in() {
        assert_eq!(render("{{.Name}}: {{ .Spec.Replicas }}"), "web: 3");
        assert_eq!(render("{{json .Spec.Labels}}"), r#"{"a":"b"}"#);
        assert_eq!(render("{{.Nothing}}\\t{{.Name}}"), "<no value>\tweb");
        assert_eq!(render("{{.Spec.None}}"), "<no value>");
        assert_eq!(
            render("{{json .Spec}}"),
            r#"{"Args":["x","y"],"Labels":{"a":"b"},"None":null,"Replicas":3}"#
        );
    }

    /// As people write them for `inspect`, `ps` and `images`.
    #[test]
    fn what_people_write_for_docker_works() {
        for (text, wanted) in [
            ("{{range .Ports}}{{.P}} {{end}}", "80 81 "),
            ("{{range $i, $p := .Ports}}{{if $i}},{{end}}{{$p.P}}{{end}}", "0,81"),
            ("{{range $k, $v := .Spec.Labels}}{{$k}}={{$v}}{{println}}{{end}}", "a=b\n"),
            ("{{(index .Ports 0).H}} {{index .Spec.Labels \"a\"}}", "1.2.3.4 b"),
            ("{{len .Ports}} {{.Name | upper | printf \"%s!\"}}", "2 WEB!"),
            ("{{join .Spec.Args \"/\"}} {{title .Name}} {{index (split .Labels \",\") 0}}", "x/y Web a=1"),
            ("{{if eq .Name \"web\"}}yes{{else}}no{{end}}{{- \" \" -}} {{if .Spec.None}}x{{end}}", "yes "),
            ("{{with .Spec}}{{.Replicas}}{{end}}{{pad .Name 1 2}}|{{truncate .Name 2}}", "3 web  |we"),
            ("{{.Label \"tier\"}}{{.Label \"x\"}}", "front"),
        ] {
            assert_eq!(render(text), wanted.replace("0,81", "80,81"), "{text}");
        }
    }

    #[test]
    fn what_is_wrong_is_refused() {
        for (text, reason) in [
            ("{{range .Ports}}", "an {{end}} is missing"),
            ("{{if .Name}}{{end}}{{end}}", "unexpected {{end}}"),
            ("{{.Name", "unclosed action"),
            ("{{nothing .Name}}", "nothing"),
            ("{{name}}", "name"),
        ] {
            assert!(render(text).contains(reason), "{}", render(text));
        }
        let strict =
            Template::strict("{{.Nmae}}").unwrap().render(&json!({"Name": "a", "ID": "b"})).unwrap_err();
        assert_eq!(strict.to_string(), "the template uses '.Nmae', which does not exist: use ID, Name");
    }

    proptest! {
        #[test]
        fn no_text_panics(text in "[{}.a-z $|\"]{0,30}|.{0,30}") {
            render(&text);
        }
    }
}
