//! Tests that snapshots stay whole while they are built, sent, installed and resealed at the same time.

use std::io::Read;
use std::sync::Arc;

use skep_log::{Key, MemoryDisk};

use crate::message::{Piece, Refusal};
use crate::snapshot_receiver::SnapshotReceiver;
use crate::snapshots::{SnapshotData, Snapshots, read_meta};
use crate::types::{Blob, LogId, SnapshotMeta, Vote};

fn empty() -> Snapshots {
    Snapshots::new(Arc::new(MemoryDisk::default()), Key::new(1, [1; 32]).into())
}

fn covering(index: u64) -> SnapshotMeta {
    SnapshotMeta { last_log_id: Some(LogId::new_term_index(1, index)), ..SnapshotMeta::default() }
}

fn build(snapshots: &Snapshots, index: u64) -> (SnapshotMeta, SnapshotData) {
    snapshots.build(&covering(index), Box::new(move |out| write!(out, "state {index}"))).unwrap()
}

fn assert_holds(snapshots: &Snapshots, index: u64) {
    let mut state = String::new();
    let meta = snapshots.load(|reader| reader.read_to_string(&mut state).map(drop)).unwrap();
    assert_eq!((meta, state), (Some(covering(index)), format!("state {index}")));
}

fn in_one_piece(index: u64) -> Piece {
    let (meta, mut data) = build(&empty(), index);
    let mut bytes = Vec::new();
    data.reader.read_to_end(&mut bytes).unwrap();
    Piece { vote: Vote::new(1, 1), meta, sending: index, offset: 0, last: true, bytes: Blob(bytes) }
}

/// Repeats the `work` while another thread builds one snapshot after the other, each of which must stay until the next.
fn during_builds(work: impl Fn(&Snapshots)) {
    let snapshots = empty();
    build(&snapshots, 0);
    std::thread::scope(|scope| {
        let builder = scope.spawn(|| {
            for index in 1..3000 {
                build(&snapshots, index);
                assert_holds(&snapshots, index);
            }
        });
        while !builder.is_finished() {
            work(&snapshots);
        }
    });
}

#[test]
fn one_that_took_longer_than_a_newer_one_gives_way() {
    let snapshots = empty();
    assert_eq!(build(&snapshots, 10).0, covering(10));
    assert_eq!(build(&snapshots, 5).0, covering(10));
    assert_holds(&snapshots, 10);
}

#[test]
fn one_that_is_installed_during_a_build_stays_whole() {
    let snapshots = empty();
    let installer = snapshots.clone();
    let large_state = move |out: &mut dyn std::io::Write| {
        let (meta, data) = build(&empty(), 10);
        installer.adopt(&meta, data)?;
        let size = installer.size();
        out.write_all(&vec![0; 200_000])?;
        assert_eq!(installer.size(), size, "the build has written to the installed file");
        Ok(())
    };
    assert_eq!(snapshots.build(&covering(5), Box::new(large_state)).unwrap().0, covering(10));
    assert_holds(&snapshots, 10);
}

#[test]
fn one_that_is_sent_has_its_own_description() {
    during_builds(|snapshots| {
        let (meta, mut data) = snapshots.current().unwrap().unwrap();
        assert_eq!(read_meta(&mut data.reader).unwrap(), meta);
    });
}

#[test]
fn resealing_brings_no_older_one_back() {
    during_builds(|snapshots| snapshots.reseal().unwrap());
}

#[test]
fn one_that_arrives_with_another_description_is_refused() {
    let piece = Piece { meta: covering(5), ..in_one_piece(10) };
    let taken = SnapshotReceiver::default().take(&empty(), 1, &piece);
    assert!(matches!(taken, Err(Refusal::SnapshotLost(_))), "{taken:?}");
}

#[test]
fn a_new_transfer_replaces_an_interrupted_one() {
    let snapshots = empty();
    let mut receiver = SnapshotReceiver::default();
    receiver.take(&snapshots, 1, &Piece { last: false, ..in_one_piece(5) }).unwrap();
    let data = receiver.take(&snapshots, 1, &in_one_piece(10)).unwrap().unwrap();
    snapshots.adopt(&covering(10), data).unwrap();
    assert_holds(&snapshots, 10);
}
