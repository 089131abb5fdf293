//! Decides under which name, and in which directory, copied files appear. The rules are those of Docker and cp(1).

use skep_client::Failure;

/// What is to be copied.
#[derive(Clone, Copy, Debug)]
pub(super) struct Source {
    pub(super) is_directory: bool,
}

/// What is at the destination before the copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Existing {
    Nothing,
    Directory,
    File,
}

/// Where the files go.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Destination {
    /// The directory that they are put into.
    pub(super) dir: String,
    /// The name of the file or directory there; none keeps the source's name.
    pub(super) renamed: Option<String>,
}

impl Destination {
    /// Decides for a destination path.
    ///
    /// # Errors
    /// If a file would have to be a directory, or the other way round.
    pub(super) fn of(source: Source, destination: &str, there: Existing) -> Result<Self, Failure> {
        let trimmed = destination.trim_end_matches('/');
        match there {
            Existing::Directory => return Ok(Self { dir: destination.to_owned(), renamed: None }),
            Existing::File if source.is_directory => {
                let text = format!("cannot copy a directory: {destination} is a file");
                return Err(Failure::Invalid(text));
            }
            Existing::File | Existing::Nothing if !source.is_directory && trimmed != destination => {
                let text = format!(
                    "no such directory: {destination}: make it first, or leave out the '/' at the end"
                );
                return Err(Failure::Invalid(text));
            }
            _ => {}
        }
        let (dir, name) = match trimmed.rsplit_once('/') {
            Some(("", name)) => ("/", name),
            Some((dir, name)) => (dir, name),
            None => (".", trimmed),
        };
        Ok(Self { dir: dir.to_owned(), renamed: Some(name.to_owned()) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_go_where_cp_puts_them() {
        let (file, directory) = (Source { is_directory: false }, Source { is_directory: true });
        let reported = |source, path: &str, there| {
            let target = Destination::of(source, path, there).ok()?;
            Some(format!("{} {}", target.dir, target.renamed.unwrap_or_else(|| "-".into())))
        };
        for (source, path, there, expected) in [
            (file, "/a/b", Existing::Nothing, Some("/a b")),
            (file, "b", Existing::Nothing, Some(". b")),
            (file, "/b", Existing::File, Some("/ b")),
            (file, "/a/", Existing::Nothing, None),
            (file, "/a/", Existing::File, None),
            (file, "/a/", Existing::Directory, Some("/a/ -")),
            (directory, "/a/b", Existing::Directory, Some("/a/b -")),
            (directory, "/a/b", Existing::Nothing, Some("/a b")),
            (directory, "/a/b/", Existing::Nothing, Some("/a b")),
            (directory, "/a/b", Existing::File, None),
        ] {
            assert_eq!(reported(source, path, there).as_deref(), expected, "{path} {there:?}");
        }
    }
}
