//! Moves one body. A piece is read only when the sink has room, and written out as soon as no other waits.

use std::task::{Context, Poll, ready};

use super::{BodyChunk, Broken, Length, Side, Source, fields};
use crate::limits;
use crate::routing::ReadyRoute;

/// Pieces that are remembered, however small they are.
const PIECES_KEPT: usize = 64;

pub(super) struct Flow<'a> {
    /// For a request's body, the route that decides which trailers may follow it.
    route: Option<&'a ReadyRoute>,
    state: FlowState,
    has_body: bool,
    pub(super) bytes: u64,
    limit: u64,
    /// All pieces so far, as long as the body can be sent again.
    kept: Option<Vec<BodyChunk>>,
    /// How many pieces the sink has got.
    pushed: usize,
    /// Whether it waits for the source, and not for the sink.
    pub(super) starved: bool,
    /// See [`fields::grpc_failure`].
    pub(super) grpc_failure: Option<u16>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum FlowState {
    Open,
    Flushing,
    Done,
    /// The sink takes no more.
    Refused,
}

pub(super) enum Fault {
    Source(Broken),
    Sink,
    TooLarge,
}

impl<'a> Flow<'a> {
    pub(super) fn new(length: Length) -> Self {
        let has_body = !length.is_empty();
        let state = if has_body { FlowState::Open } else { FlowState::Flushing };
        Self {
            route: None,
            state,
            has_body,
            bytes: 0,
            limit: u64::MAX,
            kept: None,
            pushed: 0,
            starved: false,
            grpc_failure: None,
        }
    }

    pub(super) fn upload(route: &'a ReadyRoute, length: Length, limit: Option<u64>, remember: bool) -> Self {
        Self {
            route: Some(route),
            limit: limit.unwrap_or(u64::MAX),
            kept: remember.then(Vec::new),
            ..Self::new(length)
        }
    }

    pub(super) fn is_done(&self) -> bool {
        self.state == FlowState::Done
    }

    /// Starts again for another sink. Returns false if the body is not remembered.
    pub(super) fn rewind(&mut self) -> bool {
        self.state = if self.has_body { FlowState::Open } else { FlowState::Flushing };
        self.pushed = 0;
        self.kept.is_some()
    }

    pub(super) fn forget(&mut self) {
        if self.kept.as_ref().is_some_and(|kept| kept.len() <= self.pushed) {
            self.kept = None;
        }
    }

    pub(super) fn poll(
        &mut self,
        context: &mut Context<'_>,
        source: &mut dyn Source,
        sink: &mut dyn Side,
    ) -> Poll<Result<(), Fault>> {
        self.starved = false;
        loop {
            let step = match self.state {
                FlowState::Done => return Poll::Ready(Ok(())),
                FlowState::Refused => return Poll::Ready(Err(Fault::Sink)),
                FlowState::Flushing => ready!(sink.poll_flush(context)).map(|()| FlowState::Done),
                FlowState::Open => {
                    match ready!(sink.poll_room(context)).map(|()| self.poll_next(context, source)) {
                        Ok(Poll::Ready(piece)) => {
                            let piece = piece?;
                            let next = if matches!(piece, BodyChunk::More(_)) {
                                FlowState::Open
                            } else {
                                FlowState::Flushing
                            };
                            self.pushed += 1;
                            sink.push(piece).map(|()| next)
                        }
                        Ok(Poll::Pending) => {
                            let flushed = ready!(sink.poll_flush(context));
                            if flushed.is_ok() {
                                self.starved = true;
                                return Poll::Pending;
                            }
                            Err(Broken::Closed)
                        }
                        Err(broken) => Err(broken),
                    }
                }
            };
            self.state = step.unwrap_or(FlowState::Refused);
        }
    }

    fn poll_next(
        &mut self,
        context: &mut Context<'_>,
        source: &mut dyn Source,
    ) -> Poll<Result<BodyChunk, Fault>> {
        if let Some(piece) = self.kept.as_ref().and_then(|kept| kept.get(self.pushed)) {
            return Poll::Ready(Ok(piece.clone()));
        }
        let mut piece = ready!(source.poll_piece(context)).map_err(Fault::Source)?;
        match &mut piece {
            BodyChunk::More(bytes) | BodyChunk::Last(bytes) => self.bytes += bytes.len() as u64,
            BodyChunk::Trailers(trailers) => match self.route {
                Some(route) => fields::remove_if(trailers, |name| route.forbids_trailer(name)),
                None => self.grpc_failure = fields::grpc_failure(trailers),
            },
        }
        if self.bytes > self.limit {
            return Poll::Ready(Err(Fault::TooLarge));
        }
        match &mut self.kept {
            Some(kept) if self.bytes <= limits::REPEATABLE_BYTES && kept.len() < PIECES_KEPT => {
                kept.push(piece.clone());
            }
            kept => *kept = None,
        }
        Poll::Ready(Ok(piece))
    }
}
