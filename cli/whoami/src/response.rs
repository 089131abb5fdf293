//! A response to a request.

/// An HTTP status and a text.
pub(crate) type Answer = (u16, String);
