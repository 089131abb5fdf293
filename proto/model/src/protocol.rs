//! Names and numbers that clients and nodes must agree on.

/// The name in every manager's certificate, whatever its address. Nodes and clients expect it when they connect.
pub const SERVER_NAME: &str = "swarm-manager";
/// The protocol that clients of the API name in TLS (ALPN). Nodes never offer it.
pub const API_PROTOCOL: &[u8] = b"http/1.1";
/// The TCP port on which nodes send each other images.
pub const IMAGE_PORT: u16 = 7946;
/// The TCP ports on which nodes serve routes.
pub const WEB_PORTS: [u16; 2] = [80, 443];
/// With a number, the name of a directory in a build's archive that holds an additional context.
pub const CONTEXT_PREFIX: &str = ".skep-context-";

/// `POST /build?remote=kept:ID` has only the changes of a context that the daemon has kept.
pub const KEPT_CONTEXT_PREFIX: &str = "kept:";

/// A smaller build context is not worth keeping.
pub const KEPT_CONTEXT_BYTES_MIN: u64 = 4 << 20;
