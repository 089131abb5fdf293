//! Looks up, reads and writes manifests and indexes at one registry or mirror.

use bytes::Bytes;
use reqwest::Method;
use reqwest::header::{ACCEPT, CONTENT_TYPE};
use serde::Deserialize;
use serde::de::IgnoredAny;

use crate::digest::Hasher;
use crate::names;
use crate::remote_repository::{Access, RemoteRepository};
use crate::server::{Answer, Payload, RegistryRequest};
use crate::{Descriptor, Error, Manifest};

/// The largest manifest, in bytes. The limit comes from the distribution specification.
const MANIFEST_LIMIT: u64 = 4 << 20;
/// The size limit in bytes for answers whose body is not used.
const REST_LIMIT: u64 = 1 << 20;
const OCI_INDEX: &str = "application/vnd.oci.image.index.v1+json";
const OCI_MANIFEST: &str = "application/vnd.oci.image.manifest.v1+json";
const ACCEPTED: &str = "application/vnd.oci.image.index.v1+json, application/vnd.oci.image.manifest.v1+json, \
     application/vnd.docker.distribution.manifest.list.v2+json, \
     application/vnd.docker.distribution.manifest.v2+json, */*;q=0.1";

/// The fields of a manifest that describe its type.
#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct Head {
    schema_version: u32,
    media_type: String,
    manifests: Option<IgnoredAny>,
}

impl RemoteRepository {
    /// Resolves a tag or digest to a descriptor. Uses the headers of the answer, or the manifest itself if
    /// they are incomplete.
    pub(crate) async fn resolve(&self, reference: &str) -> Result<Descriptor, Error> {
        match self.head(reference).await? {
            Some(found) => Ok(found),
            None => Ok(self.manifest(reference).await?.descriptor),
        }
    }

    /// Asks for the digest first, and downloads the manifest only if `cached` does not have it.
    pub(crate) async fn manifest_unless_cached(
        &self,
        reference: &str,
        cached: &(dyn Fn(&str) -> Option<Vec<u8>> + Sync),
    ) -> Result<Manifest, Error> {
        if let Some(descriptor) = self.head(reference).await?
            && let Some(bytes) = cached(&descriptor.digest)
        {
            return Ok(Manifest { descriptor, bytes: bytes.into() });
        }
        self.manifest(reference).await
    }

    /// The descriptor in the headers; none if they are incomplete, or the registry refuses the request.
    async fn head(&self, reference: &str) -> Result<Option<Descriptor>, Error> {
        let answer = self.remote.fetch(&self.ask_manifest(Method::HEAD, reference)?, REST_LIMIT).await;
        let found = match answer {
            Ok(answer) => described(&self.encrypted(answer, reference)?),
            // The answer to a HEAD request has no body with a reason, and some registries do not support
            // HEAD. So request the manifest itself.
            Err(error) if is_final(&error) => None,
            Err(error) => return Err(error),
        };
        let found = found.filter(|found| !reference.contains(':') || found.digest == reference);
        let Some(found) = found else { return Ok(None) };
        if is_schema1(&found.media_type) {
            return Err(Error::Schema1 { image: self.image_name(reference) });
        }
        if found.size > MANIFEST_LIMIT {
            return Err(Error::TooLarge { what: self.image_name(reference), limit: MANIFEST_LIMIT });
        }
        Ok(Some(found))
    }

    /// Downloads and checks a manifest.
    pub(crate) async fn manifest(&self, reference: &str) -> Result<Manifest, Error> {
        let answer = self.remote.fetch(&self.ask_manifest(Method::GET, reference)?, MANIFEST_LIMIT).await?;
        self.read_manifest(self.encrypted(answer, reference)?, reference)
    }

    /// Checks a manifest.
    pub(crate) fn read_manifest(&self, answer: Answer, reference: &str) -> Result<Manifest, Error> {
        let stated =
            answer.header("docker-content-digest").filter(|stated| names::check_digest(stated).is_ok());
        let wanted = if reference.contains(':') { Some(reference) } else { stated };
        let digest = Hasher::of(&answer.bytes, wanted.unwrap_or_default());
        if let Some(wanted) = wanted.filter(|wanted| *wanted != digest) {
            return Err(Error::WrongDigest { what: self.image_name(wanted), actual: digest });
        }
        let head: Head = serde_json::from_slice(&answer.bytes).map_err(|error| Error::Malformed {
            registry: self.remote.address.name.clone(),
            what: self.image_name(reference),
            reason: error.to_string(),
        })?;
        let media_type = media_type(&answer, &head);
        if is_schema1(&media_type) || head.schema_version == 1 {
            return Err(Error::Schema1 { image: self.image_name(reference) });
        }
        let size = answer.bytes.len() as u64;
        Ok(Manifest { descriptor: Descriptor { media_type, digest, size }, bytes: answer.bytes })
    }

    pub(crate) async fn push_manifest(
        &self,
        reference: &str,
        media_type: &str,
        bytes: Bytes,
    ) -> Result<String, Error> {
        names::check_reference(reference)?;
        let digest = Hasher::of(&bytes, reference);
        let what = self.image_name(reference);
        if reference.contains(':') && reference != digest {
            return Err(Error::WrongDigest { what, actual: digest });
        }
        let ask = self.ask(Method::PUT, &format!("manifests/{reference}"), what, Access::Write)?;
        let ask = RegistryRequest { payload: Payload::Bytes(bytes), ..ask.header(CONTENT_TYPE, media_type) };
        self.remote.fetch(&ask, REST_LIMIT).await?;
        Ok(digest)
    }

    /// Refuses an answer that came without encryption, unless the request contained a digest. For a tag
    /// nothing else shows that the answer is genuine.
    fn encrypted(&self, answer: Answer, reference: &str) -> Result<Answer, Error> {
        if !answer.lost_encryption || reference.contains(':') {
            return Ok(answer);
        }
        Err(Error::Malformed {
            registry: self.remote.address.name.clone(),
            what: self.image_name(reference),
            reason: format!("it came from {} without encryption", answer.url.host_str().unwrap_or_default()),
        })
    }

    fn ask_manifest(&self, method: Method, reference: &str) -> Result<RegistryRequest, Error> {
        names::check_reference(reference)?;
        let what = self.image_name(reference);
        Ok(self.ask(method, &format!("manifests/{reference}"), what, Access::Read)?.header(ACCEPT, ACCEPTED))
    }
}

/// Whether the registry has refused the request. A GET may then still succeed or give a reason.
fn is_final(error: &Error) -> bool {
    match error {
        Error::Refused { status, .. } => *status < 500,
        Error::NotFound { .. } | Error::RepositoryNotFound { .. } => true,
        Error::Unauthorized { .. } | Error::Denied { .. } => true,
        _ => false,
    }
}

pub(crate) fn described(answer: &Answer) -> Option<Descriptor> {
    let digest =
        answer.header("docker-content-digest").filter(|digest| names::check_digest(digest).is_ok())?;
    let size = answer.header("content-length")?.parse().ok().filter(|size| *size > 0)?;
    let media_type = content_type(answer).filter(|kind| is_telling(kind))?;
    Some(Descriptor { media_type: media_type.to_owned(), digest: digest.to_owned(), size })
}

fn media_type(answer: &Answer, head: &Head) -> String {
    match content_type(answer).filter(|kind| is_telling(kind)) {
        Some(kind) => kind.to_owned(),
        None if !head.media_type.is_empty() => head.media_type.clone(),
        None if head.manifests.is_some() => OCI_INDEX.to_owned(),
        None => OCI_MANIFEST.to_owned(),
    }
}

fn content_type(answer: &Answer) -> Option<&str> {
    answer.header("content-type")?.split(';').next().map(str::trim)
}

/// Whether a media type says what the content is. Plain file servers send only `application/json` or less.
fn is_telling(media_type: &str) -> bool {
    media_type.starts_with("application/vnd.")
}

fn is_schema1(media_type: &str) -> bool {
    media_type.starts_with("application/vnd.docker.distribution.manifest.v1+")
}
