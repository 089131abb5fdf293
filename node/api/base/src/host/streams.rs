//! The bodies of requests and responses, as streams.

use bytes::Bytes;
use futures::stream::BoxStream;

/// The body of a request, as it arrives.
pub type Upload = BoxStream<'static, std::io::Result<Bytes>>;

/// The body of a response that is produced while it is sent. An error ends it early.
pub type Download = BoxStream<'static, std::io::Result<Bytes>>;
