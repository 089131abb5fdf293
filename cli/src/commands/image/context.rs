//! Packs the files that a build may copy, while they are sent.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Read, Seek, Write};
use std::path::{Path, PathBuf};

use skep_client::{Body, Failure, body_written, read_text};
use skep_dockerfile::Ignore;
use skep_files::{PathEntry, PathWalk};
use tar::{Builder, Header};
use tokio::task::JoinHandle;

/// The name of a Dockerfile that is outside the directory.
const OUTSIDE: &str = ".skep-dockerfile";

/// The files of a build on their way to the daemon.
pub(super) struct ContextUpload(JoinHandle<io::Result<()>>);

impl ContextUpload {
    /// Why the files could not be read, if that is what made the request fail.
    pub(super) async fn failure(self) -> Option<Failure> {
        let error = self.0.await.ok()?.err()?;
        // The daemon has not read all of it, and says why.
        let own = error.kind() != ErrorKind::BrokenPipe;
        own.then(|| Failure::operation("cannot pack the build's files", error))
    }
}

/// What a build needs of a directory.
#[derive(Default)]
struct Context {
    /// Where its files are in the archive.
    place: PathBuf,
    /// The additional contexts.
    more: Vec<Self>,
    root: PathBuf,
    dockerfile: PathBuf,
    /// The Dockerfile's path in the directory, if it is there.
    inside: Option<String>,
    rules: String,
    ignore: Ignore,
}

/// Packs a directory without the files that its `.dockerignore` names. Returns the archive as a request's body, the
/// Dockerfile's path in it, and what becomes of the packing. `temporary` is kept until then.
///
/// # Errors
/// When there is no Dockerfile, or the rules cannot be read.
pub(super) fn pack(
    dir: &Path,
    dockerfile: Option<&Path>,
    more: BTreeMap<String, PathBuf>,
    temporary: impl Send + 'static,
) -> Result<(Body, String, ContextUpload), Failure> {
    let mut context = Context::read(dir, dockerfile)?;
    for (place, root) in more {
        let ignore = read_rules(&root.join(".dockerignore"))?.1;
        context.more.push(Context { place: place.into(), root, ignore, ..Context::default() });
    }
    let name = context.inside.clone().unwrap_or_else(|| OUTSIDE.to_owned());
    let (body, packing) = body_written(move |out| context.write(out).map(|()| drop(temporary)));
    Ok((body, name, ContextUpload(packing)))
}

impl Context {
    fn read(dir: &Path, dockerfile: Option<&Path>) -> Result<Self, Failure> {
        let chosen = dockerfile.map_or_else(|| dir.join("Dockerfile"), Path::to_owned);
        if !chosen.is_file() {
            let text = format!("there is no Dockerfile at {}: name it with -f FILE", chosen.display());
            return Err(Failure::Invalid(text));
        }
        let real = |path: &Path| fs::canonicalize(path).map_err(|error| Failure::file(path, error));
        let (root, dockerfile) = (real(dir)?, real(&chosen)?);
        let inside = dockerfile.strip_prefix(&root).ok().map(|path| path.display().to_string());
        let own = chosen.with_file_name(format!("{}.dockerignore", file_name(&chosen)));
        let list = if own.is_file() { own } else { root.join(".dockerignore") };
        let (rules, ignore) = read_rules(&list)?;
        Ok(Self { root, dockerfile, inside, rules, ignore, ..Self::default() })
    }

    fn write(&self, out: impl Write) -> io::Result<()> {
        let mut archive = Builder::new(out);
        self.add(&mut archive)?;
        for other in &self.more {
            archive.append_dir(&other.place, &other.root)?;
            other.add(&mut archive)?;
        }
        if self.inside.is_none() {
            // The build must not copy it.
            let rules = format!("{}\n{OUTSIDE}\n{OUTSIDE}.dockerignore\n", self.rules);
            put(&mut archive, OUTSIDE, &fs::read(&self.dockerfile)?)?;
            put(&mut archive, &format!("{OUTSIDE}.dockerignore"), rules.as_bytes())?;
        }
        archive.into_inner()?.flush()
    }

    /// Adds what is below the root, in the order of the names.
    fn add(&self, archive: &mut Builder<impl Write>) -> io::Result<()> {
        let mut walk = PathWalk::new(&self.root, "");
        if let Some(root) = walk.step() {
            walk.enter(&root).map_err(|error| named(&root.path, &error))?;
        }
        while let Some(entry) = walk.step() {
            let PathEntry { path: whole, name: path } = &entry;
            let metadata = whole.symlink_metadata().map_err(|error| named(whole, &error))?;
            if !self.wants(&path.to_string_lossy(), metadata.is_dir()) {
                continue;
            }
            let mut header = Header::new_gnu();
            header.set_metadata(&metadata);
            let name = self.place.join(path);
            if metadata.is_dir() {
                archive.append_data(&mut header, &name, io::empty())?;
                walk.enter(&entry).map_err(|error| named(whole, &error))?;
            } else if metadata.is_symlink() {
                archive.append_link(&mut header, &name, fs::read_link(whole)?)?;
            } else if metadata.is_file() {
                let added = append(archive, &mut header, &name, whole);
                added.map_err(|error| named(whole, &error))?;
            }
        }
        Ok(())
    }

    fn wants(&self, path: &str, is_directory: bool) -> bool {
        // The daemon reads the Dockerfile and the rules, even if the rules name them.
        let own = path.strip_suffix(".dockerignore").unwrap_or(path);
        let leads = |own: &String| own.strip_prefix(path).is_some_and(|rest| rest.starts_with('/'));
        path == ".dockerignore"
            || self.inside.as_deref() == Some(own)
            || !self.ignore.excludes(path)
            || (is_directory && (self.ignore.has_exceptions() || self.inside.as_ref().is_some_and(leads)))
    }
}

fn read_rules(list: &Path) -> Result<(String, Ignore), Failure> {
    let rules = if list.is_file() { read_text(list)? } else { String::new() };
    let ignore = Ignore::parse(&rules).map_err(|problems| {
        let reported: Vec<String> =
            problems.iter().map(|problem| format!("{}, {problem}", list.display())).collect();
        Failure::Invalid(reported.join("\n"))
    })?;
    Ok((rules, ignore))
}

fn file_name(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

/// Says which file an error is about, unless the reader of the archive is gone.
fn named(path: &Path, error: &io::Error) -> io::Error {
    match error.kind() {
        ErrorKind::BrokenPipe => ErrorKind::BrokenPipe.into(),
        kind => io::Error::new(kind, format!("{}: {error}", path.display())),
    }
}

/// Adds a file with the size that it has now, even if somebody writes to it.
fn append(
    archive: &mut Builder<impl Write>,
    header: &mut Header,
    path: &Path,
    whole: &Path,
) -> io::Result<()> {
    let mut file = File::open(whole)?;
    let size = file.metadata()?.len();
    header.set_size(size);
    archive.append_data(header, path, (&mut file).take(size))?;
    if file.stream_position()? == size {
        return Ok(());
    }
    Err(io::Error::other("it became shorter while it was read: build again"))
}

fn put(archive: &mut Builder<impl Write>, name: &str, bytes: &[u8]) -> io::Result<()> {
    let mut header = Header::new_gnu();
    header.set_size(bytes.len() as u64);
    header.set_mode(0o644);
    archive.append_data(&mut header, name, bytes)
}

#[cfg(test)]
mod tests {
    use std::ffi::OsStr;
    use std::os::unix::ffi::OsStrExt;

    use super::*;

    fn packed(dir: &Path, dockerfile: Option<&Path>) -> (Vec<PathBuf>, Option<String>) {
        let context = Context::read(dir, dockerfile).unwrap();
        let mut bytes = Vec::new();
        context.write(&mut bytes).unwrap();
        let mut archive = tar::Archive::new(bytes.as_slice());
        let paths = archive.entries().unwrap().map(|entry| entry.unwrap().path().unwrap().into_owned());
        (paths.collect(), context.inside)
    }

    #[test]
    fn ignored_files_stay_here_but_not_the_dockerfile() {
        let home = tempfile::tempdir().unwrap();
        let dir = home.path().join("app");
        for place in ["src", "target/deep", "docs"] {
            fs::create_dir_all(dir.join(place)).unwrap();
        }
        for file in ["Dockerfile", "src/main", "target/deep/big", "docs/a.md", "docs/keep.md"] {
            fs::write(dir.join(file), file).unwrap();
        }
        fs::write(dir.join(".dockerignore"), "target\nDockerfile\ndocs\n!docs/keep.md\n").unwrap();
        let (paths, inside) = packed(&dir, None);
        assert_eq!(inside.as_deref(), Some("Dockerfile"));
        for there in ["Dockerfile", ".dockerignore", "src/main", "docs/keep.md"] {
            assert!(paths.contains(&there.into()), "{there}: {paths:?}");
        }
        assert!(!paths.iter().any(|path| path.ends_with("big") || path.ends_with("a.md")), "{paths:?}");
        let outside = home.path().join("other");
        fs::write(&outside, "FROM scratch").unwrap();
        let (paths, inside) = packed(&dir, Some(&outside));
        assert!(inside.is_none() && paths.contains(&OUTSIDE.into()), "{paths:?}");
        let missing = Context::read(home.path(), None).err().unwrap().to_string();
        assert!(missing.contains("name it with -f"), "{missing}");
    }

    #[test]
    fn names_are_bytes() {
        let home = tempfile::tempdir().unwrap();
        let name = OsStr::from_bytes(b"\xff.txt");
        fs::write(home.path().join(name), "x").unwrap();
        fs::write(home.path().join("Dockerfile"), "FROM scratch").unwrap();
        assert!(packed(home.path(), None).0.contains(&name.into()));
    }
}
