//! Packs the files that a build may copy, while they are sent.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File, Metadata};
use std::io::{self, ErrorKind, Read, Seek, Write};
use std::path::{Path, PathBuf};

use skep_client::{Body, Failure, body_written, read_text};
use skep_dockerfile::Ignore;
use skep_files::{PathEntry, PathWalk};
use tar::{Builder, EntryType, Header};
use tokio::task::JoinHandle;

use super::sent_files::SentFiles;

/// The name of a Dockerfile that is outside the directory.
const OUTSIDE: &str = ".skep-dockerfile";

/// The files of a build on their way to the daemon.
pub(super) struct ContextUpload {
    packing: JoinHandle<io::Result<()>>,
    /// The id under which the daemon may keep them.
    pub(super) keep_as: Option<String>,
    /// Set if they are only the changes of the context that was kept under this id.
    pub(super) changes_of: Option<String>,
}

/// The daemon that may keep a context, and whether to rely on what it has kept.
#[derive(Clone, Copy)]
pub(super) struct Destination<'a> {
    pub(super) daemon: &'a str,
    pub(super) sends_everything: bool,
}

impl ContextUpload {
    /// Why the files could not be read, if that is what made the request fail.
    pub(super) async fn failure(self) -> Option<Failure> {
        let error = self.packing.await.ok()?.err()?;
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
    destination: Option<Destination<'_>>,
    temporary: impl Send + 'static,
) -> Result<(Body, String, ContextUpload), Failure> {
    let mut context = Context::read(dir, dockerfile)?;
    for (place, root) in more {
        let ignore = read_rules(&root.join(".dockerignore"))?.1;
        context.more.push(Context { place: place.into(), root, ignore, ..Context::default() });
    }
    let name = context.inside.clone().unwrap_or_else(|| OUTSIDE.to_owned());
    // The daemon moves additional contexts out of the main one.
    let sent = destination.filter(|_| context.more.is_empty()).and_then(|destination| {
        let sent = SentFiles::of(destination.daemon, &context.root, &context.dockerfile)?;
        Some(if destination.sends_everything { sent } else { sent.resumed() })
    });
    let keep_as = sent.as_ref().map(|sent| sent.id.clone());
    let changes_of = sent.as_ref().and_then(|sent| sent.previous_id.clone());
    let (body, packing) = body_written(move |out| context.write(out, sent).map(|()| drop(temporary)));
    Ok((body, name, ContextUpload { packing, keep_as, changes_of }))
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

    fn write(&self, out: impl Write, mut sent: Option<SentFiles>) -> io::Result<()> {
        let mut archive = Builder::new(out);
        self.add(&mut archive, sent.as_mut())?;
        // Without its note, the next build is only slower.
        let _ = sent.as_ref().map(SentFiles::save);
        for other in &self.more {
            archive.append_dir(&other.place, &other.root)?;
            other.add(&mut archive, None)?;
        }
        if self.inside.is_none() {
            // The build must not copy it.
            let rules = format!("{}\n{OUTSIDE}\n{OUTSIDE}.dockerignore\n", self.rules);
            put(&mut archive, OUTSIDE, &fs::read(&self.dockerfile)?)?;
            put(&mut archive, &format!("{OUTSIDE}.dockerignore"), rules.as_bytes())?;
        }
        archive.into_inner()?.flush()
    }

    /// Adds what is below the root, in the order of the names, unless it has been `sent`. A named pipe stands for a removed file.
    fn add(&self, archive: &mut Builder<impl Write>, mut sent: Option<&mut SentFiles>) -> io::Result<()> {
        let mut walk = PathWalk::new(&self.root, "");
        if let Some(root) = walk.step() {
            walk.enter(&root).map_err(|error| named(&root.path, &error))?;
        }
        let mut directories = BTreeSet::from([PathBuf::new()]);
        let mut unchanged_directories = BTreeMap::new();
        while let Some(entry) = walk.step() {
            let PathEntry { path: whole, name } = &entry;
            let metadata = whole.symlink_metadata().map_err(|error| named(whole, &error))?;
            let can_be_copied = metadata.is_dir() || metadata.is_file() || metadata.is_symlink();
            if !can_be_copied || !self.wants(&name.to_string_lossy(), metadata.is_dir()) {
                continue;
            }
            if metadata.is_dir() {
                walk.enter(&entry).map_err(|error| named(whole, &error))?;
                directories.insert(name.clone());
            }
            if !sent.as_mut().is_some_and(|sent| sent.note(name, &metadata)) {
                self.add_parents(archive, name, &mut unchanged_directories)?;
                self.add_entry(archive, name, &metadata)?;
            } else if metadata.is_dir() {
                unchanged_directories.insert(name.clone(), metadata);
            }
        }
        // The others go with their directories.
        let has_parent = |name: &&Path| name.parent().is_some_and(|parent| directories.contains(parent));
        for name in sent.iter().flat_map(|sent| sent.removed()).filter(has_parent) {
            self.add_parents(archive, name, &mut unchanged_directories)?;
            let mut header = plain_header(0);
            header.set_entry_type(EntryType::Fifo);
            archive.append_data(&mut header, name, io::empty())?;
        }
        Ok(())
    }

    /// Adds those directories above a file that were left out so far. They would lose their modes otherwise.
    fn add_parents(
        &self,
        archive: &mut Builder<impl Write>,
        name: &Path,
        left_out: &mut BTreeMap<PathBuf, Metadata>,
    ) -> io::Result<()> {
        let parents: Vec<_> = name.ancestors().filter_map(|parent| left_out.remove_entry(parent)).collect();
        parents.iter().rev().try_for_each(|(parent, metadata)| self.add_entry(archive, parent, metadata))
    }

    fn add_entry(
        &self,
        archive: &mut Builder<impl Write>,
        name: &Path,
        metadata: &Metadata,
    ) -> io::Result<()> {
        let (whole, name) = (self.root.join(name), self.place.join(name));
        let mut header = Header::new_gnu();
        header.set_metadata(metadata);
        if metadata.is_dir() {
            archive.append_data(&mut header, &name, io::empty())
        } else if metadata.is_symlink() {
            archive.append_link(&mut header, &name, fs::read_link(whole)?)
        } else {
            append(archive, &mut header, &name, &whole).map_err(|error| named(&whole, &error))
        }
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
    archive.append_data(&mut plain_header(bytes.len() as u64), name, bytes)
}

fn plain_header(size: u64) -> Header {
    let mut header = Header::new_gnu();
    header.set_size(size);
    header.set_mode(0o644);
    header
}

#[cfg(test)]
mod tests {
    use std::ffi::OsStr;
    use std::os::unix::ffi::OsStrExt;

    use super::*;

    fn packed(dir: &Path, dockerfile: Option<&Path>) -> (Vec<PathBuf>, Option<String>) {
        let context = Context::read(dir, dockerfile).unwrap();
        let mut bytes = Vec::new();
        context.write(&mut bytes, None).unwrap();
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

    #[test]
    fn a_second_build_sends_only_changes_and_what_was_too_young_to_trust() {
        let home = tempfile::tempdir().unwrap();
        let (dir, note) = (home.path().join("app"), home.path().join("notes/app"));
        for file in ["Dockerfile", "a/b/edited", "a/b/same", "c/ignored", "gone/file"] {
            fs::create_dir_all(dir.join(file).parent().unwrap()).unwrap();
            fs::write(dir.join(file), vec![0; 2 << 20]).unwrap();
        }
        let sent_at = |now| {
            let mut bytes = Vec::new();
            let sent = SentFiles::at(note.clone(), now).map(SentFiles::resumed);
            Context::read(&dir, None).unwrap().write(&mut bytes, sent).unwrap();
            let mut archive = tar::Archive::new(bytes.as_slice());
            let names = archive.entries().unwrap().flatten().map(|entry| {
                let sign = if entry.header().entry_type().is_fifo() { "-" } else { "" };
                format!("{sign}{}", entry.path().unwrap().display())
            });
            names.collect::<Vec<_>>().join(" ")
        };
        let written = dir.join("Dockerfile").metadata().unwrap().modified().unwrap();
        let later = written + std::time::Duration::from_secs(3600);
        assert_eq!(sent_at(written), sent_at(later));
        assert_eq!(sent_at(later), "");
        fs::write(dir.join("a/b/edited"), "new").unwrap();
        fs::write(dir.join(".dockerignore"), "c/ignored").unwrap();
        skep_files::remove(dir.join("gone")).unwrap();
        assert_eq!(sent_at(later), ".dockerignore a a/b a/b/edited c -c/ignored -gone");
        File::options().write(true).open(&note).unwrap().set_len(48).unwrap();
        assert!(SentFiles::at(note, later).unwrap().resumed().previous_id.is_none());
    }
}
