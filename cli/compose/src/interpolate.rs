//! Replaces variables in values: `$V`, `${V}`, `${V:-x}`, `${V-x}`, `${V:?text}`, `${V?text}`, `${V:+x}`,
//! `${V+x}` and `$$`. The text at `x` may contain variables itself. Any other dollar sign stays as it is.
//!
//! Docker's `stack deploy` takes a default as it is written, so in that dialect only `${…}` is replaced there.

use std::cell::RefCell;

use skep_model::Budget;
use skep_model::limits::{STACK_VALUE_BYTES_MAX, VARIABLE_DEPTH_MAX};

use crate::caller::Dialect;
use crate::problem::Diagnostics;
use crate::yaml::{Node, NodeKind, join};

/// Looks up the value of a variable.
pub(crate) type Variables<'a> = &'a dyn Fn(&str) -> Option<String>;

/// The replacement of the variables in one text.
struct Expansion<'a> {
    /// Draws on the budget: see [`metered`].
    env: Variables<'a>,
    budget: &'a Budget,
    dialect: Dialect,
    warnings: RefCell<Vec<String>>,
}

/// Variables whose values draw on a budget each time they are looked up. Once it is exceeded, none is set.
pub(crate) fn metered<'a>(env: Variables<'a>, budget: &'a Budget) -> impl Fn(&str) -> Option<String> + 'a {
    move |name| {
        budget.spend(1, 0).ok()?;
        env(name).filter(|value| budget.spend(0, value.len()).is_ok())
    }
}

/// Replaces the variables in all values below a node. Keys are not changed.
pub(crate) fn interpolate_all(
    node: &mut Node,
    path: &str,
    env: Variables<'_>,
    dialect: Dialect,
    out: &mut Diagnostics,
) {
    match &mut node.kind {
        NodeKind::Scalar(scalar) if scalar.text.contains('$') => {
            let (expanded, warnings) = interpolate_as(dialect, &scalar.text, env, &out.budget);
            match expanded {
                Ok(text) => {
                    scalar.text = text;
                    scalar.plain = false;
                }
                Err(message) => out.refuse(node.at, path, message),
            }
            warnings.into_iter().for_each(|warning| out.warn(node.at, path, warning));
        }
        NodeKind::Scalar(_) => {}
        NodeKind::Sequence(items) => {
            for (index, item) in items.iter_mut().enumerate() {
                interpolate_all(item, &format!("{path}[{index}]"), env, dialect, out);
            }
        }
        NodeKind::Mapping(entries) => {
            for entry in entries {
                interpolate_all(&mut entry.value, &join(path, &entry.key), env, dialect, out);
            }
        }
    }
}

/// Replaces the variables in a text. Also returns a warning for each one that is not set. `env` must be [`metered`]
/// with the budget.
pub(crate) fn interpolate(
    text: &str,
    env: Variables<'_>,
    budget: &Budget,
) -> (Result<String, String>, Vec<String>) {
    interpolate_as(Dialect::Compose, text, env, budget)
}

fn interpolate_as(
    dialect: Dialect,
    text: &str,
    env: Variables<'_>,
    budget: &Budget,
) -> (Result<String, String>, Vec<String>) {
    let expansion = Expansion { env, budget, dialect, warnings: RefCell::default() };
    (expansion.expand(text, 0, false), expansion.warnings.into_inner())
}

impl Expansion<'_> {
    fn expand(&self, text: &str, depth: usize, is_default: bool) -> Result<String, String> {
        if depth > VARIABLE_DEPTH_MAX {
            return Err(format!("variables nested more than {VARIABLE_DEPTH_MAX} levels deep"));
        }
        let mut out = String::new();
        let mut rest = text;
        while let Some((before, after)) = rest.split_once('$') {
            out.push_str(before);
            if is_default && self.dialect == Dialect::Stack && !after.starts_with('{') {
                let (kept, after) =
                    if after.starts_with('$') { after.split_at(1) } else { split_name(after) };
                self.note_kept(kept);
                out.extend(["$", kept]);
                rest = after;
            } else if let Some(after) = after.strip_prefix('$') {
                out.push('$');
                rest = after;
            } else if let Some(after) = after.strip_prefix('{') {
                let (inner, after) =
                    self.closing(after).ok_or_else(|| format!("'{text}': ${{ is never closed by }}"))?;
                out.push_str(&self.braced(inner, depth)?);
                rest = after;
            } else {
                let (name, after) = split_name(after);
                if name.is_empty() {
                    out.push('$');
                } else {
                    out.push_str(&self.or_empty(name, (self.env)(name), depth));
                }
                rest = after;
            }
            self.budget.check().map_err(|over| format!("the file {over}"))?;
            if out.len() > STACK_VALUE_BYTES_MAX {
                let limit = STACK_VALUE_BYTES_MAX >> 20;
                return Err(format!(
                    "is longer than the limit of {limit} MiB after its variables are replaced"
                ));
            }
        }
        out.push_str(rest);
        Ok(out)
    }

    /// Splits a text at the brace that closes an already opened one. Inner braces are counted as pairs, unless
    /// one of them is never closed.
    fn closing<'t>(&self, text: &'t str) -> Option<(&'t str, &'t str)> {
        closing_of(text, true).or_else(|| {
            // The search has read all the rest in vain. The caller checks the budget.
            let _ = self.budget.spend(1, text.len());
            closing_of(text, false)
        })
    }

    /// Warns if what follows a dollar sign in a default was probably meant to be read as Compose does.
    fn note_kept(&self, text: &str) {
        let advice = match text {
            "$" => "write one $".to_owned(),
            name if !name.is_empty() && (self.env)(name).is_some() => {
                format!("write ${{{name}}} for the variable")
            }
            _ => return,
        };
        let warning =
            format!("${text} stays as it is in a default value, as with docker stack deploy: {advice}");
        if !self.warnings.borrow().contains(&warning) {
            self.warnings.borrow_mut().push(warning);
        }
    }

    /// The value of a variable without a default.
    fn or_empty(&self, name: &str, value: Option<String>, depth: usize) -> String {
        value.unwrap_or_else(|| {
            let advice = if depth == 0 { "" } else { ". Write $$ for each $ that is to stay" };
            self.warnings
                .borrow_mut()
                .push(format!("the variable {name} is not set, so it is empty{advice}"));
            String::new()
        })
    }

    fn braced(&self, inner: &str, depth: usize) -> Result<String, String> {
        let (name, operation) = split_name(inner);
        if name.is_empty() {
            return Err(format!("'${{{inner}}}' names no variable; use $$ for a dollar sign"));
        }
        let value = (self.env)(name);
        self.budget.check().map_err(|over| format!("the file {over}"))?;
        let filled = value.clone().filter(|value| !value.is_empty());
        let more = |rest: &str| self.expand(rest, depth + 1, false);
        let default = |rest: &str| self.expand(rest, depth + 1, true);
        let required = |rest: &str| {
            let why = if rest.is_empty() { "it is required".to_owned() } else { more(rest)? };
            Err(format!("the variable {name} is not set: {why}"))
        };
        if operation.is_empty() {
            Ok(self.or_empty(name, value, depth))
        } else if let Some(rest) = operation.strip_prefix(":-") {
            filled.map_or_else(|| default(rest), Ok)
        } else if let Some(rest) = operation.strip_prefix('-') {
            value.map_or_else(|| default(rest), Ok)
        } else if let Some(rest) = operation.strip_prefix(":?") {
            filled.map_or_else(|| required(rest), Ok)
        } else if let Some(rest) = operation.strip_prefix('?') {
            value.map_or_else(|| required(rest), Ok)
        } else if let Some(rest) = operation.strip_prefix(":+") {
            filled.map_or_else(|| Ok(String::new()), |_| more(rest))
        } else if let Some(rest) = operation.strip_prefix('+') {
            value.map_or_else(|| Ok(String::new()), |_| more(rest))
        } else {
            Err(format!(
                "'${{{inner}}}' is not known: use ${{NAME}}, ${{NAME:-default}}, ${{NAME:?text}} or ${{NAME:+text}}"
            ))
        }
    }
}

fn closing_of(text: &str, every: bool) -> Option<(&str, &str)> {
    let mut depth = 1_usize;
    for (index, character) in text.char_indices() {
        match character {
            '{' if every || text.get(..index).is_some_and(|before| before.ends_with('$')) => depth += 1,
            '}' => {
                depth -= 1;
                if depth == 0 {
                    return Some((text.get(..index)?, text.get(index + 1..)?));
                }
            }
            _ => {}
        }
    }
    None
}

fn split_name(text: &str) -> (&str, &str) {
    let known =
        |(index, c): (usize, char)| c == '_' || c.is_ascii_alphabetic() || (index > 0 && c.is_ascii_digit());
    let end = text.char_indices().find(|&place| !known(place)).map_or(text.len(), |(index, _)| index);
    text.split_at(end)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn env(name: &str) -> Option<String> {
        match name {
            "SET" => Some("value".into()),
            "EMPTY" => Some(String::new()),
            _ => None,
        }
    }

    #[test]
    fn a_hash_in_a_default_value_gets_advice() {
        let read = |text| interpolate(text, &|_| None, &Budget::default());
        assert!(read("${U:-me:$2y$05$abcDEF/ghi}").1[0].contains("Write $$ for each $"));
        assert_eq!(read("${U:-me:$$2y$$05$$abcDEF/ghi}"), (Ok("me:$2y$05$abcDEF/ghi".into()), Vec::new()));
    }

    /// The first three values are those of `docker stack config` 28.2.
    #[test]
    fn stack_deploy_takes_a_default_as_it_is_written() {
        for (text, wanted, warnings) in [
            ("${U:-$2y$05$abc/def}", "$2y$05$abc/def", 0),
            ("${U:-a$$b}", "a$$b", 1),
            ("${U-$SET}$$", "$SET$", 1),
            ("${U:-${SET}}", "value", 0),
        ] {
            let (value, said) = interpolate_as(Dialect::Stack, text, &env, &Budget::default());
            assert_eq!((value.as_deref(), said.len()), (Ok(wanted), warnings), "{text}");
        }
    }

    #[test]
    fn every_form() {
        let cases = [
            ("plain", "plain"),
            ("^a.*$|$(cmd) $1 $", "^a.*$|$(cmd) $1 $"),
            ("$SET/$SET", "value/value"),
            ("a${SET}b", "avalueb"),
            ("${NO}", ""),
            ("${NO:-x}${NO-y}", "xy"),
            ("${EMPTY:-x}|${EMPTY-y}", "x|"),
            ("${SET:+x}${NO:+x}${EMPTY:+x}${EMPTY+y}", "xy"),
            ("${SET:?no}", "value"),
            ("$$SET $${SET}", "$SET ${SET}"),
            ("${NO:-${SET}}", "value"),
            ("${NO:-a:b}", "a:b"),
            ("${NO:-a$}${NO:-$ b}", "a$$ b"),
            ("${NO:-{\"a\":1}}|${SET:-{}}", "{\"a\":1}|value"),
            ("${NO:-{{.Task.Slot}}}", "{{.Task.Slot}}"),
            ("${NO:-{a}", "{a"),
        ];
        for (text, wanted) in cases {
            assert_eq!(interpolate(text, &env, &Budget::default()).0.as_deref(), Ok(wanted), "{text}");
        }
    }

    #[test]
    fn mistakes_are_reported() {
        for (text, word) in [
            ("${NO:?set it}", "NO is not set: set it"),
            ("${NO?}", "required"),
            ("${SET", "never closed"),
            ("${}", "names no variable"),
            ("${SET!x}", "is not known"),
        ] {
            let message = interpolate(text, &env, &Budget::default()).0.unwrap_err();
            assert!(message.contains(word), "{text}: {message}");
        }
    }

    proptest! {
        #[test]
        fn no_text_panics(text in "[${}:?+A-Z-]{0,40}|.{0,40}") {
            let _ = interpolate(&text, &env, &Budget::default());
        }
    }
}
