//! Reports the progress of a transfer as a stream of lines.

use std::time::Duration;

use futures::{StreamExt, stream};
use skep_api::{HostError, HostErrorKind, TransferLines};
use skep_rest::TransferLine;
use skep_runtime::Env;
use skep_transfer::{Snapshot, Transfer, TransferError};

use super::lines::{self, LayerTexts};

/// Interval at which lines are sent.
const INTERVAL: Duration = Duration::from_millis(100);

/// The texts for a transfer.
pub(crate) struct TransferTexts<T> {
    /// The words for the states of its layers.
    pub(crate) words: LayerTexts,
    /// The first line.
    pub(crate) first: TransferLine,
    /// Makes the last lines from the result.
    pub(crate) last: Box<dyn Fn(T) -> Vec<TransferLine> + Send>,
}

/// The state of the report.
struct ProgressReport<T: Clone> {
    env: Env,
    transfer: Transfer<T>,
    texts: TransferTexts<T>,
    snapshot: Snapshot,
    is_over: bool,
}

/// Waits until the registry has accepted the transfer, then reports its progress. Dropping the stream cancels
/// the transfer.
///
/// # Errors
/// When it failed before any layer was known.
pub(crate) async fn follow<T: Clone + Send + Sync + 'static>(
    env: Env,
    transfer: Transfer<T>,
    texts: TransferTexts<T>,
) -> Result<TransferLines, HostError> {
    while transfer.progress().snapshot().layers.is_empty() {
        match env.timeout(INTERVAL, transfer.outcome()).await {
            Ok(Err(error)) => return Err(refused(&error)),
            Ok(Ok(_)) => break,
            Err(_) => {}
        }
    }
    let first = texts.first.clone();
    let reported = ProgressReport { env, transfer, texts, snapshot: Snapshot::default(), is_over: false };
    let rest = stream::unfold(reported, |reported| async move {
        if reported.is_over { None } else { Some(reported.next().await) }
    });
    Ok(stream::iter([first]).chain(rest.map(stream::iter).flatten()).boxed())
}

impl<T: Clone + Send + Sync + 'static> ProgressReport<T> {
    /// Waits a moment, or until the transfer ends, and returns the new lines.
    async fn next(mut self) -> (Vec<TransferLine>, Self) {
        let ended = self.env.timeout(INTERVAL, self.transfer.outcome()).await;
        let now = self.transfer.progress().snapshot();
        let mut delta = lines::delta(self.texts.words, &self.snapshot, &now);
        self.snapshot = now;
        self.is_over = ended.is_ok();
        match ended {
            Ok(Ok(done)) => delta.extend((self.texts.last)(done)),
            Ok(Err(error)) => delta.push(TransferLine::failed(error.to_string())),
            Err(_) => {}
        }
        (delta, self)
    }
}

/// Converts a transfer's error to the kind that the API uses.
pub(crate) fn refused(error: &TransferError) -> HostError {
    use skep_registry::Error as Registry;
    let kind = match error {
        TransferError::Registry(Registry::NotFound { .. }) | TransferError::Platform { .. } => {
            HostErrorKind::NotFound
        }
        TransferError::Registry(Registry::Unauthorized { .. }) => HostErrorKind::Unauthorized,
        TransferError::Image(skep_image::Error::NotFound(_)) => HostErrorKind::NotFound,
        TransferError::PlatformName(_) | TransferError::Artifact { .. } => HostErrorKind::Invalid,
        TransferError::Stopped => HostErrorKind::Unavailable,
        _ => HostErrorKind::Internal,
    };
    HostError::new(kind, error)
}
