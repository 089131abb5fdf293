//! The section `proxies` of Docker's `config.json`.

use std::collections::BTreeMap;

use crate::{CredentialStore, Error, file};

/// The keys of the file, and their variables.
const VARIABLES: [(&str, &str); 5] = [
    ("httpProxy", "HTTP_PROXY"),
    ("httpsProxy", "HTTPS_PROXY"),
    ("ftpProxy", "FTP_PROXY"),
    ("noProxy", "NO_PROXY"),
    ("allProxy", "ALL_PROXY"),
];

impl CredentialStore {
    /// The proxy variables for the daemon at this address, in upper and lower case. An entry for the address replaces the
    /// whole of `default`.
    ///
    /// # Errors
    /// If the file cannot be read.
    pub fn proxy_variables(&self, daemon: &str) -> Result<BTreeMap<String, String>, Error> {
        let config = file::read(self.path())?;
        let entry = config.get("proxies").and_then(|all| all.get(daemon).or_else(|| all.get("default")));
        let mut variables = BTreeMap::new();
        for (key, name) in VARIABLES {
            if let Some(value) = entry.and_then(|it| it.get(key)?.text()).filter(|it| !it.is_empty()) {
                variables.insert(name.to_owned(), value.to_owned());
                variables.insert(name.to_lowercase(), value.to_owned());
            }
        }
        Ok(variables)
    }
}
