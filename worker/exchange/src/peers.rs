//! Calls to other nodes.

use std::collections::BTreeMap;
use std::io;
use std::time::Duration;

use parking_lot::Mutex;
use skep_identity::{LiveIdentity, node_channel};
use skep_model::{ImageCopy, ImageHolder, NodeId};
use skep_runtime::{Env, TimedOut};
use skep_wire::v1::image_exchange_client::ImageExchangeClient;
use skep_wire::{Wire, v1};
use tonic::transport::Channel;
use tonic::{Code, Status};

use crate::error::PeerError;
use crate::fetch::ImageSource;
use crate::piece_list::PieceList;

/// Time limit for short answers, and for each part of a piece.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(30);
/// The largest answer in bytes. The list of the pieces of a very large layer has to fit.
const ANSWER_BYTES_MAX: usize = 64 << 20;

type Client = ImageExchangeClient<Channel>;

/// Connections to other nodes, which are kept while an image is being fetched.
#[derive(Debug)]
pub(crate) struct Peers {
    env: Env,
    identity: LiveIdentity,
    clients: Mutex<BTreeMap<ImageHolder, Client>>,
}

/// What an image consists of.
pub(crate) struct ImageDescription {
    pub(crate) config: Vec<u8>,
    /// The digest and the size of each layer's archive, the lowest layer first.
    pub(crate) layers: Vec<(String, u64)>,
    /// The proof for the digest that was asked for.
    pub(crate) manifests: Vec<Vec<u8>>,
}

impl Peers {
    pub(crate) fn new(env: Env, identity: LiveIdentity) -> Self {
        Self { env, identity, clients: Mutex::default() }
    }

    pub(crate) async fn describe(
        &self,
        peer: &ImageHolder,
        image: &str,
        digest: Option<&str>,
    ) -> Result<ImageDescription, PeerError> {
        let (mut client, image) = (self.client(peer), image.to_owned());
        let manifest = digest.unwrap_or_default().to_owned();
        // Some old layers are read before the answer.
        let answer = client.describe(v1::DescribeImageRequest { image, manifest }).await.map_err(failed)?;
        let v1::DescribedImage { config, layers, manifests } = answer.into_inner();
        let layers = layers.into_iter().map(|layer| (layer.digest, layer.size)).collect();
        Ok(ImageDescription { config, layers, manifests })
    }

    /// The pieces of a layer of this size. The other node may have to read the whole layer first.
    pub(crate) async fn list(
        &self,
        peer: &ImageHolder,
        (layer, size): (&str, u64),
    ) -> Result<PieceList, PeerError> {
        let layer = layer.to_owned();
        let answer = self.client(peer).list(v1::LayerRequest { layer }).await.map_err(failed)?;
        let list = PieceList::from_wire(answer.get_ref(), size);
        list.ok_or_else(|| PeerError::Refused("an invalid list of a layer's pieces".into()))
    }

    /// The pieces to get next, and from whom; none means the node that answers.
    pub(crate) async fn next(
        &self,
        peer: &ImageHolder,
        request: v1::NextPiecesRequest,
    ) -> Result<Vec<(usize, Option<ImageHolder>)>, PeerError> {
        let mut client = self.client(peer);
        let answer = self.env.timeout(ANSWER_TIMEOUT, client.next(request)).await.map_err(late)?;
        let source = |source: v1::PieceSource| {
            let from = source.from.map(ImageHolder::from_wire).transpose().map_err(malformed)?;
            Ok((usize::try_from(source.index).map_err(malformed)?, from))
        };
        answer.map_err(failed)?.into_inner().pieces.into_iter().map(source).collect()
    }

    /// A piece of at most `size` bytes.
    pub(crate) async fn piece(
        &self,
        peer: &ImageHolder,
        (layer, index): (&str, usize),
        size: usize,
    ) -> Result<Vec<u8>, PeerError> {
        let request =
            v1::PieceRequest { layer: layer.to_owned(), index: u32::try_from(index).map_err(malformed)? };
        let mut client = self.client(peer);
        let answer = self.env.timeout(ANSWER_TIMEOUT, client.piece(request)).await.map_err(late)?;
        let mut parts = answer.map_err(failed)?.into_inner();
        let mut bytes = Vec::with_capacity(size);
        while let Some(part) =
            self.env.timeout(ANSWER_TIMEOUT, parts.message()).await.map_err(late)?.map_err(failed)?
        {
            if bytes.len() + part.bytes.len() > size {
                return Err(PeerError::Refused("more than was asked for".into()));
            }
            bytes.extend_from_slice(&part.bytes);
        }
        Ok(bytes)
    }

    /// Asks a node to get a copy of an image.
    pub(crate) async fn keep(&self, copy: &ImageCopy, source: ImageSource) -> Result<(), PeerError> {
        let ImageCopy { image, name, to, holders } = copy.clone();
        let mut client = self.client(&to);
        let request = v1::KeepImageRequest { image, name, holders: holders.to_wire() };
        let asking = async {
            match source {
                ImageSource::Node => client.keep(request).await,
                ImageSource::Registry => client.keep_pulled(request).await,
            }
        };
        self.env.timeout(ANSWER_TIMEOUT, asking).await.map_err(late)?.map_err(failed)?;
        Ok(())
    }

    fn client(&self, peer: &ImageHolder) -> Client {
        let mut clients = self.clients.lock();
        let connect = |node: NodeId, address: &str| {
            Client::new(node_channel(&self.identity, node, address.to_owned()))
                .max_decoding_message_size(ANSWER_BYTES_MAX)
        };
        clients.entry(peer.clone()).or_insert_with(|| connect(peer.node, &peer.address)).clone()
    }
}

fn late(_: TimedOut) -> PeerError {
    PeerError::Unreachable(format!("no answer for {} s", ANSWER_TIMEOUT.as_secs()))
}

fn malformed(error: impl std::fmt::Display) -> PeerError {
    PeerError::Refused(format!("something that cannot be read: {error}"))
}

fn failed(status: Status) -> PeerError {
    // Only a connection that failed has a source.
    let mut cause = std::error::Error::source(&status);
    if cause.is_none() && status.code() != Code::Unavailable {
        return PeerError::Refused(status.message().to_owned());
    }
    // The innermost message says why; `tcp connect error` alone does not help.
    let (mut text, mut is_answer) = (status.message().to_owned(), false);
    while let Some(error) = cause {
        let io = error.downcast_ref::<io::Error>();
        // For example a certificate that is not valid.
        is_answer |= io.is_some_and(|error| error.kind() == io::ErrorKind::InvalidData);
        text = error.to_string();
        cause = error.source();
    }
    if is_answer { PeerError::Refused(text) } else { PeerError::Unreachable(text) }
}
