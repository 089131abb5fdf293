//! The values of `ARG`.

use std::collections::BTreeMap;

use skep_dockerfile::{Argument, ExpandError, expand};
use skep_model::Budget;

use crate::environment::Environment;

/// Arguments and their values.
pub(crate) type Arguments = BTreeMap<String, String>;

/// What the values of arguments come from.
pub(crate) struct Scope<'a> {
    pub(crate) escape: char,
    pub(crate) budget: &'a Budget,
    /// The variables that count where there is no argument.
    pub(crate) env: Option<&'a Environment>,
    /// What the user set.
    pub(crate) given: &'a BTreeMap<String, Option<String>>,
    /// The values of arguments that have neither a value from the user nor a default.
    pub(crate) outer: Option<&'a Arguments>,
}

impl Scope<'_> {
    /// Expands a text with the variables and these arguments.
    pub(crate) fn expand(&self, text: &str, arguments: &Arguments) -> Result<String, ExpandError> {
        let fixed = |name: &str| Some(self.env?.get(name)?.to_owned());
        expand(text, self.escape, &|name| arguments.get(name).cloned().or_else(|| fixed(name)), self.budget)
    }

    /// Gives an argument its value, if there is one, and returns its name.
    pub(crate) fn set(&self, arguments: &mut Arguments, argument: &Argument) -> Result<String, ExpandError> {
        let name = self.expand(&argument.name, arguments)?;
        let value = match (self.given.get(&name).cloned().flatten(), &argument.value) {
            (Some(value), _) => Some(value),
            (None, Some(default)) => Some(self.expand(default, arguments)?),
            (None, None) => self.outer.and_then(|outer| outer.get(&name).cloned()),
        };
        arguments.extend(value.map(|value| (name.clone(), value)));
        Ok(name)
    }
}
