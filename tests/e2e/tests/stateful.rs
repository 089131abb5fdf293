//! Tests that everyday commands and lost links neither harm a service's data nor restart it without need.

#[cfg(test)]
mod tests {
    use std::fs;

    use skep_harness::{Cluster, Host, Ran, until};

    /// Notes its start and its end in the volume, and needs two seconds to stop.
    const WRITER: &str = "echo start >> /data/log; trap 'sleep 2; echo end >> /data/log; exit' TERM; while true; do sleep 1; done";

    fn skep(host: &Host, line: &str) -> Ran {
        host.skep(&line.split(' ').collect::<Vec<_>>())
    }

    fn log(host: &Host) -> String {
        fs::read_to_string(host.path("data/volumes/records/_data/log")).unwrap_or_default().replace('\n', " ")
    }

    /// A manager and a worker. The service `db` runs on the worker, where nothing but its volume holds it.
    fn cluster() -> Cluster {
        let cluster = Cluster::new(1, 1);
        (0..2).for_each(|number| cluster.host(number).import_busybox("bb:1"));
        let manager = cluster.host(0);
        skep(manager, "node update --availability pause host0").ok();
        let create =
            "service create --name db --mount type=volume,src=records,dst=/data bb:1 sh -c".split(' ');
        manager.skep(&create.chain([WRITER]).collect::<Vec<_>>()).ok();
        skep(manager, "node update --availability active host0").ok();
        cluster
    }

    #[test]
    fn a_volume_has_one_writer_and_keeps_its_service() {
        let cluster = cluster();
        let (manager, worker) = (cluster.host(0), cluster.host(1));
        skep(manager, "service scale -d db=0").ok();
        until("the task is told to stop", || {
            skep(manager, "service ps -q -f desired-state=running db").ok().trim().is_empty().then_some(())
        });
        skep(manager, "service scale db=1").ok();
        skep(manager, "stop db").ok();
        assert_eq!(log(worker), "start end start end ");
        skep(worker, "volume prune -a -f").ok();
        skep(manager, "volume create records").ok();
        skep(manager, "start db").ok();
        // Otherwise the volume would move.
        skep(manager, "node update --availability pause host0").ok();
        let drained = skep(manager, "node update --availability drain host1");
        assert!(
            drained.err.contains("down until host1 is active again: no other node can take volume records"),
            "{drained:?}"
        );
        let why = || skep(manager, "why db").out;
        until("the task waits", || {
            why().contains("volume records is on host1, which is drained").then_some(())
        });
        skep(manager, "node update --availability active host1").ok();
        until("it runs again", || (log(worker) == "start end start end start end start ").then_some(()));
        let listed = skep(manager, "volume ls --swarm --format {{.Name}},{{.Node}},{{.UsedBy}}").ok();
        assert!(listed.contains("records,host1,db.1") && log(manager).is_empty(), "{listed}");
    }

    #[test]
    fn a_stop_fails_if_the_node_of_the_writer_does_not_answer() {
        let cluster = cluster();
        cluster.set_cut(1, true);
        let refused = skep(cluster.host(0), "stop db").failed();
        assert!(refused.contains("node host1 does not answer"), "{refused}");
        until("the node is down", || {
            (skep(cluster.host(0), "node inspect -f {{.Status.State}} host1").ok() == "down\n").then_some(())
        });
        let again = skep(cluster.host(0), "stop db");
        assert!(again.code == 4 && again.err.contains("node host1 does not answer"), "{again:?}");
        cluster.set_cut(1, false);
        until("the task ends", || (log(cluster.host(1)) == "start end ").then_some(()));
    }

    #[test]
    fn a_stop_fails_too_if_the_data_is_only_in_a_directory_of_the_project() {
        let cluster = Cluster::new(1, 1);
        let manager = cluster.host(0);
        (0..2).for_each(|number| cluster.host(number).import_busybox("busybox"));
        std::fs::create_dir_all(manager.path("shop/data")).unwrap();
        skep(manager, "node update --availability drain host0").ok();
        crate::comeback::tests::up(
            manager,
            "\n  db: {<<: *quick, command: [sh, -c, 'echo 1 > /data/row; exec sleep 600'], volumes: ['./data:/data']}",
        );
        until("the directory counts as data", || {
            skep(manager, "volume ls --swarm").ok().contains("directory-data-").then_some(())
        });
        cluster.set_cut(1, true);
        let ran = skep(manager, "stop shop_db");
        assert!(ran.code == 4 && ran.err.contains("node host1 does not answer"), "{ran:?}");
    }

    #[test]
    fn a_task_is_taken_back_with_its_node_and_leaves_its_data_only_on_request() {
        let cluster = cluster();
        let (manager, worker) = (cluster.host(0), cluster.host(1));
        let wanted = || skep(manager, "service ps -q -f desired-state=running db").ok();
        let cut_off = || {
            cluster.set_cut(1, true);
            until("its successor waits", || {
                skep(manager, "why db").out.contains("which is down").then_some(())
            });
        };
        let before = wanted();
        cut_off();
        cluster.set_cut(1, false);
        until("the task is wanted again", || (wanted() == before).then_some(()));
        assert_eq!(log(worker), "start ");
        cut_off();
        let drained = skep(manager, "node update --availability drain host1");
        assert!(drained.code == 0 && drained.err.contains("The task waits for it"), "{drained:?}");
        let give_up = "volume rm --force --node host1 records";
        assert!(skep(manager, "why db").out.contains(give_up) && log(manager).is_empty());
        skep(manager, give_up).ok();
        until("it starts empty", || (log(manager) == "start ").then_some(()));
        cluster.set_cut(1, false);
        // The copy that was left behind can be removed, although the ended task is still listed.
        let ended = || Some(skep(worker, "ps -aq -f status=exited").ok()).filter(|id| !id.is_empty());
        worker.skep(&["rm", until("the old task has ended", ended).trim()]).ok();
        skep(worker, "volume rm records").ok();
        assert!(skep(manager, "volume rm records").failed().contains("in use"));
        skep(manager, "stop db").ok();
        assert!(skep(manager, "volume rm records").failed().contains("in use by a service"));
        assert!(skep(manager, "volume rm --force records").err.contains("starts with an empty one"));
    }
}
