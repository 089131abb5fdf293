//! Tests copies on other nodes, and failover to them.

#[cfg(test)]
mod tests {
    use skep_harness::{Cluster, Host, until};

    use crate::comeback::tests::skep;
    use crate::data_safety::journal::Journal;

    /// Waits for copies that have rows.
    fn until_copied(journal: &Journal, count: usize) {
        let times = || {
            let copies = journal.volume(0)?["Protection"]["Copies"].as_array()?.clone();
            let times: Vec<_> =
                copies.iter().map(|copy| copy["Time"].clone()).filter(|time| time != "").collect();
            (times.len() == count).then_some(times)
        };
        let first = until("there are copies", times);
        until("they are renewed", || times().filter(|now| *now != first));
    }

    #[test]
    fn under_a_partition_the_lease_ends_the_old_task_before_the_new_one_starts() {
        let journal = Journal::start(Cluster::new(1, 2), 1, "copies: 2, every: 2s, failover: auto");
        until_copied(&journal, 2);
        journal.cluster.set_cut(1, true);
        let cut = journal.confirmed().pop().unwrap();
        until("another task writes", || (journal.tasks() == 2).then_some(()));
        journal.until_writing();
        let (old, new): (Vec<_>, Vec<_>) =
            journal.confirmed().into_iter().partition(|row| row.task == cut.task);
        let (last, first) = (old.last().unwrap(), &new[0]);
        assert!(last.seconds < first.seconds && first.number > 1, "{last:?} {first:?}");
        let copied = old.iter().find(|row| row.number + 1 == first.number).unwrap();
        println!(
            "the old task ended {:.1} s after the cut, the new one wrote after {:.1} s; the copy was from {:.1} s before the cut",
            last.seconds - cut.seconds,
            first.seconds - cut.seconds,
            cut.seconds - copied.seconds
        );

        journal.cluster.set_cut(1, false);
        assert!(journal.rows(1, &journal.kept(1)).contains(&last.number), "what the old task wrote is kept");
        until_copied(&journal, 2);
        assert_eq!(journal.tasks(), 2);
        let doctor = journal.skep("doctor").out;
        assert!(doctor.contains("may lack its last writes") && doctor.contains(&journal.kept(1)), "{doctor}");
    }

    #[test]
    fn a_node_that_has_lost_its_data_neither_starts_empty_nor_replaces_the_copy() {
        let mut journal = Journal::start(Cluster::new(1, 1), 1, "copies: 1, every: 1s");
        until_copied(&journal, 1);
        let host = journal.cluster.host_mut(1);
        host.kill_everything();
        std::fs::rename(host.path("data/volumes"), host.path("data/unmounted")).unwrap();
        host.start();
        until("it says why", || {
            journal.skep("why shop_db").out.contains("is its disk mounted?").then_some(())
        });
        until("copying has failed", || {
            let volume = journal.volume(0)?;
            let error = volume["Protection"]["Copies"][0]["Error"].as_str()?;
            error.contains("the snapshot on host1 failed").then_some(())
        });
        journal.skep("volume failover --force shop_data").ok();
        journal.until_writing();
        assert!(journal.home() == 0 && journal.confirmed().iter().skip(1).all(|row| row.number > 1));
    }

    #[test]
    fn without_a_lease_the_operator_decides_and_is_told_the_age_of_the_copy() {
        let mut journal = Journal::start(Cluster::new(1, 1), 1, "copies: 1, every: 1s, max_loss: 2s");
        until_copied(&journal, 1);
        assert!(journal.skep("volume failover shop_data").failed().contains("which is not down"));
        journal.cluster.host_mut(1).kill_everything();
        let why = until("the task waits", || {
            Some(journal.skep("why shop_db").out).filter(|it| it.contains("which is down"))
        });
        assert!(why.contains("skep volume failover shop_data"), "{why}");
        assert!(journal.skep("volume failover shop_data").failed().contains("more than max_loss"));
        let said = journal.skep("volume failover --force shop_data").ok();
        assert!(said.contains("failed over from host1 to host0, with a copy that was"), "{said}");
        journal.until_writing();
        assert_eq!(journal.rows(0, "shop_data").first(), Some(&1));
        assert!(journal.confirmed().iter().skip(1).all(|row| row.number > 1));
        journal.cluster.host_mut(1).start();
        assert!(!journal.rows(1, &journal.kept(1)).is_empty());
    }

    #[test]
    fn each_node_with_a_copy_gets_the_built_image() {
        let cluster = Cluster::new(1, 2);
        let host = cluster.host(0);
        host.import_busybox("busybox");
        std::fs::create_dir_all(host.path("shop")).unwrap();
        std::fs::write(host.path("shop/Dockerfile"), "FROM busybox\nENV BUILT=1").unwrap();
        crate::comeback::tests::up(
            host,
            "\n  db: {<<: *quick, image: db, build: ., command: [sleep, '600'], volumes: ['db:/db']}\nvolumes: {db: {x-skep: {copies: 2}}}",
        );
        let id = host.skep(&["image", "inspect", "-f", "{{.Id}}", "db"]).ok();
        for other in [1, 2] {
            until("it has the image", || {
                cluster.host(other).skep(&["image", "inspect", id.trim()]).out.contains("BUILT").then_some(())
            });
        }
    }

    #[test]
    fn a_failover_after_a_clean_shutdown_loses_nothing() {
        let mut journal = Journal::start(Cluster::new(1, 1), 1, "copies: 1, every: 1h");
        until("there is a copy", || {
            (!journal.volume(0)?["Protection"]["Copies"][0]["Time"].as_str()?.is_empty()).then_some(())
        });
        journal.until_writing();
        journal.cluster.host(1).skep(&["system", "drain"]).ok();
        journal.cluster.host_mut(1).kill_everything();
        journal.skep("volume failover shop_data").ok();
        journal.until_writing();
        journal.assert_nothing_lost();
    }

    /// The volume is on host1, and its copy on host2.
    fn with_home_and_copy_down() -> Journal {
        let mut journal = Journal::start(Cluster::new(1, 2), 1, "");
        journal.skep("node update --availability drain host0").ok();
        journal.deploy("copies: 1, every: 1s");
        until_copied(&journal, 1);
        // Nodes that fall silent together are given much more time.
        for host in [2, 1] {
            journal.cluster.host_mut(host).kill_everything();
            let state = format!("node inspect -f {{{{.Status.State}}}} host{host}");
            until("it is down", || (journal.skep(&state).ok().trim() == "down").then_some(()));
        }
        journal
    }

    #[test]
    fn a_removal_names_the_node_that_cannot_stop_its_task() {
        let journal = with_home_and_copy_down();
        let ran = journal.skep("stack rm --detach=false --timeout 1s shop");
        assert!(ran.code == 4 && ran.err.contains("no contact with host1"), "{ran:?}");
        let (_, advice) = ran.err.split_once("If it is gone for good: skep ").unwrap();
        journal.skep(advice.lines().next().unwrap()).ok();
        until("the stack is gone", || (!journal.skep("stack ls").ok().contains("shop")).then_some(()));
    }

    #[test]
    fn down_gives_up_the_volume_of_a_removed_node() {
        let mut journal = Journal::start(Cluster::new(1, 1), 1, "copies: 1, every: 1s");
        until_copied(&journal, 1);
        journal.skep("down shop").ok();
        journal.cluster.host_mut(1).kill_everything();
        journal.skep("node rm --force host1").ok();
        let host = journal.cluster.host(0);
        std::fs::create_dir_all(host.path("shop")).unwrap();
        let file = "services: {db: {image: a, volumes: ['data:/data']}}\nvolumes: {data: }";
        std::fs::write(host.path("shop/compose.yml"), file).unwrap();
        assert!(skep(host, "down -v").ok().contains("Deleted volume shop_data on host1"));
        journal.deploy("");
        assert_eq!(journal.home(), 0);
    }

    /// A project whose task runs on host1, and has written to `./logs`. Returns the warnings of its deployment.
    fn up_with_logs(cluster: &Cluster, policy: &str) -> String {
        let host = cluster.host(0);
        (0..2).for_each(|number| cluster.host(number).import_busybox("busybox"));
        std::fs::create_dir_all(host.path("shop/logs")).unwrap();
        std::os::unix::fs::chown(host.path("shop/logs"), Some(1000), None).unwrap();
        std::fs::create_dir_all(host.path("certs")).unwrap();
        let file = format!(
            "services:\n  db:\n    image: busybox\n    command: [sh, -c, 'echo start >> /logs/log; exec sleep 600']\n    \
             stop_signal: SIGKILL\n    restart: always\n    user: '1000'\n    \
             volumes: ['data:/data', './logs:/logs', '../certs:/certs:ro']\n    \
             deploy: {{update_config: {{monitor: 1ms}}}}\nvolumes: {{data: {{x-skep: {{{policy}}}}}}}"
        );
        std::fs::write(host.path("shop/compose.yml"), file).unwrap();
        skep(host, "node update --availability drain host0").ok();
        let ran = skep(host, "up");
        assert_eq!(ran.code, 0, "{ran:?}");
        skep(host, "node update --availability active host0").ok();
        until("the directory counts as data, and the volume has a copy", || {
            let listed = skep(host, "volume ls --swarm").ok();
            (listed.contains("directory-logs-") && listed.contains("1/1 on host0")).then_some(())
        });
        ran.err
    }

    /// The hosts of a test share their files, so the directory has to be lost by hand.
    fn lose_host_and_logs(cluster: &mut Cluster) {
        cluster.host_mut(1).kill_everything();
        std::fs::remove_dir_all(cluster.host(0).path("shop/logs")).unwrap();
    }

    fn until_started_without_logs(host: &Host) {
        until("it starts with a new directory", || {
            std::fs::read_to_string(host.path("shop/logs/log")).ok().filter(|log| log == "start\n")
        });
        until("it says where the old one is", || {
            skep(host, "why shop_db").out.contains(" on host1").then_some(())
        });
    }

    #[test]
    fn a_failover_waits_for_a_missing_path_but_creates_a_written_directory() {
        let mut cluster = Cluster::new(1, 1);
        let warnings = up_with_logs(&cluster, "copies: 1, every: 1s, failover: auto");
        assert!(warnings.contains("A failover does not take "), "{warnings}");
        lose_host_and_logs(&mut cluster);
        let host = cluster.host(0);
        std::fs::remove_dir(host.path("certs")).unwrap();
        until("it says what is missing", || {
            skep(host, "doctor").out.contains("certs, which does not exist on host0").then_some(())
        });
        assert!(skep(host, "volume ls --swarm").ok().contains("1/1 on host0"), "the copy is not used up");
        std::fs::create_dir(host.path("certs")).unwrap();
        until_started_without_logs(host);
    }

    #[test]
    fn a_task_whose_node_is_removed_waits_for_each_of_its_places() {
        let mut cluster = Cluster::new(1, 1);
        let warnings = up_with_logs(&cluster, "copies: 1, every: 1s");
        assert!(!warnings.contains("failover"), "{warnings}");
        lose_host_and_logs(&mut cluster);
        let host = cluster.host(0);
        skep(host, "node rm --force host1").ok();
        skep(host, "volume failover shop_data");
        let advice = until("it waits for its directory", || {
            let said = skep(host, "why shop_db").out;
            let name =
                said.split_once("skep volume rm --force --node host1 directory-")?.1.split('"').next()?;
            Some(format!("volume rm --force --node host1 directory-{name}"))
        });
        assert!(!host.path("shop/logs").exists());
        skep(host, &advice).ok();
        until_started_without_logs(host);
    }

    #[test]
    fn stop_fails_while_a_task_may_still_write_to_an_anonymous_volume() {
        let mut cluster = Cluster::new(1, 1);
        cluster.each_at_once(|host| host.import_busybox("busybox"));
        let file = "services:\n  db:\n    image: busybox\n    command: [sh, -c, 'echo row > /data/rows; exec sleep 600']\n    \
                    stop_signal: SIGKILL\n    volumes: [/data]\n    \
                    deploy: {placement: {constraints: [node.hostname==host1]}, update_config: {monitor: 1ms}}";
        std::fs::create_dir_all(cluster.host(0).path("shop")).unwrap();
        std::fs::write(cluster.host(0).path("shop/compose.yml"), file).unwrap();
        let ran = skep(cluster.host(0), "up");
        assert_eq!(ran.code, 0, "{ran:?}");
        until("the volume counts as data", || {
            skep(cluster.host(0), "volume ls --swarm").ok().contains("shop_db").then_some(())
        });
        cluster.host_mut(1).stop_daemon();
        let ran = skep(cluster.host(0), "stop shop_db");
        assert!(ran.code == 4 && ran.err.contains("may still write to its volume"), "{ran:?}");
    }

    #[test]
    fn removing_the_last_copy_by_force_warns_too() {
        let warning = with_home_and_copy_down().skep("node rm --force host2").err;
        assert!(
            warning.contains("has its last copy on host2") && warning.contains(" of host1 "),
            "{warning}"
        );
    }

    #[test]
    fn removing_the_last_copy_warns_while_its_home_is_down() {
        let journal = with_home_and_copy_down();
        let warning = journal.skep("node rm host2").err;
        assert!(
            warning.contains("has its last copy on host2") && warning.contains(" of host1 "),
            "{warning}"
        );
        let advice = journal.skep("doctor").out;
        assert!(advice.contains("host1") && !advice.contains("volume failover"), "{advice}");
    }

    #[test]
    fn removing_the_node_with_the_last_copy_warns_of_the_loss() {
        let journal = with_home_and_copy_down();
        let home = journal.skep("node rm host1").err;
        assert!(home.contains("and waits for it. Its copy is on host2, which is down"), "{home}");
        let last = journal.skep("node rm host2").err;
        assert!(last.contains("shop_db.1 waits until one of those hosts returns"), "{last}");
    }
}
