//! Tells addresses of repositories and registries from paths.

/// Whether a text names something on another host, such as `https://example.com/app.git` or `git@example.com:app`.
pub(crate) fn is_remote(text: &str) -> bool {
    text.contains("://") || text.starts_with("git@")
}
