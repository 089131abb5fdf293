//! Progress and results of transfers between the node and registries.

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::ErrorDetail;

/// One line of the progress stream of a pull or push.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct TransferLine {
    /// What is being done, in Docker's wording.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub status: String,
    /// How much of the layer has been transferred.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub progress_detail: Option<ProgressDetail>,
    /// The same as text for users.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub progress: String,
    /// The layer (the first digits of its digest), or the tag in the first line.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub id: String,
    /// The error. This is then the last line.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
    /// The same error in the field where Docker's clients look first.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error_detail: Option<ErrorDetail>,
    /// The result of a push.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub aux: Option<Value>,
}

/// The progress of one layer, in bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ProgressDetail {
    /// Transferred so far.
    #[serde(skip_serializing_if = "is_zero")]
    pub current: u64,
    /// Total size.
    #[serde(skip_serializing_if = "is_zero")]
    pub total: u64,
}

impl TransferLine {
    /// A line without progress numbers.
    pub fn status(id: &str, status: impl Into<String>) -> Self {
        Self { id: id.to_owned(), status: status.into(), ..Self::default() }
    }

    /// The last line of a failed stream.
    pub fn failed(message: String) -> Self {
        let error_detail = Some(ErrorDetail { message: message.clone() });
        Self { error: Some(message), error_detail, ..Self::default() }
    }
}

/// The answer to `GET /distribution/{name}/json`: what a registry has under a name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub struct DistributionInspect {
    /// The manifest, or an index of several manifests.
    pub descriptor: DistributionDescriptor,
    /// The platforms on which the image runs.
    pub platforms: Vec<DistributionPlatform>,
}

/// A manifest in a registry.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct DistributionDescriptor {
    pub media_type: String,
    /// `sha256:...`.
    pub digest: String,
    /// Its size in bytes.
    pub size: u64,
}

/// A platform as named in image indexes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct DistributionPlatform {
    /// `amd64`, `arm64`.
    pub architecture: String,
    /// `linux`.
    pub os: String,
    /// `v7`; empty if irrelevant.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub variant: String,
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde gives a reference")]
fn is_zero(number: &u64) -> bool {
    *number == 0
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_are_dockers() {
        let detail = Some(ProgressDetail { current: 5, total: 10 });
        let line = TransferLine { progress_detail: detail, ..TransferLine::status("abc", "Downloading") };
        let text = serde_json::to_string(&line).unwrap();
        assert_eq!(text, r#"{"status":"Downloading","progressDetail":{"current":5,"total":10},"id":"abc"}"#);
        let text = serde_json::to_string(&TransferLine::failed("no".into())).unwrap();
        assert_eq!(text, r#"{"error":"no","errorDetail":{"message":"no"}}"#);
    }
}
