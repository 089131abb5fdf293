//! Tests that data is found by its identity: on a host that joins again, beside namesakes, and after an upgrade.

#[cfg(test)]
mod tests {
    use std::path::PathBuf;
    use std::process::Command;

    use skep_harness::{Cluster, skep_binary, until};

    use crate::data_safety::journal::{Journal, on};

    #[test]
    fn a_task_follows_its_host_and_never_takes_a_namesake() {
        let journal = Journal::start(Cluster::new(1, 1), 1, "");
        let said = journal.skep("run --rm -v shop_data:/d bb:1 true").err;
        assert!(said.contains("shop_db has its volume shop_data on host1"), "{said}");
        let old = journal.skep("node inspect -f {{.ID}} host1").ok();
        on(journal.cluster.host(1), "swarm leave").ok();
        journal.cluster.join(1, "worker");
        until("the task is back", || (journal.tasks() == 2).then_some(()));
        journal.assert_nothing_lost();
        assert_eq!(journal.skep(&format!("node rm {}", old.trim())).err, "");

        journal.skep("service update -d --constraint-add node.hostname==host0 shop_db").ok();
        until("it says why", || {
            journal.skep("why shop_db").out.contains("skep volume move shop_data").then_some(())
        });
        assert!(journal.skep("volume rm --node host1 shop_data").failed().contains("shop_db.1 uses"));
        assert!(journal.skep("volume rename shop_data other").failed().contains("shop_db mounts"));
        journal.skep("volume move shop_data").ok();
        journal.assert_nothing_lost();
        let kept = journal.kept(1);
        until("it is reported", || {
            journal
                .skep("volume ls --swarm --format {{.Name}}{{.Node}}")
                .ok()
                .contains(&format!("{kept}host1"))
                .then_some(())
        });
        journal.skep(&format!("volume rm --node host1 {kept}")).ok();
        assert_eq!(on(journal.cluster.host(1), "volume ls -q").ok(), "");
    }

    #[test]
    fn a_deployment_that_would_leave_data_behind_is_refused() {
        let journal = Journal::start(Cluster::new(1, 0), 0, "");
        let file = "{services: {db: {image: 'bb:1', volumes: ['other:/data']}}, volumes: {other: {}}}";
        let deploy = ["stack", "deploy", "-d", "--resolve-image", "never", "-c", "-", "shop"];
        let said = journal.cluster.host(0).skep_with_input(&deploy, file).failed();
        assert!(
            said.contains("the data that shop_db.1 has in volume shop_data, which stays on host0"),
            "{said}"
        );
    }

    #[test]
    fn the_mount_point_of_a_missing_disk_is_not_the_data() {
        let journal = Journal::start(Cluster::new(1, 1), 1, "copies: 1, every: 1s");
        let host = journal.cluster.host(1);
        let (disk, point) = (host.path("disk"), host.path("data/volumes/shop_data/_data"));
        let attach =
            || assert!(Command::new("mount").arg("--bind").args([&disk, &point]).status().unwrap().success());
        let detach = || assert!(Command::new("umount").arg("-l").arg(&point).status().unwrap().success());
        journal.skep("stop shop_db").ok();
        std::fs::rename(&point, &disk).unwrap();
        std::fs::create_dir(&point).unwrap();
        attach();
        journal.skep("start shop_db").ok();
        until("it writes to the disk", || (journal.tasks() == 2).then_some(()));
        journal.skep("stop shop_db").ok();
        detach();
        journal.skep("service scale -d shop_db=1").ok();
        until("it says why", || {
            journal.skep("why shop_db").out.contains("nothing is mounted at").then_some(())
        });
        until("copying has failed", || {
            journal.volume(0)?["Protection"]["Copies"][0]["Error"]
                .as_str()?
                .contains("nothing is mounted at")
                .then_some(())
        });
        attach();
        until("the task is back", || (journal.tasks() == 3).then_some(()));
        journal.assert_nothing_lost();
        detach();
    }

    /// As in `upgrade.rs`, the version is another one only if `SKEP_TEST_OLDER_BINARY` is set.
    #[test]
    fn copies_and_backups_serve_after_daemons_are_replaced_host_by_host() {
        let older =
            std::env::var_os("SKEP_TEST_OLDER_BINARY").map_or_else(|| skep_binary().into(), PathBuf::from);
        let (mut journal, target) =
            (Journal::start(Cluster::of(&older, 1, 1), 1, ""), tempfile::tempdir().unwrap());
        journal.skep(&format!("backup target add {}", target.path().display())).ok();
        journal.skep("backup now shop_data").ok();
        journal.deploy("copies: 1, every: 1h");
        let copied = |journal: &Journal| {
            Some(journal.volume(0)?["Protection"]["Copies"][0]["Time"].as_str()?.to_owned())
        };
        let time = until("there is a copy", || copied(&journal).filter(|time| !time.is_empty()));
        for number in [1, 0] {
            let host = journal.cluster.host_mut(number);
            host.stop_daemon();
            host.install(skep_binary());
            host.start();
            journal.cluster.until_ready();
        }
        until("the data has an id", || journal.volume(0)?["DataID"].as_str().map(drop));
        assert_eq!((journal.tasks(), copied(&journal)), (1, Some(time)));

        journal.cluster.host_mut(1).kill_everything();
        journal.skep("node rm --force host1").ok();
        journal.skep("volume failover shop_data").ok();
        until("it has failed over", || (journal.tasks() == 2).then_some(()));
        journal.skep("volume restore shop_data").ok();
        until("it is restored", || (journal.tasks() == 3).then_some(()));
        assert!(journal.confirmed().iter().skip(1).all(|row| row.number > 1));
    }
}
