//! Receives a snapshot from another member, piece by piece.

use std::io::{self, Write};

use skep_log::SealedWriter;

use crate::message::{Piece, Refusal};
use crate::snapshots::{SnapshotData, Snapshots};

/// The snapshot that is being received. There is at most one; a new one replaces it.
#[derive(Default)]
pub(crate) struct SnapshotReceiver {
    current: Option<Open>,
}

struct Open {
    /// The sender, and the sender's number for this transfer.
    source: (u64, u64),
    next: u64,
    writer: SealedWriter,
}

impl SnapshotReceiver {
    /// Accepts the next piece. Returns the whole snapshot after the last one.
    pub(crate) fn take(
        &mut self,
        snapshots: &Snapshots,
        from: u64,
        piece: &Piece,
    ) -> Result<Option<SnapshotData>, Refusal> {
        let source = (from, piece.sending);
        let mut open = match self.current.take() {
            Some(open) if open.source == source && open.next == piece.offset => open,
            interrupted if piece.offset == 0 => {
                // That removes its file, which has the same name as the new one.
                drop(interrupted);
                Open { source, next: 0, writer: snapshots.receive().map_err(lost)? }
            }
            other => {
                self.current = other;
                let reason =
                    format!("the piece at byte {} does not continue what was received", piece.offset);
                return Err(Refusal::SnapshotLost(reason));
            }
        };
        open.writer.write_all(&piece.bytes.0).map_err(lost)?;
        open.next += piece.bytes.0.len() as u64;
        if piece.last {
            let (meta, data) = snapshots.received(open.writer).map_err(lost)?;
            // Installing a snapshot that is not the announced one would stop Raft. After a refusal, the leader sends another.
            if meta != piece.meta {
                return Err(Refusal::SnapshotLost("it covers other entries than its sender said".into()));
            }
            return Ok(Some(data));
        }
        self.current = Some(open);
        Ok(None)
    }
}

fn lost(error: io::Error) -> Refusal {
    Refusal::SnapshotLost(error.to_string())
}
