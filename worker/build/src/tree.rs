//! The files that a build may copy from: its context, a stage or an image.

use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use skep_dockerfile::Ignore;
use skep_files::PathWalk;

use crate::attributes::{self, Attributes};
use crate::digest::Digest;
use crate::entry::{EntryKind, TreeEntry};
use crate::{BuildError, FileDigests, View, rooted, wildcard};

/// Files to copy from. Clones share what they know.
#[derive(Clone)]
pub(crate) struct Tree {
    pub(crate) root: PathBuf,
    pub(crate) ignore: Arc<Ignore>,
    /// Whether copies keep the owners of files. In a context they mean nothing.
    pub(crate) owners: bool,
    /// The digests of the files that were read.
    digests: FileDigests,
    _view: Option<Arc<dyn View>>,
}

/// What a source of a copy means.
#[derive(Debug)]
pub(crate) struct SelectedFiles {
    /// Its path in the tree.
    pub(crate) name: PathBuf,
    /// All of it. A directory comes before what it holds. Never empty.
    pub(crate) entries: Vec<TreeEntry>,
}

impl SelectedFiles {
    pub(crate) fn is_directory(&self) -> bool {
        self.entries.first().is_some_and(TreeEntry::is_directory)
    }
}

impl Tree {
    pub(crate) fn context(root: PathBuf, ignore: Ignore) -> Self {
        Self { root, ignore: Arc::new(ignore), owners: false, digests: FileDigests::default(), _view: None }
    }

    pub(crate) fn with_digests(self, digests: FileDigests) -> Self {
        Self { digests, ..self }
    }

    pub(crate) fn of_view(view: Box<dyn View>) -> Self {
        let root = view.path().to_owned();
        let view = Some(Arc::from(view));
        Self { root, ignore: Arc::default(), owners: true, digests: FileDigests::default(), _view: view }
    }

    /// Finds what a source means. A pattern may mean nothing; a plain path must exist.
    pub(crate) fn select(&self, source: &str, exclude: &Ignore) -> Result<Vec<SelectedFiles>, BuildError> {
        let (plain, names) = wildcard::find(self, source)?;
        let mut all = Vec::new();
        for name in names {
            let entries = self.entries(&name, exclude)?;
            match entries.first() {
                None if plain => return Err(self.missing(source, &name)),
                None => {}
                // Below a directory that was named, the patterns count from there on.
                Some(first) if plain && first.is_directory() => all.push(SelectedFiles { name, entries }),
                Some(_) if exclude.excludes(&last_name(&name)) => {}
                Some(_) => all.push(SelectedFiles { name, entries }),
            }
        }
        Ok(all)
    }

    fn missing(&self, source: &str, name: &Path) -> BuildError {
        let ignored = self.ignore.excludes(&name.to_string_lossy());
        let reason = if ignored {
            "is left out by .dockerignore"
        } else if self.owners {
            "is not among the files to copy from"
        } else {
            "is not in the build's context"
        };
        BuildError::Refused(format!("{source} {reason}"))
    }

    /// What is at a path and below it. Links on the way to it are followed, those below it are not.
    fn entries(&self, name: &Path, exclude: &Ignore) -> Result<Vec<TreeEntry>, BuildError> {
        let start = rooted::resolve(&self.root, name)?;
        let path = self.root.join(&start);
        if fs::symlink_metadata(&path).is_err() {
            return Ok(Vec::new());
        }
        let mut wanted = EntryCollector::default();
        let mut walk = PathWalk::new(&path, "");
        while let Some(found) = walk.step() {
            let metadata =
                fs::symlink_metadata(&found.path).map_err(BuildError::file("read", &found.path))?;
            let Some(mut entry) = TreeEntry::read(found.name.clone(), found.path.clone(), &metadata)? else {
                continue;
            };
            if start.as_os_str().is_empty() && entry.name.as_os_str().is_empty() {
                // The mode of the directory that holds the tree means nothing.
                entry.look.mode = 0o755;
            }
            let (full, named) = (below(&start, &entry.name), below(name, &entry.name));
            // A link's own name counts too.
            let ignored =
                self.ignore.excludes(&text(&full)) || (full != named && self.ignore.excludes(&text(&named)));
            let excluded = exclude.excludes(&text(&entry.name));
            let exceptions =
                (!ignored || self.ignore.has_exceptions()) && (!excluded || exclude.has_exceptions());
            if entry.is_directory() && exceptions {
                walk.enter(&found).map_err(BuildError::file("read", &found.path))?;
            }
            wanted.add(entry, !ignored && !excluded);
        }
        Ok(wanted.entries)
    }

    /// A digest of all that a copy of these would take over, except times.
    pub(crate) fn digest(&self, all: &[SelectedFiles]) -> Result<String, BuildError> {
        let mut digest = Digest::new("content");
        for selected in all {
            digest.add(selected.name.as_os_str().as_bytes());
            digest.add(selected.entries.len().to_le_bytes());
            for entry in &selected.entries {
                digest.add(entry.name.as_os_str().as_bytes());
                digest.add(entry.look.mode.to_le_bytes());
                if self.owners {
                    digest.add(entry.look.uid.to_le_bytes());
                    digest.add(entry.look.gid.to_le_bytes());
                    for (name, value) in self.attributes(entry)? {
                        digest = digest.with(name).with(value);
                    }
                }
                match &entry.kind {
                    // Part of the keys in stored build caches.
                    EntryKind::Directory => digest.add("folder"),
                    EntryKind::File => digest.add(self.digests.of(&entry.path)?),
                    EntryKind::Link(target) => digest.add(target.as_os_str().as_bytes()),
                }
            }
        }
        Ok(digest.finish())
    }

    fn attributes(&self, entry: &TreeEntry) -> Result<Attributes, BuildError> {
        match entry.kind {
            EntryKind::File => {
                attributes::of_file(&entry.path).map_err(BuildError::file("read", &entry.path))
            }
            _ => Ok(Vec::new()),
        }
    }
}

/// Collects entries. A directory that is not wanted itself comes along if something in it is.
#[derive(Default)]
struct EntryCollector {
    entries: Vec<TreeEntry>,
    waiting: Vec<TreeEntry>,
}

impl EntryCollector {
    fn add(&mut self, entry: TreeEntry, wanted: bool) {
        while self.waiting.last().is_some_and(|dir| !entry.name.starts_with(&dir.name)) {
            self.waiting.pop();
        }
        if wanted {
            self.entries.append(&mut self.waiting);
            self.entries.push(entry);
        } else if entry.is_directory() {
            self.waiting.push(entry);
        }
    }
}

/// Like `join`, which adds a `/` for an empty name.
fn below(path: &Path, name: &Path) -> PathBuf {
    if name.as_os_str().is_empty() { path.to_owned() } else { path.join(name) }
}

fn text(path: &Path) -> String {
    path.to_string_lossy().into_owned()
}

fn last_name(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}
