//! Tests that a copy outlasts older data: a disk that is rolled back, and the backup that a restored swarm knows of.

#[cfg(test)]
mod tests {
    use std::path::Path;
    use std::process::Command;

    use skep_harness::{Bucket, Cluster, until};

    use crate::data_safety::journal::{Journal, on};

    /// Waits until a copy has a row that is written from now on, and returns that.
    fn copied_row(journal: &Journal) -> u64 {
        journal.until_writing();
        let row = journal.confirmed().last().unwrap().number;
        let time = || journal.volume(0).map(|volume| volume["Protection"]["Copies"][0]["Time"].to_string());
        // The first may have begun already.
        for _ in 0..3 {
            let before = time();
            until("a copy is made", || (time() != before).then_some(()));
        }
        row
    }

    fn replace(path: &Path, with: &Path) {
        assert!(Command::new("rm").arg("-rf").arg(path).status().unwrap().success());
        assert!(Command::new("cp").arg("-a").arg(with).arg(path).status().unwrap().success());
    }

    /// Puts back an old directory of the volume while its host is off. Returns a row that only the copy has.
    fn roll_back(journal: &mut Journal, host: u8) -> u64 {
        let [volume, image] =
            ["data/volumes/shop_data", "image"].map(|name| journal.cluster.host(host).path(name));
        journal.cluster.set_frozen(host, true);
        replace(&image, &volume);
        journal.cluster.set_frozen(host, false);
        let row = copied_row(journal);
        journal.cluster.host_mut(host).kill_everything();
        replace(&volume, &image);
        journal.cluster.host_mut(host).start();
        until("the task waits", || {
            journal.skep("why shop_db").out.contains("lacks writes that its copy").then_some(())
        });
        assert!(!journal.rows(host, "shop_data").contains(&row));
        row
    }

    #[test]
    fn a_volume_that_was_rolled_back_waits_and_either_choice_keeps_the_newer_rows() {
        let mut journal = Journal::start(Cluster::new(1, 1), 1, "copies: 1, every: 1s");
        let row = roll_back(&mut journal, 1);
        journal.skep("volume keep shop_data").ok();
        let kept = journal.kept(0);
        assert!(journal.rows(0, &kept).contains(&row));
        until("doctor names it", || journal.skep("doctor").out.contains(&kept).then_some(()));

        let row = roll_back(&mut journal, 1);
        let before = journal.confirmed().len();
        journal.skep("volume failover shop_data").ok();
        journal.until_writing();
        assert!(journal.confirmed()[before].number > row);
    }

    #[test]
    fn a_swarm_that_is_restored_on_the_survivor_starts_from_its_copy() {
        let mut journal = Journal::start(Cluster::new(1, 1), 0, "backup: yearly, copies: 1, every: 1s");
        let directory = tempfile::tempdir().unwrap();
        let target = directory.path().display().to_string();
        let key = journal.skep(&format!("backup target add {target}")).ok();
        journal.skep("backup now").ok();
        let row = copied_row(&journal);
        journal.cluster.host_mut(0).kill_everything();

        let (survivor, before) = (journal.cluster.host(1), journal.confirmed().len());
        on(survivor, "swarm leave --force").ok();
        Bucket::skep(survivor, key.trim(), &["swarm", "restore", "--from", &target]).ok();
        journal.until_writing();
        assert!(journal.confirmed()[before].number > row);
    }
}
