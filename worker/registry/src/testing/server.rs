//! The test registry, as tests use it.

use std::collections::BTreeMap;
use std::net::TcpListener;
use std::sync::Arc;
use std::time::{Duration, Instant};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use parking_lot::{Mutex, MutexGuard};
use serde_json::json;
use tokio::sync::Notify;

use super::access::{Login, Tokens};
use super::content::Contents;
use super::faults::Faults;
use super::listener;
use crate::Descriptor;

const MANIFEST: &str = "application/vnd.oci.image.manifest.v1+json";
const CONFIG: &str = "application/vnd.oci.image.config.v1+json";
const LAYER: &str = "application/vnd.oci.image.layer.v1.tar";

/// A registry in this process, with its own thread. It ends when this is dropped.
#[derive(Debug)]
pub struct Server {
    address: String,
    authority: Option<String>,
    shared: Arc<Shared>,
}

/// A request that the server received.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recorded {
    /// The method in capital letters.
    pub method: String,
    /// The path, with the query.
    pub path: String,
    /// The value of the header `Authorization`.
    pub authorization: Option<String>,
    /// The value of the header `Range`.
    pub range: Option<String>,
    /// Whether the storage server received the request. Downloads of blobs may be redirected there.
    pub to_storage: bool,
}

/// What the server's thread shares with the owner of the server.
#[derive(Debug, Default)]
pub(super) struct Shared {
    pub(super) state: Mutex<State>,
    /// Tells all connections to close.
    pub(super) hang_up: Notify,
    /// Tells the thread to end.
    pub(super) end: Notify,
}

#[derive(Debug, Default)]
pub(super) struct State {
    pub(super) scheme: &'static str,
    pub(super) address: String,
    pub(super) storage: String,
    pub(super) repositories: BTreeMap<String, Contents>,
    pub(super) uploads: BTreeMap<String, Vec<u8>>,
    pub(super) faults: Faults,
    pub(super) login: Login,
    pub(super) tokens: Tokens,
    pub(super) recorded: Vec<Recorded>,
    pub(super) away_until: Option<Instant>,
}

/// A complete request.
#[derive(Debug)]
pub(super) struct ReceivedRequest {
    pub(super) method: String,
    pub(super) path: String,
    pub(super) query: String,
    pub(super) authorization: Option<String>,
    pub(super) range: Option<String>,
    pub(super) content_type: Option<String>,
    pub(super) body: Bytes,
}

impl Server {
    /// Starts a server that uses plain HTTP.
    pub fn start() -> Self {
        Self::serve(None)
    }

    /// Starts a server that uses HTTPS, with a certificate from its own authority.
    pub fn start_tls() -> Self {
        Self::serve(Some(listener::Identity::new()))
    }

    fn serve(identity: Option<listener::Identity>) -> Self {
        let bind = || TcpListener::bind("127.0.0.1:0").unwrap();
        let (registry, storage) = (bind(), bind());
        let address = registry.local_addr().unwrap().to_string();
        let state = State {
            scheme: if identity.is_some() { "https" } else { "http" },
            address: address.clone(),
            storage: storage.local_addr().unwrap().to_string(),
            ..State::default()
        };
        let shared = Arc::new(Shared { state: Mutex::new(state), ..Shared::default() });
        let authority = identity.as_ref().map(|identity| identity.authority.clone());
        listener::spawn(Arc::clone(&shared), registry, storage, identity);
        Self { address, authority, shared }
    }

    /// `127.0.0.1:PORT`, as image names contain it.
    pub fn address(&self) -> &str {
        &self.address
    }

    /// The URL, as the setting for mirrors expects it.
    pub fn url(&self) -> String {
        format!("{}://{}", self.state().scheme, self.address)
    }

    /// The authority's certificate, PEM. None with plain HTTP.
    pub fn authority(&self) -> Option<&str> {
        self.authority.as_deref()
    }

    /// Stores an image with these layers and returns its digest. The layers must be tar archives if the test
    /// unpacks them.
    pub fn push_image(&self, path: &str, tag: &str, layers: &[Vec<u8>]) -> String {
        let diffs: Vec<String> = layers.iter().map(|layer| crate::digest::Hasher::of(layer, "")).collect();
        let architecture = if cfg!(target_arch = "aarch64") { "arm64" } else { "amd64" };
        let config = json!({
            "architecture": architecture, "os": "linux", "config": {},
            "rootfs": { "type": "layers", "diff_ids": diffs },
        });
        let config = self.put_blob(path, CONFIG, config.to_string());
        let layers = layers.iter().map(|layer| self.put_blob(path, LAYER, layer.clone()));
        let layers: Vec<_> = layers.map(|layer| json(&layer)).collect();
        let manifest = json!({
            "schemaVersion": 2, "mediaType": MANIFEST, "config": json(&config), "layers": layers,
        });
        self.put_manifest(path, tag, MANIFEST, manifest.to_string())
    }

    /// Stores a blob.
    pub fn put_blob(&self, path: &str, media_type: &str, bytes: impl Into<Bytes>) -> Descriptor {
        self.state().repositories.entry(path.into()).or_default().put_blob(media_type, bytes.into())
    }

    /// Stores a manifest or index under a tag or its digest. Returns its digest.
    pub fn put_manifest(
        &self,
        path: &str,
        reference: &str,
        media_type: &str,
        bytes: impl Into<Bytes>,
    ) -> String {
        let mut state = self.state();
        state.repositories.entry(path.into()).or_default().put_manifest(reference, media_type, bytes.into())
    }

    /// The content of a stored blob.
    pub fn blob(&self, path: &str, digest: &str) -> Option<Bytes> {
        self.state().repositories.get(path)?.blobs.get(digest).cloned()
    }

    /// The media type and the bytes of a stored manifest, by tag or digest.
    pub fn manifest(&self, path: &str, reference: &str) -> Option<(String, Bytes)> {
        let (_, media_type, bytes) = self.state().repositories.get(path)?.manifest(reference)?;
        Some((media_type, bytes))
    }

    /// Changes the faults of the server from now on.
    pub fn faults(&self, change: impl FnOnce(&mut Faults)) {
        change(&mut self.state().faults);
    }

    /// Sets who may use the server from now on.
    pub fn require(&self, login: Login) {
        self.state().login = login;
    }

    /// Closes all connections and accepts no new ones for a while, like a registry that restarts.
    pub fn go_away(&self, time: Duration) {
        self.state().away_until = Some(Instant::now() + time);
        self.shared.hang_up.notify_waiters();
    }

    /// All requests so far.
    pub fn requests(&self) -> Vec<Recorded> {
        self.state().recorded.clone()
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.shared.state()
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.shared.hang_up.notify_waiters();
        self.shared.end.notify_one();
    }
}

impl Shared {
    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }
}

impl State {
    /// Whether the request is permitted in this repository.
    pub(super) fn may(&mut self, request: &ReceivedRequest, path: &str, action: &str) -> bool {
        let header = request.authorization.as_deref();
        match &self.login {
            Login::Open => true,
            Login::Basic(name, password) => {
                header == Some(&format!("Basic {}", STANDARD.encode(format!("{name}:{password}"))))
            }
            Login::Tokens(..) => self.tokens.allow(header, Some((path, action)).filter(|_| !path.is_empty())),
        }
    }
}

fn json(descriptor: &Descriptor) -> serde_json::Value {
    let Descriptor { media_type, digest, size } = descriptor;
    json!({ "mediaType": media_type, "digest": digest, "size": size })
}
