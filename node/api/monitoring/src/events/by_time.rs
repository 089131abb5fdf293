//! Merges streams of events that are each in order.

use futures::future::join_all;
use futures::stream::{self, BoxStream, StreamExt};
use skep_rest::Event;

pub(super) type Events = BoxStream<'static, Event>;

/// Oldest first. It waits for every stream, so all must have an end.
pub(super) fn by_time(streams: Vec<Events>) -> Events {
    let heads = join_all(streams.into_iter().map(StreamExt::into_future));
    let merged = stream::once(heads).flat_map(|heads| {
        stream::unfold(heads, async |mut heads| {
            heads.retain(|(head, _)| head.is_some());
            let (head, rest) =
                heads.iter_mut().min_by_key(|(head, _)| head.as_ref().map(|it| it.time_nano))?;
            let event = std::mem::replace(head, rest.next().await)?;
            Some((event, heads))
        })
    });
    merged.boxed()
}
