//! The two arguments of a copy.

use std::ffi::OsString;

/// Where files come from or go to.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum CopyLocation {
    /// A path in a container.
    Container { name: String, path: String },
    /// A path on this machine.
    Local(OsString),
    /// Standard input or output.
    Stream,
}

impl CopyLocation {
    /// As in Docker, `/a:b` and `./a:b` are local paths.
    pub(super) fn of(text: &str) -> Self {
        match text.split_once(':') {
            _ if text == "-" => Self::Stream,
            Some((name, path)) if !text.starts_with('/') && !name.starts_with('.') && !name.is_empty() => {
                Self::Container { name: name.to_owned(), path: path.to_owned() }
            }
            _ => Self::Local(text.into()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_colon_separates_container_and_path() {
        let container =
            |name: &str, path: &str| CopyLocation::Container { name: name.into(), path: path.into() };
        assert_eq!(CopyLocation::of("web:/etc/a:b"), container("web", "/etc/a:b"));
        assert_eq!(CopyLocation::of("web:etc"), container("web", "etc"));
        assert_eq!(CopyLocation::of("-"), CopyLocation::Stream);
        for local in ["/a:b", "./a:b", "../a:b", "a", ":a", "."] {
            assert_eq!(CopyLocation::of(local), CopyLocation::Local(local.into()));
        }
    }
}
