//! Requests and answers about secrets and configs, which have the same format.

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::{Deserialize, Serialize};
use skep_model as model;

use crate::{Unsupported, Version, rfc3339};

/// Docker's name for the template driver.
const TEMPLATE_DRIVER: &str = "golang";

/// The answer to `GET /secrets/{id}` and `GET /configs/{id}`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ContentObject {
    #[serde(rename = "ID")]
    pub id: String,
    pub version: Version,
    /// When it was created.
    pub created_at: String,
    /// When it last changed.
    pub updated_at: String,
    /// Its settings.
    pub spec: ContentSpec,
    /// The number of the current content, which grows by one with each new content. Docker does not have this
    /// field.
    pub content_version: u64,
}

/// The settings of a secret or config, also used to create one.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ContentSpec {
    pub name: String,
    pub labels: Option<BTreeMap<String, String>>,
    /// The content in base64. Never returned for a secret.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub data: Option<String>,
    /// The template driver, if the content is a template.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub templating: Option<Templating>,
}

/// The driver that fills in a content for each task.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct Templating {
    /// `golang`, or empty if the content is not a template.
    pub name: String,
}

/// The answer after creating one.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct ContentCreated {
    #[serde(rename = "ID")]
    pub id: String,
}

/// The body of `POST /secrets/{id}/rotate` and `POST /configs/{id}/rotate`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ContentRotate {
    /// The new content in base64.
    pub data: String,
}

/// The answer to [`ContentRotate`].
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ContentRotated {
    /// The number of the current content.
    pub content_version: u64,
    /// The names of the services that are updated to it.
    pub services: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// The result of deleting the earlier contents of a secret or config.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct ContentPurged {
    /// The numbers of the deleted versions.
    pub versions: Vec<u64>,
}

impl ContentRotate {
    /// A request with this content.
    pub fn new(content: &[u8]) -> Self {
        Self { data: STANDARD.encode(content) }
    }

    /// The decoded content.
    ///
    /// # Errors
    /// If it is not valid base64.
    pub fn content(&self) -> Result<model::Content, Unsupported> {
        decoded(&self.data)
    }
}

impl ContentSpec {
    /// The settings with this content.
    pub fn new(spec: &model::ContentSpec, content: &[u8]) -> Self {
        Self { data: Some(STANDARD.encode(content)), ..Self::from(spec) }
    }

    /// The decoded content.
    ///
    /// # Errors
    /// If it is not valid base64.
    pub fn content(&self) -> Result<model::Content, Unsupported> {
        decoded(self.data.as_deref().unwrap_or_default())
    }
}

fn decoded(text: &str) -> Result<model::Content, Unsupported> {
    let bytes =
        STANDARD.decode(text).map_err(|error| Unsupported::value("Data", format!("not base64: {error}")))?;
    Ok(model::Content(bytes))
}

impl From<&model::ContentSpec> for ContentSpec {
    fn from(spec: &model::ContentSpec) -> Self {
        let driver = Templating { name: TEMPLATE_DRIVER.into() };
        Self {
            name: spec.name.clone(),
            labels: Some(spec.labels.clone()),
            templating: spec.templated.then_some(driver),
            ..Self::default()
        }
    }
}

impl TryFrom<&ContentSpec> for model::ContentSpec {
    type Error = Unsupported;

    fn try_from(spec: &ContentSpec) -> Result<Self, Unsupported> {
        let driver = spec.templating.clone().unwrap_or_default();
        if !matches!(driver.name.as_str(), "" | TEMPLATE_DRIVER) {
            let reason = format!("'{}' is not a template driver: use {TEMPLATE_DRIVER}", driver.name);
            return Err(Unsupported::value("Templating.Name", reason));
        }
        Ok(Self {
            name: spec.name.clone(),
            labels: spec.labels.clone().unwrap_or_default(),
            templated: !driver.name.is_empty(),
        })
    }
}

impl ContentObject {
    /// A secret without its content.
    pub fn secret(secret: &model::Secret) -> Self {
        shown(secret, &secret.id)
    }

    /// A config, including its content.
    pub fn config(config: &model::Config) -> Self {
        let mut shown = shown(config, &config.id);
        shown.spec.data = config.content(config.latest()).map(|content| STANDARD.encode(&content.0));
        shown
    }
}

fn shown<I>(held: &model::ContentObject<I>, id: &impl ToString) -> ContentObject {
    ContentObject {
        id: id.to_string(),
        version: Version { index: held.meta.version },
        created_at: rfc3339(held.meta.created_at),
        updated_at: rfc3339(held.meta.updated_at),
        spec: ContentSpec::from(&held.spec),
        content_version: held.latest(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn contents_and_templates_are_read() {
        let text = r#"{"Name":"key","Labels":{},"Data":"aGk=","Templating":{"Name":"golang"}}"#;
        let read: ContentSpec = crate::read_request(text.as_bytes()).unwrap();
        assert_eq!(read.content().unwrap().0, b"hi");
        assert!(model::ContentSpec::try_from(&read).unwrap().templated);
        let driver = ContentSpec { templating: Some(Templating { name: "x".into() }), ..read.clone() };
        assert!(model::ContentSpec::try_from(&driver).is_err());
        assert!(ContentSpec { data: Some("-".into()), ..read }.content().is_err());
        let other = crate::read_request::<ContentSpec>(br#"{"Name":"key","Driver":{"Name":"vault"}}"#);
        assert_eq!(other.unwrap_err().to_string(), "Driver is not supported by this version of Skep");
    }
}
