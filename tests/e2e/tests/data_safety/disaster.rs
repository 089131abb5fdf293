//! Tests the restore of a whole swarm from a target that is damaged, or that another swarm has used since.

#[cfg(test)]
mod tests {
    use std::fs;

    use skep_harness::{Bucket, Cluster, until};

    use crate::data_safety::journal::Journal;

    fn ruin_images(target: &str) {
        for directory in fs::read_dir(format!("{target}/images/data")).unwrap() {
            for pack in fs::read_dir(directory.unwrap().path()).unwrap().map(|entry| entry.unwrap().path()) {
                fs::write(&pack, vec![0; fs::read(&pack).unwrap().len()]).unwrap();
            }
        }
    }

    #[test]
    fn neither_damaged_images_nor_a_new_swarm_prevent_a_restore() {
        let journal = Journal::start(Cluster::new(1, 0), 0, "backup: {schedule: yearly, keep: all}");
        let directory = tempfile::tempdir().unwrap();
        let target = directory.path().display().to_string();
        let key = journal.skep(&format!("backup target add {target}")).ok();
        journal.skep("backup now").ok();
        assert_eq!(journal.skep(&format!("backup target add {target}")).ok(), key);
        journal.skep("backup now").ok();
        let ids = journal.skep("backup ls -q shop_data").ok();
        let host = journal.cluster.host(0);
        std::thread::scope(|scope| {
            ids.lines().for_each(|id| drop(scope.spawn(move || host.skep(&["backup", "rm", id]).ok())));
        });
        assert!(!journal.skep("backup ls shop_data").err.contains("is missing"));
        journal.skep("backup now").ok();
        ruin_images(&target);
        assert!(journal.skep("backup verify").failed().contains("(images)"));
        journal.skep("backup now").ok();
        journal.skep("backup verify").ok();
        journal.skep(&format!("backup target add --verify weekly {target}")).ok();
        journal.skep(&format!("backup target add {target}")).ok();
        let shown = || journal.skep("backup target ls --format {{.Verify}}:{{.Verified}}").ok();
        let verified = until("the leader verifies", || Some(shown()).filter(|text| !text.contains("never")));
        assert!(verified.starts_with("weekly:") && !verified.contains("failed"), "{verified}");
        // Adding the target has the state saved, which must not be cut short.
        journal.skep("backup now").ok();
        drop(journal);
        ruin_images(&target);

        let spare = Cluster::new(1, 0);
        let skep = |line: &str| Bucket::skep(spare.host(0), key.trim(), &line.split(' ').collect::<Vec<_>>());
        let states = || -> Vec<String> {
            let all = skep(&("backup ls --format {{.Volume}}{{.ID}} --from ".to_owned() + &target)).ok();
            all.lines().filter_map(|line| line.strip_prefix("(swarm)")).map(str::to_owned).collect()
        };
        let old = states();
        assert_eq!(skep(&format!("backup target add {target}")).ok(), "");
        assert!(skep("backup target ls").ok().contains("paused"));
        assert!(skep("backup now").failed().contains("no active backup target"));
        skep("backup target resume default").ok();
        // More than the retention keeps.
        (0..11).for_each(|_| drop(skep("backup now").ok()));
        skep("swarm leave --force").ok();
        assert!(states().starts_with(&old));

        let restore = |at: &str| skep(&format!("swarm restore --from {target} --at {at}")).failed();
        assert!(restore("1d").contains("no backup that old"));
        let said = restore(old.last().unwrap());
        assert!(said.contains("restored without the images"), "{said}");
        assert_eq!(skep("service ls --format {{.Name}}").ok(), "shop_db\n");
        let rows = fs::read_to_string(spare.host(0).path("data/volumes/shop_data/_data/rows")).unwrap();
        assert!(rows.starts_with("1\n2\n"), "{rows}");
    }
}
