//! Tests copies on other nodes, and failover to them.

#[cfg(test)]
mod tests {
    use skep_harness::{Cluster, until};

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
    fn removing_the_last_copy_by_force_warns_too() {
        let warning = with_home_and_copy_down().skep("node rm --force host2").err;
        assert!(warning.contains("gives up the last copy") && warning.contains(" of host1\n"), "{warning}");
    }

    #[test]
    fn removing_the_last_copy_warns_while_its_home_is_down() {
        let journal = with_home_and_copy_down();
        let warning = journal.skep("node rm host2").err;
        assert!(warning.contains("gives up the last copy") && warning.contains(" of host1\n"), "{warning}");
        let advice = journal.skep("doctor").out;
        assert!(advice.contains("host1") && !advice.contains("volume failover"), "{advice}");
    }

    #[test]
    fn removing_the_node_with_the_last_copy_warns_of_the_loss() {
        let journal = with_home_and_copy_down();
        let home = journal.skep("node rm host1").err;
        assert!(home.contains("waits for its copy on host2") && !home.contains("EMPTY"), "{home}");
        let last = journal.skep("node rm host2").err;
        assert!(last.contains("without host2, these tasks start with EMPTY volumes"), "{last}");
        assert!(home.contains(" is on host1, ") && last.contains(" has a copy on host2, "), "{home}{last}");
    }
}
