//! The metrics of backups and copies.

use std::time::Duration;

use skep_manager::groups::{Protection, protection, usable_copies};
use skep_model::{GroupVolume, Timestamp, VolumeGroup};
use skep_store::View;

use super::sheet::{Sheet, labels};

type Read<'a> = &'a dyn Fn(&VolumeGroup, &GroupVolume, &Protection) -> Option<u64>;

pub(super) fn all(sheet: &mut Sheet, view: &View, now: Timestamp) {
    let volumes =
        view.volume_groups().flat_map(|group| group.volumes.iter().map(move |volume| (group, volume)));
    let volumes: Vec<_> =
        volumes.map(|(group, volume)| (group, volume, protection(view, now, group, volume))).collect();
    let mut add = |name: &str, help, read: Read<'_>| {
        let values = volumes.iter().filter_map(|(group, volume, judged)| {
            let own = labels([
                ("volume", &volume.name),
                ("slot", &volume.slot.to_string()),
                ("node", &group.hostname),
            ]);
            Some((own, read(group, volume, judged)?))
        });
        sheet.gauges(name, help, values);
    };
    let is_saved = |judged: &Protection| !judged.schedule.is_empty();
    add(
        "skep_volume_backup_timestamp_seconds",
        "The time of the last good backup; 0 if none.",
        &|_, _, judged| is_saved(judged).then(|| seconds(judged.backed_up_at)),
    );
    add(
        "skep_volume_backup_due_timestamp_seconds",
        "When the next backup is or was due.",
        &|_, _, judged| is_saved(judged).then(|| seconds(judged.backup_due_at)),
    );
    add(
        "skep_volume_copy_timestamp_seconds",
        "The time of the newest copy; 0 if none.",
        &|group, volume, judged| {
            let times = usable_copies(view, group, &volume.name).map(|copy| seconds(copy.taken_at));
            (judged.copies_wanted > 0).then(|| times.max().unwrap_or(0))
        },
    );
    add("skep_volume_problems", "What skep doctor reports about the volume.", &|_, _, judged| {
        Some(judged.problems.len() as u64)
    });
    let targets = || view.backup_targets().map(|target| (labels([("target", &target.name)]), target));
    sheet.gauges(
        "skep_swarm_backup_timestamp_seconds",
        "The time of the last good backup of the swarm's state; 0 if none.",
        targets().map(|(own, target)| (own, seconds(target.swarm.succeeded_at))),
    );
}

fn seconds(time: Timestamp) -> u64 {
    Duration::from_nanos(time.as_nanos()).as_secs()
}
