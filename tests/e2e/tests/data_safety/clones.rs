//! Tests a host that has a copy of a node's data directory.

#[cfg(test)]
mod tests {
    use std::process::Command;

    use skep_harness::{Cluster, Host, until};

    use crate::data_safety::journal::{Journal, on};

    #[test]
    fn a_clone_is_refused_and_reported_and_the_original_goes_on() {
        let mut cluster = Cluster::new(1, 1);
        let mut clone = Host::on(cluster.switch(), 2);
        cluster.host_mut(1).stop_daemon();
        let paths = [cluster.host(1).path("data"), clone.path("data")];
        assert!(Command::new("cp").arg("-aT").args(paths).status().unwrap().success());
        cluster.host_mut(1).start();
        cluster.until_ready();
        let journal = Journal::start(cluster, 1, "");

        clone.start();
        until("the clone says why", || clone.daemon_log().contains("a copy of the node host1").then_some(()));
        until("it is reported", || journal.skep("doctor").out.contains("is a copy of host1").then_some(()));
        assert_eq!(on(&clone, "ps -q").ok(), "");
        clone.stop_daemon();
        clone.start();
        on(&clone, "swarm leave").ok();
        assert_eq!(journal.skep("node ls --format {{.Status}}").ok(), "Ready\nReady\n");
        journal.assert_nothing_lost();
        assert_eq!(journal.tasks(), 1);
    }

    #[test]
    fn a_clone_of_the_only_manager_runs_neither_a_manager_nor_tasks() {
        let mut journal = Journal::start(Cluster::new(1, 0), 0, "");
        let mut clone = Host::on(journal.cluster.switch(), 1);
        journal.cluster.host_mut(0).stop_daemon();
        let paths = [journal.cluster.host(0).path("data"), clone.path("data")];
        assert!(Command::new("cp").arg("-aT").args(paths).status().unwrap().success());
        journal.cluster.host_mut(0).start();
        journal.cluster.until_ready();

        clone.start();
        until("it is reported", || journal.skep("doctor").out.contains("is a copy of host0").then_some(()));
        assert!(on(&clone, "service ls").failed().contains("copy"));
        // It remembers that while the original is away.
        clone.stop_daemon();
        journal.cluster.host_mut(0).stop_daemon();
        clone.start();
        assert!(on(&clone, "service ls").failed().contains("copy"));
        assert_eq!(on(&clone, "ps -q").ok(), "");
        journal.cluster.host_mut(0).start();
        on(&clone, "swarm leave --force").ok();
        journal.cluster.until_ready();
        journal.assert_nothing_lost();
        assert_eq!(journal.tasks(), 1);
    }

    #[test]
    fn a_clone_that_starts_while_the_only_manager_is_off_writes_no_backups() {
        let mut cluster = Cluster::new(1, 0);
        let (target, mut clone) = (tempfile::tempdir().unwrap(), Host::on(cluster.switch(), 1));
        on(cluster.host(0), &format!("backup target add {}", target.path().display())).ok();
        cluster.host_mut(0).stop_daemon();
        let paths = [cluster.host(0).path("data"), clone.path("data")];
        assert!(Command::new("cp").arg("-aT").args(paths).status().unwrap().success());
        clone.start();
        until("it is paused", || on(&clone, "backup target ls").out.contains("paused").then_some(()));
        cluster.host_mut(0).start();
        cluster.until_ready();
        assert!(!on(cluster.host(0), "backup target ls").ok().contains("paused"));
    }
}
