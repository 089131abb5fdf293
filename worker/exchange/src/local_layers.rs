//! What this node can send to others: layers of its images, and the pieces of unfinished ones.

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::sync::{Arc, Weak};
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use skep_image::ImageStore;
use skep_model::ImageHolder;
use tokio::sync::OnceCell;

use crate::ExchangeError;
use crate::piece_list::{PieceHasher, PieceList};
use crate::spool::{self, Spool};
use crate::tracker::{PieceTracker, Request, Source};

/// Number of layers whose piece lists are remembered. Making a list again means reading the whole layer.
const LISTS_MAX: usize = 500;
/// How long a tracker that nobody uses is kept.
const LEDGER_KEPT: Duration = Duration::from_secs(600);

type SharedList = Arc<OnceCell<Arc<PieceList>>>;

/// The layers of this node.
#[derive(Debug)]
pub(crate) struct LocalLayers {
    images: ImageStore,
    /// The directory for unfinished layers.
    dir: PathBuf,
    unfinished: Mutex<BTreeMap<String, Weak<Spool>>>,
    lists: Mutex<BTreeMap<String, SharedList>>,
    /// By layer, with the time of the last request.
    trackers: Mutex<BTreeMap<String, (Duration, PieceTracker)>>,
}

impl LocalLayers {
    pub(crate) fn new(images: ImageStore, dir: PathBuf) -> Self {
        let (unfinished, lists, trackers) = Default::default();
        Self { images, dir, unfinished, lists, trackers }
    }

    pub(crate) fn images(&self) -> &ImageStore {
        &self.images
    }

    /// The pieces of a layer; none if this node does not have all of it. The first call reads the whole layer.
    pub(crate) async fn list(&self, layer: &str) -> Result<Option<Arc<PieceList>>, ExchangeError> {
        let cell = self.list_cell(layer);
        let listed = cell.get_or_try_init(|| async {
            let (images, layer) = (self.images.clone(), layer.to_owned());
            let reading = tokio::task::spawn_blocking(move || read_list(&images, &layer));
            reading.await.map_err(|_| PieceListError::Failed(ExchangeError::Stopped))?.map(Arc::new)
        });
        match listed.await {
            Ok(list) => Ok(Some(Arc::clone(list))),
            Err(PieceListError::Absent) => Ok(None),
            Err(PieceListError::Failed(error)) => Err(error),
        }
    }

    /// A piece of a layer; none if this node does not have it.
    pub(crate) async fn piece(
        self: &Arc<Self>,
        layer: &str,
        index: usize,
    ) -> Result<Option<Vec<u8>>, ExchangeError> {
        let (own, layer, list) = (Arc::clone(self), layer.to_owned(), self.known_list(layer));
        let reading = tokio::task::spawn_blocking(move || {
            let unfinished = own.lock_unfinished().get(&layer).and_then(Weak::upgrade);
            if let Some(spool) = unfinished
                && let Some(bytes) = spool.piece(index).map_err(|error| own.failed(error))?
            {
                return Ok(Some(bytes));
            }
            let (Some(archive), Some(range)) =
                (own.images.layer_archive(&layer)?, list.and_then(|list| list.range(index)))
            else {
                return Ok(None);
            };
            let mut bytes = Vec::with_capacity(usize::try_from(range.end - range.start).unwrap_or_default());
            archive.write(range, &mut bytes)?;
            Ok(Some(bytes))
        });
        reading.await.map_err(|_| ExchangeError::Stopped)?
    }

    /// Opens the file for a layer that this node is getting. Blocks.
    pub(crate) fn begin(&self, layer: &str, list: PieceList) -> Result<Arc<Spool>, ExchangeError> {
        if let Some(spool) = self.lock_unfinished().get(layer).and_then(Weak::upgrade) {
            return Ok(spool);
        }
        // Others ask for the list, too, as soon as the layer is complete.
        self.list_cell(layer).set(Arc::new(list.clone())).unwrap_or_default();
        let name = layer.rsplit(':').next().unwrap_or_default();
        let spool = Arc::new(Spool::open(&self.dir, name, list).map_err(|error| self.failed(error))?);
        let mut unfinished = self.lock_unfinished();
        unfinished.retain(|_, spool| spool.strong_count() > 0);
        unfinished.insert(layer.to_owned(), Arc::downgrade(&spool));
        Ok(spool)
    }

    /// Deletes what abandoned attempts left. Blocks.
    pub(crate) fn sweep(&self) {
        let used: Vec<String> = self.lock_unfinished().keys().cloned().collect();
        spool::sweep(&self.dir, |name| used.iter().any(|layer| layer.ends_with(name)));
    }

    /// The pieces that a node should get next, and from whom.
    pub(crate) fn next(
        &self,
        (layer, pieces): (&str, usize),
        request: &Request,
        holders: Vec<ImageHolder>,
        now: Duration,
    ) -> Vec<Source> {
        let mut trackers = self.trackers.lock();
        trackers.retain(|_, (used, _)| now.saturating_sub(*used) < LEDGER_KEPT);
        let (used, tracker) =
            trackers.entry(layer.to_owned()).or_insert_with(|| (now, PieceTracker::new(pieces)));
        *used = now;
        tracker.add_holders(holders);
        tracker.next(request, now)
    }

    pub(crate) fn failed(&self, source: io::Error) -> ExchangeError {
        ExchangeError::Directory { dir: self.dir.display().to_string(), source }
    }

    fn list_cell(&self, layer: &str) -> SharedList {
        let mut lists = self.lists.lock();
        if lists.len() >= LISTS_MAX && !lists.contains_key(layer) {
            lists.pop_first();
        }
        Arc::clone(lists.entry(layer.to_owned()).or_default())
    }

    fn known_list(&self, layer: &str) -> Option<Arc<PieceList>> {
        let lists = self.lists.lock();
        lists.get(layer).and_then(|cell| cell.get().cloned())
    }

    fn lock_unfinished(&self) -> MutexGuard<'_, BTreeMap<String, Weak<Spool>>> {
        self.unfinished.lock()
    }
}

/// Why there is no list.
enum PieceListError {
    /// The node does not have the layer.
    Absent,
    Failed(ExchangeError),
}

fn read_list(images: &ImageStore, layer: &str) -> Result<PieceList, PieceListError> {
    let failed = |error: skep_image::Error| PieceListError::Failed(error.into());
    let archive = images.layer_archive(layer).map_err(failed)?.ok_or(PieceListError::Absent)?;
    let mut listing = PieceHasher::new(archive.size());
    archive.write(0..u64::MAX, &mut listing).map_err(failed)?;
    let damaged =
        || skep_image::Error::Layer(format!("the files of the layer {layer} were changed on the disk"));
    listing.finish(layer).ok_or_else(|| failed(damaged()))
}
