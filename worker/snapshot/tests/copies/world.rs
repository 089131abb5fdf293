//! A group of two trees, its mirror and its replica, and a description of trees that does not use the crate.

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, Read, Write};
use std::os::unix::fs::MetadataExt;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};

use skep_snapshot::{Mirror, Offer, Progress, Replica, Result, Roots, Sent, Stop, send};

pub(crate) const TREES: [&str; 2] = ["db", "wal"];

pub(crate) type Description = BTreeMap<PathBuf, String>;

pub(crate) struct World {
    pub(crate) home: tempfile::TempDir,
    pub(crate) sources: Roots,
    pub(crate) replica: PathBuf,
}

impl World {
    pub(crate) fn new() -> Self {
        Self::within(&std::env::temp_dir())
    }

    pub(crate) fn within(directory: &Path) -> Self {
        let home = tempfile::tempdir_in(directory).unwrap();
        let sources = roots(|tree| home.path().join(tree));
        sources.values().for_each(|root| fs::create_dir(root).unwrap());
        Self { replica: home.path().join("replica"), home, sources }
    }

    /// A path in the sources, starting with the tree's name.
    pub(crate) fn path(&self, path: &str) -> PathBuf {
        self.home.path().join(path)
    }

    pub(crate) fn mirror(&self) -> Mirror {
        Mirror::open(&self.path("mirror")).unwrap()
    }

    /// Takes a point in time, and returns its roots.
    pub(crate) fn point(&self) -> Roots {
        let mut mirror = self.mirror();
        mirror.refresh(&self.sources, &Stop::default()).unwrap();
        mirror.capture(&self.sources, &Stop::default(), || ()).unwrap();
        roots(|tree| mirror.path(tree))
    }

    pub(crate) fn send(&self, label: Option<&str>) -> Sent {
        let (sent, received) = self.transfer(&self.sources, label, Fault::None);
        received.unwrap();
        sent.unwrap()
    }

    pub(crate) fn transfer(
        &self,
        sources: &Roots,
        label: Option<&str>,
        fault: Fault,
    ) -> (Result<Sent>, Result<()>) {
        let (ours, stream) = UnixStream::pair().unwrap();
        std::thread::scope(|scope| {
            let receiver = scope.spawn(move || {
                let stream = Faulty { stream, fault, at: 0 };
                Replica::receive(
                    &self.replica,
                    &TREES.map(String::from),
                    stream,
                    &Stop::default(),
                    |_| Ok(()),
                )
            });
            let sent =
                send(Offer { sources, label, note: b"note" }, ours, &Progress::default(), &Stop::default());
            let received = receiver.join().unwrap_or_else(|panic| {
                assert!(panic.is::<Crashed>(), "the receiver panicked");
                Err(skep_snapshot::Error::Cancelled)
            });
            (sent, received)
        })
    }

    pub(crate) fn label(&self) -> Option<String> {
        Replica::open(&self.replica).unwrap().whole().unwrap().map(|whole| whole.label.clone())
    }

    pub(crate) fn replica_roots(&self) -> Roots {
        roots(|tree| Replica::tree_in(&self.replica, tree))
    }
}

pub(crate) fn roots(path: impl Fn(&str) -> PathBuf) -> Roots {
    TREES.iter().map(|tree| (tree.to_string(), path(tree))).collect()
}

/// What happens at a byte of the receiver's input.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Fault {
    None,
    /// The receiver unwinds, and so does not clean up.
    Crash(u64),
    Flip(u64, u8),
}

struct Crashed;

struct Faulty {
    stream: UnixStream,
    fault: Fault,
    at: u64,
}

impl Read for Faulty {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let room = match self.fault {
            Fault::Crash(at) if at == self.at => std::panic::resume_unwind(Box::new(Crashed)),
            Fault::Crash(at) => buffer.len().min((at - self.at) as usize),
            // A wrong length makes both sides wait.
            Fault::Flip(at, _) if self.at > at => {
                self.stream.set_read_timeout(Some(std::time::Duration::from_millis(20)))?;
                buffer.len()
            }
            _ => buffer.len(),
        };
        let count = self.stream.read(&mut buffer[..room])?;
        if let Fault::Flip(at, bits) = self.fault
            && (self.at..self.at + count as u64).contains(&at)
        {
            buffer[(at - self.at) as usize] ^= bits;
        }
        self.at += count as u64;
        Ok(count)
    }
}

impl Write for Faulty {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.stream.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Every path at or below a root, sorted.
pub(crate) fn paths(root: &Path) -> Vec<PathBuf> {
    let (mut all, mut next) = (vec![root.to_owned()], 0);
    while let Some(path) = all.get(next).cloned() {
        if path.symlink_metadata().is_ok_and(|found| found.is_dir()) {
            all.extend(fs::read_dir(path).unwrap().map(|entry| entry.unwrap().path()));
        }
        next += 1;
    }
    all.sort();
    all
}

/// All that a copy must keep, except holes.
pub(crate) fn describe(roots: &Roots) -> Description {
    let (mut description, mut first_names) = (Description::new(), BTreeMap::new());
    for (tree, root) in roots {
        for path in paths(root) {
            let (found, name) =
                (path.symlink_metadata().unwrap(), Path::new(tree).join(path.strip_prefix(root).unwrap()));
            let content = match found.file_type() {
                kind if kind.is_file() => {
                    format!("{:x}", twox_hash::XxHash3_128::oneshot(&fs::read(&path).unwrap()))
                }
                kind if kind.is_symlink() => format!("{:?}", path.read_link().unwrap()),
                _ => found.rdev().to_string(),
            };
            let links = (!found.is_dir())
                .then(|| (found.nlink(), first_names.entry(found.ino()).or_insert(name.clone())));
            let numbers = (found.uid(), found.gid(), found.mtime(), found.mtime_nsec());
            description.insert(
                name,
                format!("{:o} {numbers:?} {content} {links:?} {:?}", found.mode(), extended(&path)),
            );
        }
    }
    description
}

fn extended(path: &Path) -> BTreeMap<String, Vec<u8>> {
    let mut buffer = [0_u8; 1024];
    let length = rustix::fs::llistxattr(path, &mut buffer).unwrap();
    let names = String::from_utf8(buffer[..length].to_vec()).unwrap();
    let with_value = |name: &str| {
        let length = rustix::fs::lgetxattr(path, name, &mut buffer).unwrap();
        (name.to_owned(), buffer[..length].to_vec())
    };
    names.split_terminator('\0').map(with_value).collect()
}

#[track_caller]
pub(crate) fn assert_same(copy: &Description, wanted: &Description, context: impl std::fmt::Debug) {
    for path in copy.keys().chain(wanted.keys()) {
        assert_eq!(copy.get(path), wanted.get(path), "{path:?}, {context:?}");
    }
}

/// Bytes without repeats.
pub(crate) fn noise(seed: u64, length: usize) -> Vec<u8> {
    use rand::{RngCore, SeedableRng};
    let mut bytes = vec![0; length];
    rand::rngs::SmallRng::seed_from_u64(seed).fill_bytes(&mut bytes);
    bytes
}

/// Waits until the stamps of all files count as settled, even while writers are live.
pub(crate) fn settle() {
    std::thread::sleep(std::time::Duration::from_millis(1100));
}
