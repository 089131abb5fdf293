//! The file with a user's contexts: `~/.config/skep/contexts.json`.

use std::collections::BTreeMap;
use std::fs;
use std::io::{ErrorKind, Write};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use super::{Context, DEFAULT};
use crate::config_directory::config_directory;
use crate::failure::Failure;

/// All contexts of a user.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Contexts {
    /// The context that is used if none is named. `None` means the default one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    current: Option<String>,
    #[serde(default)]
    contexts: BTreeMap<String, Context>,
    #[serde(skip)]
    path: PathBuf,
}

impl Contexts {
    /// Reads the user's contexts. Without a file there are none.
    pub fn read() -> Result<Self, Failure> {
        match config_directory() {
            Some(dir) => Self::read_from(&dir.join("contexts.json")),
            None => Ok(Self::default()),
        }
    }

    fn read_from(path: &Path) -> Result<Self, Failure> {
        let text = match fs::read_to_string(path) {
            Err(error) if error.kind() == ErrorKind::NotFound => {
                return Ok(Self { path: path.to_owned(), ..Self::default() });
            }
            text => text.map_err(|error| Failure::file(path, error))?,
        };
        let read: Self = serde_json::from_str(&text).map_err(|error| {
            Failure::Invalid(format!(
                "{} cannot be read: {error}. Correct it, or delete it to start without contexts",
                path.display()
            ))
        })?;
        Ok(Self { path: path.to_owned(), ..read })
    }

    /// Writes the file. Only its owner can read it, because it can hold keys.
    pub fn write(&self) -> Result<(), Failure> {
        let Some(dir) = self.path.parent().filter(|dir| !dir.as_os_str().is_empty()) else {
            return Err(Failure::Invalid("contexts need a home directory: set HOME".to_owned()));
        };
        let failed = |error| Failure::file(&self.path, error);
        fs::DirBuilder::new().recursive(true).mode(0o700).create(dir).map_err(failed)?;
        let text = serde_json::to_string_pretty(self)
            .map_err(|error| Failure::operation("cannot write the contexts", error))?;
        // The temporary file is created with mode 0600.
        let mut file = tempfile::NamedTempFile::new_in(dir).map_err(failed)?;
        file.write_all(text.as_bytes()).and_then(|()| file.as_file().sync_all()).map_err(failed)?;
        file.persist(&self.path).map_err(|error| failed(error.error)).map(drop)
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    /// The name of the context that is used if none is named.
    pub fn current(&self) -> &str {
        self.current.as_deref().unwrap_or(DEFAULT)
    }

    /// All contexts but the default one, by name.
    pub fn all(&self) -> &BTreeMap<String, Context> {
        &self.contexts
    }

    /// A context other than the default one.
    ///
    /// # Errors
    /// If there is none with this name.
    pub fn get(&self, name: &str) -> Result<&Context, Failure> {
        self.contexts.get(name).ok_or_else(|| {
            Failure::Invalid(format!("context \"{name}\" does not exist: \"skep context ls\" shows all"))
        })
    }

    /// The name of a context with this address; the current one if that has it.
    pub fn name_of(&self, host: &str) -> Option<&str> {
        let names =
            self.contexts.iter().filter(|(_, context)| context.host == host).map(|(name, _)| name.as_str());
        names.min_by_key(|name| *name != self.current())
    }

    /// Adds a context.
    ///
    /// # Errors
    /// If the name is taken or invalid.
    pub fn add(&mut self, name: &str, context: Context) -> Result<(), Failure> {
        check_name(name)?;
        if self.contexts.contains_key(name) {
            return Err(Failure::Invalid(format!("context \"{name}\" already exists")));
        }
        self.contexts.insert(name.to_owned(), context);
        Ok(())
    }

    /// Replaces a context.
    pub fn replace(&mut self, name: &str, context: Context) {
        self.contexts.insert(name.to_owned(), context);
    }

    /// Removes a context. The current one is only removed with `force`, and then the default one takes its place.
    pub fn remove(&mut self, name: &str, force: bool) -> Result<(), Failure> {
        if name == DEFAULT {
            return Err(Failure::Invalid("context \"default\" cannot be removed".to_owned()));
        }
        self.get(name)?;
        if self.current() == name {
            if !force {
                return Err(Failure::Invalid(format!(
                    "context \"{name}\" is in use, set -f flag to force remove"
                )));
            }
            self.current = None;
        }
        self.contexts.remove(name);
        Ok(())
    }

    /// Makes a context the current one.
    pub fn use_always(&mut self, name: &str) -> Result<(), Failure> {
        if name != DEFAULT {
            self.get(name)?;
        }
        self.current = (name != DEFAULT).then(|| name.to_owned());
        Ok(())
    }
}

/// Refuses names that Docker refuses.
fn check_name(name: &str) -> Result<(), Failure> {
    if name == DEFAULT {
        return Err(Failure::Invalid("\"default\" is a reserved context name".to_owned()));
    }
    let inner = |character: char| character.is_ascii_alphanumeric() || "_.+-".contains(character);
    let starts_well = name.starts_with(|first: char| first.is_ascii_alphanumeric());
    if starts_well && name.len() >= 2 && name.chars().all(inner) {
        return Ok(());
    }
    Err(Failure::Invalid(format!(
        "context name \"{name}\" is invalid: use at least two letters, digits or any of _.+-, and begin with a letter or digit"
    )))
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    fn context(host: &str) -> Context {
        Context { host: host.to_owned(), ..Context::default() }
    }

    #[test]
    fn contexts_are_found_again() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("skep/contexts.json");
        let mut contexts = Contexts::read_from(&path).unwrap();
        assert_eq!(contexts.current(), DEFAULT);
        contexts.add("prod", context("ssh://ann@node1")).unwrap();
        contexts.use_always("prod").unwrap();
        contexts.write().unwrap();
        let read = Contexts::read_from(&path).unwrap();
        assert_eq!((read.current(), &read.get("prod").unwrap().host[..]), ("prod", "ssh://ann@node1"));
        assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o600);
        fs::write(&path, "{").unwrap();
        assert!(Contexts::read_from(&path).unwrap_err().to_string().contains("contexts.json"));
    }

    #[test]
    fn the_current_context_is_not_removed_by_accident() {
        let mut contexts = Contexts::default();
        contexts.add("prod", context("unix:///a")).unwrap();
        assert!(contexts.add("prod", context("unix:///b")).is_err());
        contexts.use_always("prod").unwrap();
        assert!(contexts.remove("prod", false).unwrap_err().to_string().contains("in use"));
        contexts.remove("prod", true).unwrap();
        assert_eq!(contexts.current(), DEFAULT);
        assert!(contexts.use_always("prod").is_err() && contexts.remove(DEFAULT, true).is_err());
    }

    #[test]
    fn names_are_those_of_docker() {
        for (name, good) in
            [("prod", true), ("a1_.+-", true), ("a", false), ("-a", false), ("a b", false), (DEFAULT, false)]
        {
            assert_eq!(check_name(name).is_ok(), good, "{name}");
        }
    }
}
