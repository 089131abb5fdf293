//! Gets one layer, piece by piece, from several nodes.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;
use futures::stream::{FuturesUnordered, StreamExt};
use skep_model::{ImageHolder, NodeId};
use skep_runtime::Backoff;
use skep_wire::{Wire, v1};

use crate::ExchangeError;
use crate::error::PeerError;
use crate::fetch::{Fetch, Fetcher, blocking};
use crate::spool::Spool;

/// Number of pieces of a layer that are fetched at the same time.
const PIECES_AT_ONCE: usize = 4;
/// How long to wait when other nodes are getting all missing pieces at the moment; it doubles each time.
const WAIT_FIRST: Duration = Duration::from_millis(10);
const WAIT_LONGEST: Duration = Duration::from_millis(500);
/// After so many failures in a row, a node that has the whole layer is given up.
const FAILURES_MAX: usize = 3;

/// Why a layer did not arrive.
enum LayerError {
    /// The node that has the whole layer failed. Another one may help.
    Peer(PeerError),
    /// This node failed.
    Own(ExchangeError),
}

/// The outcome of getting a piece: its index, the node that was asked (none for the one with the whole layer),
/// and whether that worked.
type Outcome = (usize, Option<NodeId>, Result<(), LayerError>);

/// The state of one layer.
struct LayerDownload<'a> {
    fetcher: &'a Fetcher,
    fetch: &'a Fetch<'a>,
    layer: &'a str,
    /// The node that says which pieces to get from whom.
    guide: &'a ImageHolder,
    spool: Arc<Spool>,
    pending: BTreeSet<usize>,
    lost: Vec<NodeId>,
    failures: usize,
}

impl Fetcher {
    /// Gets all pieces of a layer. If the node that has the layer fails, another one takes its place.
    pub(crate) async fn fetch_layer(
        &self,
        fetch: &Fetch<'_>,
        (layer, size): (&str, u64),
    ) -> Result<Arc<Spool>, ExchangeError> {
        let mut failed = Vec::new();
        for guide in fetch.holders {
            match self.follow(fetch, guide, (layer, size)).await {
                Ok(spool) => return Ok(spool),
                Err(LayerError::Own(error)) => return Err(error),
                Err(LayerError::Peer(error)) => failed.push((guide.clone(), error)),
            }
        }
        Err(ExchangeError::Peers(failed))
    }

    async fn follow(
        &self,
        fetch: &Fetch<'_>,
        guide: &ImageHolder,
        (layer, size): (&str, u64),
    ) -> Result<Arc<Spool>, LayerError> {
        let list = fetch.peers.list(guide, (layer, size)).await.map_err(LayerError::Peer)?;
        let (local_layers, name) = (Arc::clone(&self.local_layers), layer.to_owned());
        let spool = blocking(move || local_layers.begin(&name, list)).await.map_err(LayerError::Own)?;
        let (pending, lost) = Default::default();
        let mut getting =
            LayerDownload { fetcher: self, fetch, layer, guide, spool, pending, lost, failures: 0 };
        getting.run().await?;
        Ok(getting.spool)
    }
}

impl<'a> LayerDownload<'a> {
    async fn run(&mut self) -> Result<(), LayerError> {
        let mut arriving = FuturesUnordered::new();
        let mut backoff = Backoff::new(WAIT_FIRST, WAIT_LONGEST);
        loop {
            let is_complete = self.pending.is_empty() && self.spool.have().is_complete();
            // A node that has everything says so, too: others are then sent to it.
            match self.ask().await {
                _ if is_complete => return Ok(()),
                Ok(sources) => {
                    for (index, from) in sources {
                        self.pending.insert(index);
                        arriving.push(self.get(index, from));
                    }
                }
                Err(error) => self.blame_guide(error)?,
            }
            match arriving.next().await {
                Some(outcome) => {
                    backoff.reset();
                    self.note(outcome)?;
                }
                None => self.fetcher.env.sleep(backoff.next_wait()).await,
            }
        }
    }

    async fn ask(&self) -> Result<Vec<(usize, Option<ImageHolder>)>, PeerError> {
        let others = self.fetch.holders.iter().filter(|holder| *holder != self.guide);
        let request = v1::NextPiecesRequest {
            layer: self.layer.to_owned(),
            port: self.fetcher.port.into(),
            have: self.spool.have().as_bytes().to_vec(),
            holders: others.map(Wire::to_wire).collect(),
            lost: self.lost.to_wire(),
            wanted: u32::try_from(PIECES_AT_ONCE - self.pending.len()).unwrap_or_default(),
            pending: self.pending.iter().filter_map(|index| u32::try_from(*index).ok()).collect(),
        };
        self.fetch.peers.next(self.guide, request).await
    }

    /// Gets a piece from a node; none means the guide.
    fn get(&self, index: usize, from: Option<ImageHolder>) -> BoxFuture<'a, Outcome> {
        let (fetcher, fetch, layer) = (self.fetcher, self.fetch, self.layer);
        let (guide, spool) = (self.guide, Arc::clone(&self.spool));
        async move {
            let node = from.as_ref().map(|from| from.node);
            let got = async {
                let _turn =
                    fetcher.downloads.acquire().await.map_err(|_| LayerError::Own(ExchangeError::Stopped))?;
                let range = spool.list().range(index).unwrap_or_default();
                let size = usize::try_from(range.end - range.start).unwrap_or_default();
                let piece = fetch.peers.piece(from.as_ref().unwrap_or(guide), (layer, index), size);
                let bytes = piece.await.map_err(LayerError::Peer)?;
                let local_layers = Arc::clone(&fetcher.local_layers);
                let adding =
                    blocking(move || spool.add(index, &bytes).map_err(|error| local_layers.failed(error)));
                if !adding.await.map_err(LayerError::Own)? {
                    return Err(LayerError::Peer(PeerError::Refused("a damaged piece".into())));
                }
                fetch.progress.add(size as u64);
                Ok(())
            };
            (index, node, got.await)
        }
        .boxed()
    }

    fn note(&mut self, (index, from, outcome): Outcome) -> Result<(), LayerError> {
        self.pending.remove(&index);
        match (outcome, from) {
            (Ok(()), _) => self.failures = 0,
            (Err(LayerError::Peer(error)), Some(node)) => {
                tracing::debug!(%node, %error, "a node did not send a piece of an image; another one is asked");
                self.lost.push(node);
            }
            (Err(LayerError::Peer(error)), None) => self.blame_guide(error)?,
            (Err(own), _) => return Err(own),
        }
        Ok(())
    }

    /// Gives the guide up when it has failed several times in a row.
    fn blame_guide(&mut self, error: PeerError) -> Result<(), LayerError> {
        self.failures += 1;
        if self.failures >= FAILURES_MAX { Err(LayerError::Peer(error)) } else { Ok(()) }
    }
}
