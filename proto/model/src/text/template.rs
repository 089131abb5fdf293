//! Text templates in the style of Go's, as Docker uses them: `{{.Service.Name}}`.
//!
//! An action is one of:
//! - a field: `.Task.Slot`
//! - an entry of a map: `index .Service.Labels "tier"` or `.Service.Labels.tier`
//! - a call with one quoted argument: `env "NAME"`
//! - a quoted text, to write the braces themselves: `"{{"`
//!
//! White space around an action is ignored. `{{-` and `-}}` also remove the white space in the text next to
//! them.
//!
//! `{{if eq .Task.Slot "1"}}..{{else if ..}}..{{else}}..{{end}}` chooses between texts. Conditions are `eq`,
//! `ne`, or a single term, which is true if it is not empty. Terms must exist even in texts that are not
//! chosen.

use thiserror::Error;

use crate::limits::CONFIG_BYTES_MAX;
use crate::{Budget, OverBudget};

/// The value that an action asks for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Term<'a> {
    /// A field, including its dots: `.Service.Name`.
    Field(&'a str),
    /// An entry of a map.
    Entry {
        /// The map's field, e.g. `.Service.Labels`.
        map: &'a str,
        /// The key of the entry.
        key: String,
    },
    /// The result of a function.
    Call {
        /// The function, e.g. `secret`.
        function: &'a str,
        argument: String,
    },
}

impl std::fmt::Display for Term<'_> {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Field(field) => out.write_str(field),
            Self::Entry { map, key } => write!(out, "index {map} \"{key}\""),
            Self::Call { function, argument } => write!(out, "{function} \"{argument}\""),
        }
    }
}

/// A template could not be filled in.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum TemplateError {
    /// An action is not closed.
    #[error("template: '{{{{{0}' has no '}}}}'")]
    Open(String),
    /// An action is malformed.
    #[error(
        "template: '{0}' is not understood: use {{{{.Field}}}}, {{{{index .Map \"key\"}}}} or {{{{function \"argument\"}}}}"
    )]
    Syntax(String),
    /// An `if` has no `end`, or there is an `else` or `end` without an `if`.
    #[error(
        "template: {{{{if}}}}, {{{{else}}}} and {{{{end}}}} do not match: each {{{{if}}}} needs one {{{{end}}}}"
    )]
    Choice,
    /// A term has no value.
    #[error("template: there is no {0}")]
    Unknown(String),
    /// The result is larger than a config may be.
    #[error("template: the result has more than the limit of {CONFIG_BYTES_MAX} bytes")]
    TooLong,
    /// The values that are inserted exceed the budget.
    #[error("template: together with the task's other templates and files, it {0}")]
    OverBudget(#[from] OverBudget),
}

/// Returns the text with every action replaced by the value that `value` returns for its term.
///
/// # Errors
/// If an action is malformed, `value` returns none for its term, or the result is too large.
pub fn expand(text: &str, value: &dyn Fn(&Term<'_>) -> Option<String>) -> Result<String, TemplateError> {
    expand_within(text, value, &Budget::default())
}

/// Like [`expand`], for one of several texts that share a budget. Every value that is looked up draws on it.
///
/// # Errors
/// As for [`expand`], or if the budget is exceeded.
pub fn expand_within(
    text: &str,
    value: &dyn Fn(&Term<'_>) -> Option<String>,
    budget: &Budget,
) -> Result<String, TemplateError> {
    let mut out = String::with_capacity(text.len());
    let mut rest = text;
    let mut choices: Vec<Choice> = Vec::new();
    let looked_up = |term: &Term<'_>| {
        let found = value(term).ok_or_else(|| TemplateError::Unknown(term.to_string()))?;
        budget.spend(1, found.len())?;
        Ok(found)
    };
    while let Some((before, inside)) = rest.split_once("{{") {
        let (action, after) =
            inside.split_once("}}").ok_or_else(|| TemplateError::Open(inside.chars().take(40).collect()))?;
        let (action, trims_before) = match action.strip_prefix("- ") {
            Some(action) => (action, true),
            None => (action, false),
        };
        let (action, trims_after) = match action.strip_suffix(" -") {
            Some(action) => (action, true),
            None => (action, false),
        };
        let shown = is_shown(&choices);
        if shown {
            out.push_str(if trims_before { before.trim_end() } else { before });
        }
        if !choose(action.trim(), &mut choices, &looked_up)? {
            let found = match quoted(action.trim()) {
                Some(literal) => literal,
                None => looked_up(&parse(action.trim())?)?,
            };
            if shown {
                out.push_str(&found);
            }
        }
        check_length(&out)?;
        rest = if trims_after { after.trim_start() } else { after };
    }
    if !choices.is_empty() {
        return Err(TemplateError::Choice);
    }
    out.push_str(rest);
    check_length(&out)?;
    Ok(out)
}

fn check_length(result: &str) -> Result<(), TemplateError> {
    if result.len() > CONFIG_BYTES_MAX { Err(TemplateError::TooLong) } else { Ok(()) }
}

fn is_shown(choices: &[Choice]) -> bool {
    choices.last().is_none_or(|choice| choice.shown)
}

/// An `if` that has not reached its `end` yet.
struct Choice {
    /// Whether the text that follows is part of the output.
    shown: bool,
    /// Whether a branch has already been chosen, or none can be because the whole `if` is not shown.
    done: bool,
    /// Whether the final `else` has been read.
    last: bool,
}

/// Looks up the value of a term.
type LookUp<'a> = &'a dyn Fn(&Term<'_>) -> Result<String, TemplateError>;

/// Processes an action that belongs to an `if`. Returns false if the action is something else.
fn choose(action: &str, choices: &mut Vec<Choice>, value: LookUp<'_>) -> Result<bool, TemplateError> {
    if let Some(condition) = action.strip_prefix("if ") {
        let holds = holds(condition.trim(), value)?;
        let outer_shown = is_shown(choices);
        choices.push(Choice { shown: holds && outer_shown, done: holds || !outer_shown, last: false });
        return Ok(true);
    }
    if action == "end" {
        choices.pop().ok_or(TemplateError::Choice)?;
        return Ok(true);
    }
    let Some(rest) = action.strip_prefix("else").filter(|rest| rest.is_empty() || rest.starts_with(' '))
    else {
        return Ok(false);
    };
    let holds = match rest.trim() {
        "" => true,
        rest => {
            let condition = rest.strip_prefix("if ").ok_or_else(|| TemplateError::Syntax(action.into()))?;
            holds(condition.trim(), value)?
        }
    };
    let choice = choices.last_mut().filter(|choice| !choice.last).ok_or(TemplateError::Choice)?;
    choice.shown = holds && !choice.done;
    choice.done |= holds;
    choice.last = rest.is_empty();
    Ok(true)
}

/// Evaluates a condition: `eq A B`, `ne A B`, or a term that must not be empty.
fn holds(condition: &str, value: LookUp<'_>) -> Result<bool, TemplateError> {
    let (word, rest) = condition.split_once(char::is_whitespace).unwrap_or((condition, ""));
    if !matches!(word, "eq" | "ne") {
        return Ok(!value(&parse(condition)?)?.is_empty());
    }
    let operand = |text: &str| match quoted(text) {
        Some(text) => Ok(text),
        None if text.parse::<i64>().is_ok() => Ok(text.to_owned()),
        None => value(&parse(text)?),
    };
    // Only a quoted operand can contain white space, so split at the other end.
    let split = if rest.trim_start().starts_with(['"', '`']) {
        rest.trim().rsplit_once(char::is_whitespace)
    } else {
        rest.trim().split_once(char::is_whitespace)
    };
    let (one, other) = split.ok_or_else(|| TemplateError::Syntax(condition.to_owned()))?;
    Ok((operand(one.trim())? == operand(other.trim())?) == (word == "eq"))
}

/// Whether the text contains any actions.
pub fn is_template(text: &str) -> bool {
    text.contains("{{")
}

/// A template that gives exactly this text.
pub fn escape(text: &str) -> String {
    text.replace("{{", r#"{{"{{"}}"#)
}

fn parse(action: &str) -> Result<Term<'_>, TemplateError> {
    let wrong = || TemplateError::Syntax(action.to_owned());
    let (first, rest) = action.split_once(char::is_whitespace).unwrap_or((action, ""));
    let rest = rest.trim();
    if is_field(first) && rest.is_empty() {
        return Ok(Term::Field(first));
    }
    if first == "index" {
        let (map, key) = rest.split_once(char::is_whitespace).ok_or_else(wrong)?;
        if !is_field(map) {
            return Err(wrong());
        }
        let key = quoted(key.trim()).ok_or_else(wrong)?;
        return Ok(Term::Entry { map, key });
    }
    let is_function = !first.is_empty() && first.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
    if !is_function {
        return Err(wrong());
    }
    let argument = quoted(rest).ok_or_else(wrong)?;
    Ok(Term::Call { function: first, argument })
}

fn is_field(word: &str) -> bool {
    let known = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-');
    word.len() > 1 && word.starts_with('.') && word.chars().all(known)
}

/// Reads a quoted string: in `"` with Go's simple escapes, or in backquotes without escapes.
fn quoted(word: &str) -> Option<String> {
    if let Some(raw) = word.strip_prefix('`') {
        return raw.strip_suffix('`').filter(|inner| !inner.contains('`')).map(str::to_owned);
    }
    let inner = word.strip_prefix('"')?.strip_suffix('"')?;
    let mut out = String::new();
    let mut characters = inner.chars();
    while let Some(character) = characters.next() {
        out.push(match character {
            '"' => return None,
            '\\' => match characters.next()? {
                'n' => '\n',
                't' => '\t',
                same @ ('"' | '\\') => same,
                _ => return None,
            },
            other => other,
        });
    }
    Some(out)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn filled(text: &str) -> Result<String, String> {
        let value = |term: &Term<'_>| match term {
            Term::Field(".Service.Name") => Some("web".to_owned()),
            Term::Entry { map: ".Service.Labels", key } if key == "a b" => Some("label".to_owned()),
            Term::Call { function: "env", argument } => Some(format!("<{argument}>")),
            _ => None,
        };
        expand(text, &value).map_err(|error| error.to_string())
    }

    #[test]
    fn actions_are_filled_in() {
        for (text, wanted) in [
            ("plain } text", "plain } text"),
            ("{{.Service.Name}}-{{ .Service.Name }}", "web-web"),
            (r#"x{{index .Service.Labels "a b"}}"#, "xlabel"),
            (r#"{{env "A\"B"}}{{env `\`}}"#, r#"<A"B><\>"#),
            ("a  {{- .Service.Name -}}\n b", "awebb"),
            (r#"{{if eq .Service.Name "web"}}a{{else}}b{{end}}c"#, "ac"),
            (r#"{{if ne "a b" .Service.Name}}a{{if eq .Service.Name "x"}}n{{end}}{{end}}"#, "a"),
            (r#"{{if eq .Service.Name "x"}}a{{else if .Service.Name}}b{{else}}c{{end}}"#, "b"),
            (r#"{{if eq .Service.Name "x"}}{{.Service.Name}}{{end}}"#, ""),
            ("{{if eq 1 2}}{{if eq 1 1}}a{{end}}{{if eq 1 2}}b{{else}}c{{end}}{{else}}d{{end}}", "d"),
        ] {
            assert_eq!(filled(text).as_deref(), Ok(wanted), "{text}");
        }
    }

    #[test]
    fn an_escaped_text_stays_as_it_is() {
        for text in ["b-{{ .Extension }}", "{{{", "}}{{{{- x", r#"{{"{{"}}"#] {
            assert_eq!(filled(&escape(text)).as_deref(), Ok(text));
        }
    }

    #[test]
    fn what_is_not_there_is_named() {
        for (text, reported) in [
            ("{{.Service.Name", "template: '{{.Service.Name' has no '}}'"),
            ("{{.Service.Nam}}", "template: there is no .Service.Nam"),
            (r#"{{index .Service.Labels "x"}}"#, r#"template: there is no index .Service.Labels "x""#),
            ("{{range .X}}", "template: 'range .X' is not understood: "),
            ("{{if .Service.Name}}x", "template: {{if}}, {{else}} and {{end}} do not match"),
            ("x{{end}}", "template: {{if}}, "),
            ("{{if .Service.Name}}{{else}}{{else}}{{end}}", "template: {{if}}, "),
            (r#"{{if eq .Service.Name "x"}}{{.Nothing}}{{end}}"#, "template: there is no .Nothing"),
            ("{{if eq .Service.Name}}{{end}}", "template: 'eq .Service.Name' is not understood: "),
            ("{{}}", "template: '' is not understood: "),
            (r#"{{env "a" "b"}}"#, "template: 'env \"a\" \"b\"' is not understood: "),
        ] {
            let error = filled(text).unwrap_err();
            assert!(error.starts_with(reported), "{text}: {error}");
        }
    }

    #[test]
    fn a_long_value_cannot_be_repeated_without_end() {
        let long = |_: &Term<'_>| Some("x".repeat(1_000_000));
        assert_eq!(expand(r#"{{config "big"}}"#, &long).unwrap().len(), 1_000_000);
        let error = expand(&r#"{{config "big"}}"#.repeat(3000), &long).unwrap_err();
        assert_eq!(error.to_string(), "template: the result has more than the limit of 1023999 bytes");
        let unseen = expand(&r#"{{if config "big"}}{{end}}"#.repeat(3000), &long).unwrap_err();
        assert!(unseen.to_string().ends_with("the limit of 64 MiB"), "{unseen}");
    }

    #[test]
    fn conditions_nest_to_any_depth() {
        let text = format!("{}x{}", "{{if eq 1 1}}".repeat(50_000), "{{end}}".repeat(50_000));
        assert_eq!(filled(&text).as_deref(), Ok("x"));
    }
}
