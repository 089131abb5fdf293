//! Errors of the registry client.

use std::path::PathBuf;
use std::time::Duration;

use thiserror::Error;

/// The underlying error of a library.
pub type Cause = Box<dyn std::error::Error + Send + Sync>;

/// Why a request to a registry failed. Each message names the image or registry, the reason, and what the
/// user can do about it.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum Error {
    /// A setting is malformed.
    #[error("invalid {setting} \"{value}\": {reason}")]
    Setting {
        /// The name of the setting in the daemon's configuration.
        setting: &'static str,
        /// The value of the setting.
        value: String,
        /// What is wrong with it.
        reason: String,
    },
    /// The name of a registry or repository, a tag, or a digest is malformed.
    #[error("invalid {what} \"{value}\"")]
    Name {
        /// What is malformed, e.g. `tag`.
        what: &'static str,
        /// The malformed value.
        value: String,
    },
    /// The repository exists, but not this manifest or blob. Some registries also answer this way when the
    /// repository itself is missing.
    #[error("{what} was not found: {reason}")]
    NotFound {
        /// The image or blob.
        what: String,
        /// The registry's message.
        reason: String,
    },
    /// The repository does not exist.
    #[error("{what} was not found: {reason}. Check the repository's name, or log in if it is private")]
    RepositoryNotFound {
        /// The image or blob.
        what: String,
        /// The registry's message.
        reason: String,
    },
    /// The credentials are missing or wrong.
    #[error(
        "{registry}: the login for {what} is missing or wrong: {reason}. Log in with: skep login {registry}"
    )]
    Unauthorized {
        /// The registry's name.
        registry: String,
        /// The requested image or blob, or the user who logs in.
        what: String,
        /// The registry's message.
        reason: String,
    },
    /// The credentials do not permit this.
    #[error("access to {what} is denied: {reason}. The repository may not exist, or needs another login")]
    Denied {
        /// The requested image or blob, or the user who logs in.
        what: String,
        /// The registry's message.
        reason: String,
    },
    /// This user or IP address has sent too many requests.
    #[error("{registry} limits requests: {reason}. {}, log in for a higher limit, or set a mirror", wait(.retry_after))]
    TooManyRequests {
        /// The registry's name.
        registry: String,
        /// The registry's message.
        reason: String,
        /// How long to wait before the next request, if the registry says so.
        retry_after: Option<Duration>,
    },
    /// The connection could not be opened, or was lost too often.
    #[error("cannot reach {registry}: {reason}")]
    Unreachable {
        /// The host, with its port unless that is the default one.
        registry: String,
        reason: Connection,
        /// The library's error.
        #[source]
        source: Cause,
    },
    /// The registry's certificate is not trusted.
    #[error(
        "the certificate of {registry} is not trusted: {reason}. Put the certificate of its authority into \
         certs.d/{registry}/ca.crt, or add {registry} to insecure-registries"
    )]
    Certificate {
        /// The host, with its port unless that is the default one.
        registry: String,
        /// What is wrong with it.
        reason: String,
        /// The library's error.
        #[source]
        source: Cause,
    },
    /// The content does not match the requested digest.
    #[error(
        "{what} has the wrong content: its digest is {actual}. Try again; if the error persists, the registry's copy is damaged"
    )]
    WrongDigest {
        /// The image or blob, with the expected digest.
        what: String,
        /// The digest of the received content.
        actual: String,
    },
    /// The content is longer or shorter than expected.
    #[error("{what} has the wrong size: {actual} bytes instead of {expected}")]
    WrongSize {
        /// The image or blob.
        what: String,
        /// The expected size in bytes.
        expected: u64,
        /// The actual size in bytes. If there was too much data, the count stops when that is noticed.
        actual: u64,
    },
    /// A manifest in a format that Docker dropped in 2019.
    #[error(
        "{image} uses the old manifest format schema 1, which is not supported. Push the image again with a current tool"
    )]
    Schema1 { image: String },
    /// An answer is larger than any valid one.
    #[error("the answer for {what} is larger than {limit} bytes")]
    TooLarge {
        /// What was requested.
        what: String,
        /// The limit in bytes.
        limit: u64,
    },
    /// Any other refusal by the registry.
    #[error("{registry} refuses {what}: {reason} (status {status})")]
    Refused {
        /// The registry's name.
        registry: String,
        /// What was requested.
        what: String,
        /// The HTTP status.
        status: u16,
        /// The registry's error code, such as `MANIFEST_INVALID`. Empty if it sent none.
        code: String,
        /// The registry's message.
        reason: String,
    },
    /// The answer violates the protocol.
    #[error("the answer of {registry} for {what} cannot be understood: {reason}")]
    Malformed {
        /// The registry's name.
        registry: String,
        /// What was requested.
        what: String,
        /// What is wrong with the answer.
        reason: String,
    },
    /// The client for a registry could not be set up, for example because its client certificate does not
    /// match its key.
    #[error("cannot prepare connections to {registry}: {reason}")]
    Setup {
        /// The registry's name.
        registry: String,
        /// What is wrong.
        reason: String,
    },
    /// A file cannot be read.
    #[error("cannot read {}: {source}", path.display())]
    File {
        /// The file.
        path: PathBuf,
        /// The error of the operating system.
        #[source]
        source: std::io::Error,
    },
}

/// Why a connection failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum Connection {
    /// The host name has no address.
    #[error("no such host")]
    NoSuchHost,
    /// No server listens at this address.
    #[error("connection refused")]
    Refused,
    /// The registry did not answer in time.
    #[error("no answer in time")]
    TimedOut,
    /// The server does not use TLS.
    #[error("it does not speak HTTPS. If it uses plain HTTP, add it to insecure-registries")]
    NotTls,
    /// The connection was lost.
    #[error("the connection was lost")]
    Broken,
}

fn wait(retry_after: &Option<Duration>) -> String {
    match retry_after {
        Some(time) => format!("Wait {} seconds", time.as_secs().max(1)),
        None => "Wait".to_owned(),
    }
}
