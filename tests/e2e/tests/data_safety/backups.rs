//! Tests backups of volumes, to a real S3 server and to a directory.

#[cfg(test)]
mod tests {
    use std::fs;

    use skep_harness::{Bucket, Cluster, until};

    use crate::data_safety::journal::Journal;

    #[test]
    fn a_worker_saves_to_s3_and_both_skep_and_restic_restore_it() {
        let policy = "backup: {schedule: daily, before: sh -c 'echo dumped > /data/dump'}";
        let journal = Journal::start(Cluster::new(1, 1), 1, policy);
        let (mut bucket, manager) = (Bucket::start(journal.cluster.switch()), journal.cluster.host(0));
        assert!(journal.skep("doctor").out.contains("volume shop_data gets no backups"));
        let key = Bucket::skep(manager, "", &["backup", "target", "add", Bucket::URL]).ok();
        assert!(journal.skep("backup now").ok().contains("shop_data: saved"));
        // The backup that follows the deployment may have come before.
        let listed = journal.skep("backup ls -q shop_data").ok().lines().last().unwrap().to_owned();
        assert!(!journal.skep("backup ls --format {{.History}} shop_data").ok().ends_with("unknown\n"));
        assert!(journal.skep("volume ls --swarm --format {{.LastBackup}}").ok().contains("ago"));

        let outside = tempfile::tempdir().unwrap();
        let restic =
            |words: &[&str]| bucket.restic(key.trim(), "volumes/shop_data/1", outside.path(), words).ok();
        restic(&["check", "--read-data"]);
        restic(&["restore", "latest", "--target", "."]);
        assert_eq!(fs::read_to_string(outside.path().join("shop_data/dump")).unwrap(), "dumped\n");
        let saved = fs::read_to_string(outside.path().join("shop_data/rows")).unwrap().lines().count();

        journal.until_writing();
        journal.skep("backup now shop_data").ok();
        journal.skep(&format!("volume restore --at {} --as earlier shop_data", listed.trim())).ok();
        assert_eq!((journal.rows(1, "earlier").len(), journal.tasks()), (saved, 1));
        journal.skep("volume restore --path dump --as part shop_data").ok();
        assert_eq!(fs::read_dir(journal.cluster.host(1).path("data/volumes/part/_data")).unwrap().count(), 1);
        assert!(journal.skep("volume restore --path typo --as none shop_data").failed().contains("no typo"));
        let said = journal.skep(&format!("volume restore --at {} shop_data", listed.trim())).ok();
        journal.until_writing();
        let confirmed = journal.confirmed();
        let first = confirmed.iter().find(|row| row.task != confirmed[0].task).unwrap();
        assert_eq!(first.number, saved as u64 + 1);
        let kept = journal.kept(1);
        assert!(said.contains(&kept) && journal.rows(1, &kept).len() > saved, "{said}");

        bucket.stop();
        assert!(journal.skep("backup now shop_data").failed().contains("cannot be reached"));
        assert!(
            journal
                .skep("doctor")
                .out
                .contains("the backup of volume shop_data failed; the last good one is")
        );
        journal.until_writing();
        assert_eq!(journal.tasks(), 2);
        bucket.resume();
        assert!(journal.skep("backup verify shop_data").ok().contains("backups are intact"));
        let last = || journal.skep("volume ls --swarm --format {{.LastBackupAt}}").ok().trim().to_owned();
        // The backup that was restored counts as the last one.
        let before = last();
        journal.skep(&format!("backup rm {}", listed.trim())).ok();
        assert!(last() < before, "a backup that was removed is not the last one");
    }

    #[test]
    fn scheduled_backups_go_to_a_directory_and_damage_is_found() {
        let journal = Journal::start(Cluster::new(1, 0), 0, "backup: {schedule: '@every 1s', keep: 2}");
        let target = tempfile::tempdir().unwrap();
        let [place, other] = ["one", "other"].map(|name| target.path().join(name).display().to_string());
        journal.skep(&format!("backup target add {place}")).ok();
        let ids = || journal.skep("backup ls -q shop_data").out;
        let first = until("a backup is made", || ids().lines().next().map(str::to_owned));
        until("it is pruned", || Some(ids()).filter(|ids| ids.lines().count() == 2 && !ids.contains(&first)));
        journal.deploy("backup: {schedule: yearly, keep: 1}");
        (0..2).for_each(|_| drop(journal.skep("backup now shop_data").ok()));
        let manual = journal.skep("backup ls --format {{.Manual}} shop_data").ok();
        assert!(manual.ends_with("false\ntrue\ntrue\n"), "{manual}");
        assert_eq!(journal.tasks(), 1, "another policy restarts nothing");

        let wrong = journal.skep(&format!("backup target add --name other {other}")).ok();
        journal.skep("backup target rm other").ok();
        assert!(
            journal.skep("backup target rm default").failed().contains("shop_data is backed up to default")
        );
        let key = journal.skep("backup target key default").ok();
        journal.skep("backup target rm --force default").ok();
        let add = ["backup", "target", "add", &place];
        assert!(Bucket::skep(journal.cluster.host(0), "", &add).failed().contains("its key is needed"));
        assert!(Bucket::skep(journal.cluster.host(0), wrong.trim(), &add).failed().contains("not the key"));
        Bucket::skep(journal.cluster.host(0), key.trim(), &add).ok();
        assert!(!journal.skep("backup target ls").ok().contains("paused"));

        for directory in fs::read_dir(format!("{place}/volumes/shop_data/1/data")).unwrap() {
            for pack in fs::read_dir(directory.unwrap().path()).unwrap().map(|entry| entry.unwrap().path()) {
                fs::write(&pack, vec![0; fs::read(&pack).unwrap().len()]).unwrap();
            }
        }
        assert!(journal.skep("backup verify shop_data").failed().contains("damaged"));
        assert!(journal.skep("volume restore shop_data").failed().contains("damaged"));
        assert!(journal.skep("volume restore --as other shop_data").failed().contains("damaged"));
        assert!(journal.skep("doctor").out.contains("damaged"));
        fs::rename(format!("{place}/volumes"), target.path().join("elsewhere")).unwrap();
        assert!(journal.skep("backup verify").failed().contains("is missing"));
        journal.assert_nothing_lost();
        assert_eq!(journal.tasks(), 1);
    }

    #[test]
    fn a_backup_that_is_found_damaged_no_longer_counts() {
        let journal = Journal::start(Cluster::new(1, 0), 0, "backup: yearly");
        let target = tempfile::tempdir_in("/dev/shm").unwrap();
        journal.skep(&format!("backup target add {}", target.path().display())).ok();
        let is_saved = || journal.skep("backup status").ok().contains("backup in default");
        for finder in ["volume restore shop_data", "backup verify shop_data"] {
            journal.skep("backup now shop_data").ok();
            assert!(is_saved());
            for directory in fs::read_dir(target.path().join("volumes/shop_data/1/data")).unwrap() {
                for pack in
                    fs::read_dir(directory.unwrap().path()).unwrap().map(|entry| entry.unwrap().path())
                {
                    fs::write(&pack, vec![0; fs::read(&pack).unwrap().len()]).unwrap();
                }
            }
            assert!(journal.skep(finder).failed().contains("damaged"));
            assert!(!is_saved(), "after {finder}");
            until("the target is verified", || {
                let said = journal.skep("doctor").out;
                (said.contains("none is known to be intact")
                    && said.contains("these backups cannot be restored"))
                .then_some(())
            });
        }
        journal.skep("backup now shop_data").ok();
        journal.skep("volume restore --as other shop_data").ok();
    }

    #[test]
    fn a_new_target_gets_a_backup_at_once_whatever_its_name() {
        let journal = Journal::start(Cluster::new(1, 0), 0, "backup: yearly");
        let targets = tempfile::tempdir().unwrap();
        let add = |name: &str, place: &str| {
            journal
                .skep(&format!("backup target add --name {name} {}/{place}", targets.path().display()))
                .ok()
        };
        let is_shown = || journal.skep("volume ls --swarm --format {{.LastBackup}}").ok().contains("ago");
        add("old", "first");
        journal.skep("backup now shop_data").ok();
        for (removed, place) in [("old", "second"), ("new", "third")] {
            journal.skep(&format!("backup target rm --force {removed}")).ok();
            assert!(!is_shown());
            add("new", place);
            until("a backup is shown", || is_shown().then_some(()));
            assert_eq!(journal.skep("backup ls -q shop_data").ok().lines().count(), 1, "{place}");
        }
    }

    #[test]
    fn a_stopped_volume_is_saved_without_a_mirror() {
        let journal = Journal::start(Cluster::new(1, 0), 0, "backup: yearly");
        let target = tempfile::tempdir().unwrap();
        journal.skep("stop shop_db").ok();
        journal.skep(&format!("backup target add {}", target.path().display())).ok();
        journal.skep("backup now shop_data").ok();
        assert!(!journal.cluster.host(0).path("data/volumes/.mirrors").exists());
        journal.skep("volume restore --as restored shop_data").ok();
        assert_eq!(journal.rows(0, "restored"), journal.rows(0, "shop_data"));
    }
}
