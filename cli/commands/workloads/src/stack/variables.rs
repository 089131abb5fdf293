//! The variables that compose files are read with: those of the environment, and below them those of `.env` files.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use skep_client::{Failure, read_text};

/// Variables that remember which of them were looked up, so that the others can be named.
#[derive(Clone, Debug, Default)]
pub(super) struct Variables {
    environment: BTreeMap<String, String>,
    of_files: BTreeMap<String, String>,
    asked: RefCell<BTreeSet<String>>,
}

impl Variables {
    /// The environment of this process.
    pub(super) fn of_process() -> Self {
        let all = std::env::vars_os();
        all.filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?))).collect()
    }

    pub(super) fn get(&self, name: &str) -> Option<String> {
        self.asked.borrow_mut().insert(name.to_owned());
        self.peek(name)
    }

    /// Like [`Self::get`], with an empty value counting as none.
    pub(super) fn filled(&self, name: &str) -> Option<String> {
        self.get(name).filter(|value| !value.is_empty())
    }

    /// Whether a variable is set to one of Compose's words for true.
    pub(super) fn is_on(&self, name: &str) -> bool {
        self.get(name)
            .is_some_and(|value| matches!(value.trim().to_lowercase().as_str(), "1" | "t" | "true" | "y"))
    }

    /// Sets a variable, whatever the environment says.
    pub(super) fn set(&mut self, name: &str, value: String) {
        self.asked.get_mut().insert(name.to_owned());
        self.environment.insert(name.to_owned(), value);
    }

    /// Adds the variables of these files that are not set yet. A later file wins over an earlier one. Returns
    /// warnings.
    pub(super) fn add_files(&mut self, paths: &[PathBuf]) -> Result<Vec<String>, Failure> {
        let (mut new, mut warnings) = (BTreeMap::new(), Vec::new());
        for path in paths {
            let wrong =
                |(line, reason)| Failure::Invalid(format!("{}, line {line}: {reason}", path.display()));
            let (known, earlier) = (|name: &str| self.peek(name), |name: &str| new.get(name).cloned());
            let file = skep_compose::read_variables(&read_text(path)?, &known, &earlier).map_err(wrong)?;
            warnings.extend(file.warnings.iter().map(|warning| format!("{}, {warning}", path.display())));
            new.extend(file.variables.into_iter().filter_map(|(name, value)| Some((name, value?))));
        }
        // A variable that was looked up before it was read, such as `COMPOSE_ENV_FILES`, had no effect.
        let mut asked = self.asked.take();
        asked.retain(|name| self.peek(name).is_some() || !new.contains_key(name));
        self.asked = asked.into();
        new.append(&mut self.of_files);
        self.of_files = new;
        Ok(warnings)
    }

    /// The names of the `COMPOSE_*` variables that are set, but that nothing has looked up.
    pub(super) fn unused_settings(&self) -> BTreeSet<&str> {
        let set = self.environment.iter().chain(&self.of_files).filter(|(_, value)| !value.is_empty());
        let names = set.map(|(name, _)| name.as_str());
        names.filter(|name| name.starts_with("COMPOSE_") && !self.asked.borrow().contains(*name)).collect()
    }

    /// The names that were looked up in vain, but that these files set. Empty if they cannot be read.
    pub(super) fn missed_in(&self, paths: &[PathBuf]) -> Vec<String> {
        let mut missed = self.asked.borrow().clone();
        missed.retain(|name| self.peek(name).is_none());
        let mut with = self.clone();
        if missed.is_empty() || with.add_files(paths).is_err() {
            return Vec::new();
        }
        missed.into_iter().filter(|name| with.peek(name).is_some()).collect()
    }

    fn peek(&self, name: &str) -> Option<String> {
        self.environment.get(name).or_else(|| self.of_files.get(name)).cloned()
    }
}

impl FromIterator<(String, String)> for Variables {
    fn from_iter<T: IntoIterator<Item = (String, String)>>(environment: T) -> Self {
        Self { environment: environment.into_iter().collect(), ..Self::default() }
    }
}
