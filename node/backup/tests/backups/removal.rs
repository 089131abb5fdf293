//! Which backups are removed, and what that frees.

use std::sync::Arc;

use skep_backup::{MemoryStorage, Owner, Progress, Snapshot, SnapshotMetadata};

use crate::fixture::{NEWEST, Volume};

#[test]
fn manual_backups_stay_and_push_out_no_others() {
    let (volume, progress) = (Volume::new(), &Progress::default());
    let repository = volume.open(Arc::new(MemoryStorage::default()));
    volume.write("file", "rows");
    let [_, expired, _, _] = [Snapshot::MANUAL, "other", "other", Snapshot::MANUAL].map(|tag| {
        let about = SnapshotMetadata { tags: vec![tag.into()], ..volume.about() };
        repository.backup(&volume.source, &about, progress).unwrap().snapshot.id
    });
    assert_eq!(repository.apply_retention(&NEWEST, &|_| true, progress).unwrap().forgotten, [expired]);
}

#[test]
fn the_data_goes_with_the_last_backup_that_has_it() {
    let (volume, storage) = (Volume::new(), Arc::new(MemoryStorage::default()));
    let repository = volume.open(storage.clone());
    volume.write("file", "rows");
    let ids = [(); 2].map(|()| volume.backup(&repository).unwrap().snapshot.id);
    let has_data = ids.map(|id| {
        repository.forget(&id, &Progress::default()).unwrap();
        repository.prune(&|_| Default::default(), &Progress::default()).unwrap();
        repository.verify(&Progress::default()).unwrap();
        storage.files().keys().any(|path| path.starts_with("data/"))
    });
    assert_eq!(has_data, [true, false]);
}

#[test]
fn a_swarm_owns_what_has_its_tag_and_untagged_snapshots_of_its_lifetime() {
    let [own, other] = ["own", "other"].map(|id| Owner::new(id.into(), 5));
    let owns = |(nanos, tags): (i128, Vec<String>)| {
        let (id, hostname, size_bytes, files) = Default::default();
        let time = jiff::Timestamp::from_nanosecond(nanos).unwrap();
        own.owns(&Snapshot { id, time, hostname, tags, size_bytes, files })
    };
    let all = [(4, vec![own.tag()]), (6, vec![other.tag()]), (4, vec![]), (6, vec![])];
    assert_eq!(all.map(owns), [true, false, false, true]);
}

#[test]
fn retention_stays_within_one_history() {
    let (volume, progress) = (Volume::new(), &Progress::default());
    let repository = volume.open(Arc::new(MemoryStorage::default()));
    volume.write("file", "rows");
    let [.., expired, last] = ["old", "old", "data=b.0", "data=b.0", "data=a.0", "data=a.1"].map(|tag| {
        let about = SnapshotMetadata { tags: vec![tag.into()], ..volume.about() };
        repository.backup(&volume.source, &about, progress).unwrap().snapshot
    });
    assert_eq!(
        repository
            .apply_retention(&NEWEST, &|it| it.history() == last.history(), progress)
            .unwrap()
            .forgotten,
        [expired.id]
    );
}
