//! The user's registry logins.

use std::collections::{BTreeMap, BTreeSet};
use std::env;
use std::path::{Path, PathBuf};

use skep_rest::AuthConfig;

use crate::address::{domain_of, find, key_of};
use crate::json::Json;
use crate::program::Program;
use crate::{Error, entry, file};

/// All logins of a user. A registry can be named as in images (`docker.io`, `registry.example:5000`) or by
/// its URL.
#[derive(Clone, Debug)]
pub struct CredentialStore {
    path: PathBuf,
}

impl CredentialStore {
    /// Opens the `config.json` in this directory, or else in `DOCKER_CONFIG` or `~/.docker`. The file need not
    /// exist.
    ///
    /// # Errors
    /// If no directory is given and there is no home directory.
    pub fn open(dir: Option<&Path>) -> Result<Self, Error> {
        let named = |name: &str| env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
        let dir = dir.map(Path::to_owned).or_else(|| named("DOCKER_CONFIG"));
        let dir = dir.or_else(|| named("HOME").map(|home| home.join(".docker")));
        Ok(Self { path: dir.ok_or(Error::NoHome)?.join("config.json") })
    }

    /// The path of `config.json`.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Whether a registry's login is or would be stored unencrypted in the file.
    ///
    /// # Errors
    /// If the file cannot be read.
    pub fn is_plain(&self, domain: &str) -> Result<bool, Error> {
        Ok(self.program(&file::read(&self.path)?, domain).is_none())
    }

    /// The login for a registry, if any.
    ///
    /// # Errors
    /// If the file cannot be read, or the registry's credential helper fails.
    pub fn get(&self, domain: &str) -> Result<Option<AuthConfig>, Error> {
        let config = file::read(&self.path)?;
        let auth = match self.program(&config, domain) {
            Some(program) => program.get(&key_of(domain))?,
            None => self.entry(&config, domain)?,
        };
        Ok(auth.filter(|auth| !auth.is_empty()))
    }

    /// Stores a login for a registry, replacing an earlier one.
    ///
    /// # Errors
    /// If the file cannot be read or written, or the registry's credential helper fails.
    pub fn store(&self, domain: &str, auth: &AuthConfig) -> Result<(), Error> {
        let mut config = file::read(&self.path)?;
        let program = self.program(&config, domain);
        let key = key_of(domain);
        let entry = config.entry("auths").entry(&key);
        match program {
            // Docker leaves an empty entry in the file to show that there is a login.
            Some(program) => {
                program.store(&key, auth)?;
                *entry = Json::empty_object();
            }
            None => entry::write(entry, auth),
        }
        file::write(&self.path, &config)
    }

    /// Removes the login for a registry, under all of its names. Returns whether there was one in the file.
    ///
    /// # Errors
    /// If the file cannot be read or written, or the registry's credential helper fails.
    pub fn erase(&self, domain: &str) -> Result<bool, Error> {
        let mut config = file::read(&self.path)?;
        if let Some(program) = self.program(&config, domain) {
            program.erase(&key_of(domain))?;
        }
        let is_meant = |key: &str| domain_of(key) == domain_of(domain);
        if !config.keys_in("auths").into_iter().any(is_meant) {
            return Ok(false);
        }
        config.entry("auths").remove(is_meant);
        file::write(&self.path, &config)?;
        Ok(true)
    }

    /// All logins, by the registry's name as used in images. Those that cannot be read are left out, and `skipped` gets
    /// the reason.
    ///
    /// # Errors
    /// If the file cannot be read.
    pub fn all(&self, mut skipped: impl FnMut(Error)) -> Result<BTreeMap<String, AuthConfig>, Error> {
        let config = file::read(&self.path)?;
        let mut keys: Vec<String> = Vec::new();
        for part in ["auths", "credHelpers"] {
            keys.extend(config.keys_in(part).into_iter().map(str::to_owned));
        }
        if let Some(suffix) = config.get("credsStore").and_then(Json::text).filter(|text| !text.is_empty()) {
            keys.extend(
                Program::new(suffix, self.path.clone()).list().map_err(&mut skipped).unwrap_or_default(),
            );
        }
        let mut all = BTreeMap::new();
        for domain in keys.iter().map(|key| domain_of(key)).collect::<BTreeSet<_>>() {
            match self.get(domain) {
                Ok(auth) => all.extend(auth.map(|auth| (domain.to_owned(), auth))),
                Err(error) => skipped(error),
            }
        }
        Ok(all)
    }

    fn entry(&self, config: &Json, domain: &str) -> Result<Option<AuthConfig>, Error> {
        let Some(key) = find(config.keys_in("auths").into_iter(), domain) else { return Ok(None) };
        let Some(found) = config.get("auths").and_then(|auths| auths.get(key)) else { return Ok(None) };
        let auth = entry::read(key, found);
        auth.map(Some).map_err(|reason| Error::Malformed { path: self.path.clone(), reason })
    }

    /// The credential helper for a registry: its own, or the one for all registries. `None` if the file
    /// itself stores the login.
    fn program(&self, config: &Json, domain: &str) -> Option<Program> {
        let key = find(config.keys_in("credHelpers").into_iter(), domain);
        let own =
            key.and_then(|key| config.get("credHelpers")?.get(key)).or_else(|| config.get("credsStore"));
        let suffix = own.and_then(Json::text).filter(|text| !text.is_empty())?;
        Some(Program::new(suffix, self.path.clone()))
    }
}
