//! Where the entries of an archive go, and what they may replace.

use std::ffi::{OsStr, OsString};

/// How an archive is unpacked.
#[derive(Clone, Debug, Default)]
pub struct UnpackOptions {
    /// The directory for the archive's files, as a path in the root. It may have links and `..`.
    pub below: Vec<OsString>,
    /// Another name for the archive's topmost entry, and whether its paths have such an entry.
    pub renamed: Option<(OsString, bool)>,
    /// Who owns the files.
    pub owners: Owners,
    /// Whether it is an error if a directory would replace something else, or something else a directory.
    pub keeps_kinds: bool,
    /// Whether its maker may have fewer rights than whoever unpacks it. Files then lose their set-id bits, and a device is an error.
    pub is_untrusted: bool,
    /// Whether a link on the way to an entry is an error, also in `below`. That keeps all entries in that directory.
    pub refuses_links: bool,
    /// Whether no other process writes below the root meanwhile. If one may, pipes and devices need `/proc`.
    pub is_sole_writer: bool,
}

/// Who owns unpacked files.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Owners {
    /// Those that the archive names.
    #[default]
    Archived,
    /// This user and group.
    Fixed(u32, u32),
    /// Whoever runs this program.
    Own,
}

impl UnpackOptions {
    /// The path for an entry; none for the directory itself.
    pub(crate) fn place<'a>(&'a self, path: Vec<&'a OsStr>) -> Option<Vec<&'a OsStr>> {
        let (name, left_out) = match &self.renamed {
            Some((name, topmost)) => (Some(name.as_os_str()), usize::from(*topmost)),
            None => (None, 0),
        };
        let own: Vec<&OsStr> = name.into_iter().chain(path.into_iter().skip(left_out)).collect();
        let below = self.below.iter().map(OsString::as_os_str);
        (!own.is_empty()).then(|| below.chain(own).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_topmost_entry_gets_another_name() {
        let placed = |options: &UnpackOptions, path: &str| {
            let path = path.split('/').filter(|part| !part.is_empty()).map(OsStr::new).collect();
            options.place(path).map(|parts| parts.join(OsStr::new("/")).into_string().unwrap())
        };
        let below = vec!["srv".into(), "..".into()];
        let options = UnpackOptions { below, ..UnpackOptions::default() };
        assert_eq!((placed(&options, "a/b").as_deref(), placed(&options, "")), (Some("srv/../a/b"), None));
        let named = UnpackOptions { renamed: Some(("new".into(), true)), ..UnpackOptions::default() };
        assert_eq!(placed(&named, "old/b").as_deref(), Some("new/b"));
        let whole = UnpackOptions { renamed: Some(("new".into(), false)), ..UnpackOptions::default() };
        assert_eq!(
            (placed(&whole, "").as_deref(), placed(&whole, "b").as_deref()),
            (Some("new"), Some("new/b"))
        );
    }
}
