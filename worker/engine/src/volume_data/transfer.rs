//! Sends a group of volumes to another node, and receives one.

use std::io::{Read, Write};
use std::sync::Arc;

use skep_model::{Generation, Timestamp};
use skep_snapshot::{Offer, Progress, Replica, Roots, Sent, refuse};

use super::copy_note::CopyNote;
use super::data::{CopyKind, Result};
use super::{Point, VolumeData};
use crate::containers::model::state::Phase;
use crate::error::EngineError;

/// Where the data of a transfer is read.
#[derive(Clone, Copy, Debug)]
pub enum Source<'a> {
    Point(&'a Point),
    /// The volumes while they are written. The replica does not become whole, and one that is whole stays as it is.
    Live,
    /// The volumes while no container runs on them. None starts during the transfer.
    Stopped,
}

/// What is sent.
#[derive(Clone, Copy, Debug)]
pub struct SendRequest<'a> {
    pub key: &'a str,
    pub volumes: &'a [String],
    pub source: Source<'a>,
    /// Names the point in time; not used for [`Source::Live`].
    pub label: &'a str,
    /// By the leader's clock, as the times of backups are.
    pub taken_at: Timestamp,
}

impl VolumeData {
    /// Brings the replica at the other end of the stream up to date. On success it is verified and on disk there.
    ///
    /// A read or write that blocks is not cancelled, so the stream must end by itself when the other node is gone.
    ///
    /// # Errors
    /// The failure of either side.
    pub async fn send(
        &self,
        what: SendRequest<'_>,
        stream: impl Read + Write + Send + 'static,
        progress: Arc<Progress>,
    ) -> Result<Sent> {
        let (closed, turn) = match what.source {
            Source::Point(point) => (None, Some(Arc::clone(&point.turn))),
            Source::Live => (None, None),
            Source::Stopped => (Some(self.volumes.gates.close(what.volumes).await), None),
        };
        let label = (!matches!(what.source, Source::Live)).then(|| what.label.to_owned());
        if matches!(what.source, Source::Stopped) {
            self.next_generations(what.volumes.to_vec()).await?;
        }
        // Tasks wait for the passes of a move.
        let is_routine = matches!(what.source, Source::Point(_));
        let prepared = self.prepare(what);
        let sending = self.blocking(move |_, stop| {
            let _held = (closed, turn);
            let mut stream = stream;
            let (sources, note) = prepared.inspect_err(|error| refuse(&mut stream, &error.to_string()))?;
            let offer = Offer { sources: &sources, label: label.as_deref(), note: &note };
            let send = || skep_snapshot::send(offer, stream, &progress, stop);
            Ok(if is_routine { skep_runtime::with_low_priority(send) } else { send() }?)
        });
        let sent = sending.await?;
        tracing::debug!(key = what.key, sent.size_bytes, sent.sent_bytes, "sent a copy of volumes");
        Ok(sent)
    }

    /// The directories to read, and the note.
    fn prepare(&self, what: SendRequest<'_>) -> Result<(Roots, Vec<u8>)> {
        let mut note = CopyNote { taken_at: what.taken_at, ..CopyNote::default() };
        for name in what.volumes {
            let volume = self.source(name)?;
            note.lineages.insert(name.clone(), (volume.id, volume.lineage));
            note.labels.insert(volume.name, volume.labels);
        }
        if let Source::Point(point) = what.source {
            note.lineages.clone_from(&point.lineages);
        }
        let note = note.encode().map_err(|error| EngineError::Invalid(error.to_string()))?;
        let running =
            self.users(what.volumes).into_iter().find(|user| user.state.get().phase == Phase::Running);
        let roots = match (what.source, running) {
            (Source::Point(point), _) => {
                let missing =
                    |name| EngineError::Invalid(format!("the point in time does not include volume {name}"));
                let root =
                    |name: &String| point.roots.get(name).cloned().ok_or_else(|| missing(name.clone()));
                what.volumes.iter().map(|name| Ok((name.clone(), root(name)?))).collect::<Result<_>>()?
            }
            (Source::Stopped, Some(container)) => {
                let (name, volumes) = (&container.info.name, what.volumes.join(", "));
                return Err(EngineError::State(format!(
                    "container {name} still runs and uses {volumes}: stop it first"
                )));
            }
            (Source::Live | Source::Stopped, _) => self.roots(what.volumes)?,
        };
        Ok((roots, note))
    }

    /// Takes one transfer of exactly these volumes into the replica of a key. If that would lose data which is not
    /// `expendable`, the replica is set aside first.
    ///
    /// # Errors
    /// The failure of either side. A replica that was whole still is.
    pub async fn receive(
        &self,
        key: &str,
        volumes: &[String],
        expendable: Vec<Generation>,
        stream: impl Read + Write + Send + 'static,
    ) -> Result<()> {
        let (turn, volumes) = (self.lock_copy(CopyKind::Replicas, key).await, volumes.to_vec());
        self.blocking(move |data, stop| {
            let ready = turn.and_then(|turn| {
                volumes.iter().try_for_each(|name| data.check_target(name))?;
                data.finish_promotion(&turn.directory).map(|()| turn)
            });
            let mut stream = stream;
            let turn = ready.inspect_err(|error| refuse(&mut stream, &error.to_string()))?;
            let received = Replica::receive(&turn.directory, &volumes, stream, stop, |note| {
                data.make_way(&turn.directory, CopyNote::decode(note), &expendable).map_err(|error| {
                    skep_snapshot::Error::File {
                        what: "set the previous copy aside".into(),
                        source: std::io::Error::other(error),
                    }
                })
            });
            data.report_if_new(&turn.directory);
            Ok(received?)
        })
        .await
    }
}
