//! The passes that bring a mirror up to date.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use rustix::fs::{Mode, OFlags, openat};

use super::copy::{self, Comparison};
use super::hashes::{self, BlockHashes, HASHED_FILE_BYTES_MIN, HashedNodes, HashesId};
use crate::error::ActionContext;
use crate::room::{Reserve, SpaceNeeded};
use crate::tree::{Listing, Navigator, Pool, SourceFiles, UpdatePlan, Writers, arrange, mount_epoch, scan};
use crate::{Error, Result, Roots, Stop, record};

const LIVE_PASSES_MAX: usize = 5;
/// After a live pass as short as this, another one gains nothing.
const SHORT_PASS: Duration = Duration::from_millis(100);
/// How many files are compared together. Each takes up to three descriptors.
const BATCH_FILES: usize = 64;

/// A local copy of a group. Only one may be open for a directory.
#[derive(Debug)]
pub struct Mirror {
    directory: PathBuf,
    epoch: u64,
    reflinks: bool,
    /// None if it is not known what the trees hold.
    listing: Option<Listing>,
    /// Belongs to the listing, and is empty without one.
    hashed: HashedNodes,
}

/// A pass that has begun to change the mirror.
struct Pass {
    old: Listing,
    new: Listing,
    plan: UpdatePlan,
    pool: Pool,
    /// The stale nodes whose stamp can be trusted now.
    settled: BTreeSet<usize>,
    /// The new nodes whose hashes are up to date.
    hashed: HashedNodes,
    /// The hashes of the stale ones. They count again only after a complete comparison: nothing else that changes a copy updates them.
    stale_hashes: HashedNodes,
}

impl Mirror {
    /// Opens the mirror in a directory, and creates it if needed.
    ///
    /// # Errors
    /// If the directory cannot be used.
    pub fn open(directory: &Path) -> Result<Self> {
        record::create_directory(&directory.join("trees"))?;
        let what = || format!("use {}", directory.display());
        let epoch = File::open(directory).and_then(mount_epoch).doing(what)?;
        let stored: Option<(u64, Listing, HashedNodes)> = record::read(&directory.join("listing"))?;
        let (listing, hashed) = match stored {
            Some((written_in, listing, hashed)) if written_in == epoch => (Some(listing), hashed),
            _ => (None, HashedNodes::new()),
        };
        let reflinks = has_reflinks(directory);
        Ok(Self { directory: directory.to_owned(), epoch, reflinks, listing, hashed })
    }

    /// Whether its files share their blocks with the source's. Then a pass does not have to read them.
    pub fn has_reflinks(&self) -> bool {
        self.reflinks
    }

    /// The room that its files take besides that of the sources.
    pub fn used_bytes(&self) -> u64 {
        let listing = self.listing.iter().filter(|_| !self.reflinks);
        listing.flat_map(|listing| &listing.nodes).map(|node| node.allocated_bytes).sum()
    }

    /// The copy of a tree. It is one point in time after [`Self::capture`] has succeeded, until the next pass.
    pub fn path(&self, tree: &str) -> PathBuf {
        self.directory.join("trees").join(tree)
    }

    /// Copies from sources that are being written, for as long as the passes get shorter.
    ///
    /// # Errors
    /// If a file cannot be read or written. After [`Error::NoRoom`], the mirror is empty.
    pub fn refresh(&mut self, sources: &Roots, stop: &Stop) -> Result<()> {
        let mut previous = Duration::MAX;
        for _ in 0..LIVE_PASSES_MAX {
            let began = Instant::now();
            self.pass(sources, Writers::Live, stop, || ())?;
            let took = began.elapsed();
            if took < SHORT_PASS || took > previous / 4 * 3 {
                break;
            }
            previous = took;
        }
        Ok(())
    }

    /// Copies what has changed from sources that stand still. Calls `thaw` as soon as they are no longer needed, also
    /// after a failure.
    ///
    /// # Errors
    /// As for [`Self::refresh`], and at the deadline of `stop`.
    pub fn capture(&mut self, sources: &Roots, stop: &Stop, thaw: impl FnOnce()) -> Result<()> {
        self.pass(sources, Writers::Still, stop, thaw)
    }

    fn pass(&mut self, sources: &Roots, writers: Writers, stop: &Stop, thaw: impl FnOnce()) -> Result<()> {
        let read = self.begin(sources, writers, stop).map(|mut pass| {
            let copied = self.copy(&mut pass, sources, writers, stop);
            (pass, copied)
        });
        thaw();
        let done = read.and_then(|(pass, copied)| match copied {
            // What was copied in time is kept, so that the next run does not compare everything.
            Ok(()) | Err(Error::Deadline) => self.finish(pass).and(copied),
            Err(error) => Err(error),
        });
        let mut cleaned = record::remove(&self.directory.join("pool"));
        if matches!(done, Err(Error::NoRoom(_))) {
            self.listing = None;
            self.hashed.clear();
            cleaned = ["listing", "trees", "hashes"]
                .iter()
                .try_for_each(|part| record::remove(&self.directory.join(part)));
        }
        done.and(cleaned)
    }

    fn begin(&mut self, sources: &Roots, writers: Writers, stop: &Stop) -> Result<Pass> {
        record::remove(&self.directory.join("pool"))?;
        let old = match self.listing.take() {
            Some(listing) => listing,
            None => self.list_copies(stop)?,
        };
        let old = &*self.listing.insert(old);
        let mut new = scan(sources, writers, old, stop)?;
        let plan = UpdatePlan::new(old, &BTreeSet::new(), &mut new);
        let need = plan.need(old, &new);
        SpaceNeeded { bytes: if self.reflinks { 0 } else { need.bytes }, ..need }
            .check(&self.directory, Reserve::Small)?;
        record::remove(&self.directory.join("listing"))?;
        let (old, old_hashes) = (self.listing.take().unwrap_or_default(), std::mem::take(&mut self.hashed));
        let pool = Pool::open(&self.directory.join("pool"))?;
        record::create_directory(&self.directory.join("hashes"))?;
        let bases = plan.bases.iter().enumerate();
        let inherited = bases.filter_map(|(node, base)| Some((node, *old_hashes.get(base.as_ref()?)?)));
        let (stale_hashes, hashed) = inherited.partition(|(node, _)| plan.stale.binary_search(node).is_ok());
        Ok(Pass { old, new, plan, pool, settled: BTreeSet::new(), hashed, stale_hashes })
    }

    /// Lists the mirror itself, as one of which no content is known.
    fn list_copies(&self, stop: &Stop) -> Result<Listing> {
        let trees = self.directory.join("trees");
        record::create_directory(&trees)?;
        let entries = fs::read_dir(&trees).doing(|| format!("read {}", trees.display()))?;
        let named =
            entries.flatten().filter_map(|entry| Some((entry.file_name().into_string().ok()?, entry.path())));
        let mut listing = scan(&named.collect(), Writers::Still, &Listing::default(), stop)?;
        listing.nodes.iter_mut().for_each(|node| node.settled = false);
        Ok(listing)
    }

    /// Copies the content of the stale files: in place if they have a base, otherwise into the pool.
    fn copy(&self, pass: &mut Pass, sources: &Roots, writers: Writers, stop: &Stop) -> Result<()> {
        let Pass { old, new, plan, pool, settled, hashed, stale_hashes } = pass;
        let mut files = SourceFiles::new(sources, new, writers, &plan.stale)?;
        let (mut copies, places) =
            (Navigator::new(old.roots_in(&self.directory.join("trees"))), old.places());
        for batch in plan.stale.chunks(BATCH_FILES) {
            let (mut comparisons, mut may_be_same) = (Vec::new(), BTreeSet::new());
            for &index in batch {
                stop.check()?;
                let Some(source) = files.open(index)? else { continue };
                let what = || format!("copy {}", files.show(index));
                let target = match plan.bases[index].map(|base| places[base]) {
                    Some(place) => copies.go(&old.directories, place.directory).and_then(|directory| {
                        let flags = OFlags::RDWR | OFlags::NOFOLLOW | OFlags::CLOEXEC;
                        Ok(openat(directory, place.name, flags, Mode::empty())?.into())
                    }),
                    None => pool.create(index),
                };
                let target = target.doing(what)?;
                // It counts as changed until the opposite is known. A clone always changes the copy's ctime, so a file that
                // looks the same is compared if there is time.
                let looks_same = plan.changes.nodes.insert(index);
                let clones = self.reflinks && !(looks_same && writers == Writers::Live);
                if clones && copy::reflink(&source, &target).doing(what)? {
                    files.confirm(index, &source)?;
                    settled.insert(index);
                    continue;
                }
                if looks_same {
                    may_be_same.insert(index);
                }
                let size = new.nodes[index].size().unwrap_or_default();
                let hashes = self.open_hashes(size, stale_hashes.remove(&index)).doing(what)?;
                comparisons.push(Comparison::new(index, source, size, target, hashes).doing(what)?);
            }
            copy::compare_all(&comparisons, &files, writers, stop)?;
            for comparison in comparisons {
                let index = comparison.node;
                files.confirm(index, &comparison.source)?;
                if may_be_same.contains(&index) && !comparison.has_changed_target() {
                    plan.changes.nodes.remove(&index);
                }
                // A frozen source is not synced, so a mapped page may be written again unnoticed.
                if writers == Writers::Live {
                    settled.insert(index);
                }
                if let Some(hashes) = comparison.hashes {
                    hashed.insert(index, hashes.id);
                }
            }
        }
        Ok(())
    }

    /// The hashes for a copy that gets this size: the known ones, new ones, or none if it is small.
    fn open_hashes(&self, size: u64, known: Option<HashesId>) -> io::Result<Option<BlockHashes>> {
        if size < HASHED_FILE_BYTES_MIN {
            return Ok(None);
        }
        BlockHashes::open(&self.directory.join("hashes"), known.unwrap_or_else(HashesId::random)).map(Some)
    }

    fn finish(&mut self, pass: Pass) -> Result<()> {
        let Pass { old, mut new, plan, pool, settled, hashed, .. } = pass;
        plan.stale.iter().for_each(|node| new.nodes[*node].settled &= settled.contains(node));
        let trees = self.directory.join("trees");
        pool.fill(&trees, &old, &new, &plan)?;
        arrange(&trees, &new, &plan.changes, &pool)?;
        hashes::keep_only(&self.directory.join("hashes"), &hashed)?;
        record::write(&self.directory.join("listing"), &(self.epoch, &new, &hashed))?;
        (self.listing, self.hashed) = (Some(new), hashed);
        Ok(())
    }
}

/// Tries to clone an empty file that has no name.
fn has_reflinks(directory: &Path) -> bool {
    let flags = OFlags::TMPFILE | OFlags::RDWR | OFlags::CLOEXEC;
    let create = || rustix::fs::open(directory, flags, Mode::RUSR).map(File::from);
    match (create(), create()) {
        (Ok(source), Ok(target)) => copy::reflink(&source, &target).unwrap_or(false),
        _ => false,
    }
}
