//! Credentials for registries, as clients send them to the daemon.

use std::fmt;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE;
use serde::{Deserialize, Serialize};
use skep_model::ImageName;
use thiserror::Error;

use crate::{decode_any_base64, read_request};

/// Credentials for one registry, used in the header `X-Registry-Auth` and in the body of `POST /auth`.
/// Missing fields are empty.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct AuthConfig {
    /// The user's name.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub username: String,
    /// The password, or an access token that takes its place.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub password: String,
    /// The registry's hostname or URL.
    #[serde(rename = "serveraddress", skip_serializing_if = "String::is_empty")]
    pub server_address: String,
    /// A token that replaces the password, if the registry issues such tokens.
    #[serde(rename = "identitytoken", skip_serializing_if = "String::is_empty")]
    pub identity_token: String,
    /// A token that is sent to the registry unchanged.
    #[serde(rename = "registrytoken", skip_serializing_if = "String::is_empty")]
    pub registry_token: String,
}

/// The answer to `POST /auth`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct LoginAnswer {
    /// For the user: `Login Succeeded`.
    pub status: String,
    /// A token to store instead of the password; empty if the registry does not issue one.
    pub identity_token: String,
}

/// The header `X-Registry-Auth` is invalid. The reason never contains credentials.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("the header X-Registry-Auth cannot be read: {0}")]
pub struct InvalidAuth(&'static str);

impl AuthConfig {
    /// The value of the header `X-Registry-Auth`: JSON in URL-safe base64.
    pub fn to_header(&self) -> String {
        let json = serde_json::to_vec(self).unwrap_or_default();
        URL_SAFE.encode(json)
    }

    /// Parses the header `X-Registry-Auth`, in either base64 alphabet, with or without padding. `None` if it
    /// has no credentials, in which case clients send nothing or `{}`.
    ///
    /// # Errors
    /// If it is not such JSON in base64.
    pub fn from_header(text: &str) -> Result<Option<Self>, InvalidAuth> {
        let text = text.trim();
        if text.is_empty() {
            return Ok(None);
        }
        let json = decode_any_base64(text).ok_or(InvalidAuth("it is not base64"))?;
        let auth: Self =
            read_request(&json).map_err(|_| InvalidAuth("it does not contain credentials as JSON"))?;
        Ok(Some(auth).filter(|auth| !auth.is_empty()))
    }

    /// The registry to which it belongs: the one that it names, or else that of the image with which it was sent.
    pub fn registry(&self, sent_with: &str) -> String {
        if self.server_address.is_empty() {
            ImageName::registry_of(sent_with)
        } else {
            ImageName::registry_at(&self.server_address)
        }
    }

    /// Whether there are no credentials. A server address alone does not count.
    pub fn is_empty(&self) -> bool {
        let secrets = [&self.username, &self.password, &self.identity_token, &self.registry_token];
        secrets.iter().all(|text| text.is_empty())
    }
}

impl fmt::Debug for AuthConfig {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut shown = formatter.debug_struct("AuthConfig");
        shown.field("username", &self.username).field("server_address", &self.server_address);
        shown.finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use base64::engine::general_purpose::{STANDARD, STANDARD_NO_PAD, URL_SAFE_NO_PAD};

    fn auth() -> AuthConfig {
        // In base64, this password contains both characters in which the alphabets differ.
        AuthConfig { username: "ann".into(), password: "~~~???ÿÿ>>".into(), ..AuthConfig::default() }
    }

    #[test]
    fn a_header_is_read_as_it_was_written() {
        assert_eq!(AuthConfig::from_header(&auth().to_header()), Ok(Some(auth())));
    }

    #[test]
    fn a_login_belongs_to_the_registry_that_it_names() {
        for (address, registry) in [
            ("", "ghcr.io"),
            ("https://index.docker.io/v1/", "docker.io"),
            ("Registry.Example:443", "registry.example"),
            ("http://localhost:5000/v2/", "localhost:5000"),
        ] {
            let login = AuthConfig { server_address: address.into(), ..auth() };
            assert_eq!(login.registry("ghcr.io/shop/web:1"), registry);
        }
    }

    #[test]
    fn every_way_to_write_base64_is_read() {
        let json = serde_json::to_vec(&auth()).unwrap();
        let texts = [STANDARD.encode(&json), STANDARD_NO_PAD.encode(&json), URL_SAFE_NO_PAD.encode(&json)];
        assert!(texts[0].contains(['+', '/']), "the test needs a text that differs: {}", texts[0]);
        for text in texts {
            assert_eq!(AuthConfig::from_header(&text), Ok(Some(auth())), "{text}");
        }
    }

    #[test]
    fn nothing_and_an_empty_object_mean_no_credentials() {
        for json in ["{}", "null", r#"{"serveraddress":"example.com"}"#] {
            assert_eq!(AuthConfig::from_header(&STANDARD.encode(json)), Ok(None), "{json}");
        }
        assert_eq!(AuthConfig::from_header(""), Ok(None));
    }

    #[test]
    fn what_is_no_header_is_refused_and_no_secret_is_shown() {
        for text in ["%%", &STANDARD.encode("password"), &STANDARD.encode("[1]")] {
            let error = AuthConfig::from_header(text).unwrap_err().to_string();
            assert!(error.starts_with("the header X-Registry-Auth cannot be read"), "{error}");
        }
        assert!(!format!("{:?}", auth()).contains("~~~"));
    }
}
