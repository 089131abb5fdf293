//! The secrets and logins that come in the headers of a request to build.

use std::collections::BTreeMap;

use axum::http::HeaderMap;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value;
use skep_api_base::host::builds::BuildKeys;
use skep_api_base::http::refusal::Refusal;
use skep_macros::boxed_async;
use skep_model::ImageName;
use skep_rest::{AuthConfig, decode_any_base64, read_request};
use tokio::net::UnixStream;

/// The header with secrets: a JSON object of ids and contents, each in base64, itself in base64. Docker has none.
const SECRETS_HEADER: &str = "x-skep-build-secrets";
/// Docker's header with logins: a JSON object of registries and logins, in base64.
const LOGINS_HEADER: &str = "x-registry-config";

/// What a client has sent.
pub(crate) struct SentKeys {
    secrets: BTreeMap<String, Vec<u8>>,
    logins: BTreeMap<String, Value>,
    /// The sockets of SSH agents on this host, by their ids.
    agents: BTreeMap<String, String>,
}

impl SentKeys {
    pub(crate) fn read(headers: &HeaderMap, agents: BTreeMap<String, String>) -> Result<Self, Refusal> {
        let wrong = || Refusal::malformed("the header with the build's secrets cannot be read");
        let secret = |(id, content): (String, Value)| Some((id, STANDARD.decode(content.as_str()?).ok()?));
        let secrets = object(headers, SECRETS_HEADER).and_then(|all| all.into_iter().map(secret).collect());
        // Docker's daemon builds without logins if it cannot read them.
        Ok(Self {
            agents,
            secrets: secrets.ok_or_else(wrong)?,
            logins: object(headers, LOGINS_HEADER).unwrap_or_default(),
        })
    }
}

#[boxed_async]
impl BuildKeys for SentKeys {
    async fn has_agent(&self, id: &str) -> bool {
        self.agents.contains_key(id)
    }

    async fn forward_agent(&self, id: &str, mut command: UnixStream) -> std::io::Result<()> {
        let mut agent = UnixStream::connect(self.agents.get(id).ok_or(std::io::ErrorKind::NotFound)?).await?;
        tokio::io::copy_bidirectional(&mut command, &mut agent).await.map(drop)
    }

    async fn secret(&self, id: &str) -> Option<Vec<u8>> {
        self.secrets.get(id).cloned()
    }

    async fn login(&self, registry: &str) -> Option<AuthConfig> {
        login_among(&self.logins, registry)
    }
}

/// The login that a request has for this registry.
pub(super) fn sent_login(headers: &HeaderMap, registry: &str) -> Option<AuthConfig> {
    login_among(&object(headers, LOGINS_HEADER)?, registry)
}

fn login_among(logins: &BTreeMap<String, Value>, registry: &str) -> Option<AuthConfig> {
    let is_for = |address: &str| ImageName::registry_at(address) == ImageName::registry_at(registry);
    let (_, login) = logins.iter().find(|(address, _)| is_for(address))?;
    read_request(login.to_string().as_bytes()).ok()
}

/// A header with a JSON object in either kind of base64; none if it cannot be read.
fn object(headers: &HeaderMap, name: &str) -> Option<BTreeMap<String, Value>> {
    let Some(header) = headers.get(name) else { return Some(BTreeMap::new()) };
    serde_json::from_slice(&decode_any_base64(header.to_str().ok()?)?).ok()
}
