//! Tests moves of volumes, by hand and by a drain.

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::{MetadataExt, chown, symlink};

    use serde_json::json;
    use skep_harness::{Cluster, until};

    use crate::data_safety::journal::{Journal, on};

    #[test]
    fn a_volume_moves_with_its_task_unless_there_is_no_room() {
        let (small, first, second) = (0, 1, 2);
        let journal = Journal::start(Cluster::with_own_disks(1, 2, 512), first, "");
        let data = |host: u8| journal.cluster.host(host).path("data/volumes/shop_data/_data");
        symlink("/etc/passwd", data(first).join("link")).unwrap();
        fs::write(data(first).join("owned"), vec![7; 24 << 20]).unwrap();
        chown(data(first).join("owned"), Some(101), Some(102)).unwrap();

        let filler = fs::File::create(journal.cluster.host(small).path("data/filler")).unwrap();
        let free = nix::sys::statvfs::fstatvfs(&filler)
            .map(|it| it.blocks_available() * it.fragment_size())
            .unwrap();
        nix::fcntl::posix_fallocate(&filler, 0, (free - (16 << 20)).cast_signed()).unwrap();
        let refused = journal.skep(&format!("volume move shop_data host{small}")).failed();
        assert!(refused.contains("the move failed") && refused.contains("free"), "{refused}");
        journal.until_writing();
        assert_eq!((journal.home(), journal.tasks()), (first, 1));
        journal.skep(&format!("node update --availability pause host{small}")).ok();

        let said = journal.skep(&format!("volume move shop_data host{second}")).ok();
        assert!(said.contains(&format!("moved from host{first} to host{second}")), "{said}");
        journal.assert_nothing_lost();
        let owned = fs::metadata(data(second).join("owned")).unwrap();
        assert_eq!((owned.uid(), owned.gid(), owned.len()), (101, 102, 24 << 20));
        assert!(fs::symlink_metadata(data(second).join("link")).unwrap().is_symlink());
        let kept = journal.kept(first);
        assert!(said.contains(&kept) && !journal.rows(first, &kept).is_empty(), "{said}");
        assert!(on(journal.cluster.host(first), "volume prune -a -f").ok().contains(&kept));

        let said = journal.skep(&format!("node drain host{second}")).ok();
        assert!(said.contains("moved from") && said.ends_with("is drained\n"), "{said}");
        journal.assert_nothing_lost();
        assert_eq!((journal.home(), journal.tasks()), (first, 3));

        let stuck = journal.skep(&format!("node drain host{first}")).failed();
        assert!(stuck.contains("no other node can take volume shop_data"), "{stuck}");
        journal.until_writing();
        assert_eq!((journal.home(), journal.tasks()), (first, 3), "the refusal has stopped nothing");
        journal.skep(&format!("node update --availability drain host{first}")).ok();
        journal.skep(&format!("node update --availability active host{second}")).ok();
        until("it leaves by itself", || (journal.home() == second).then_some(()));
        journal.assert_nothing_lost();
    }

    #[test]
    fn a_volume_moves_back_from_a_node_where_its_task_fails() {
        let mut cluster = Cluster::new(1, 1);
        cluster.each_at_once(|host| host.import_busybox("bb:1"));
        let host = cluster.host(0);
        let file = "services:\n  db:\n    image: bb:1\n    environment: {NODE: '{{.Node.Hostname}}'}\n    \
                    command: [sh, -c, '[ $$NODE = host1 ] && echo start >> /data/rows && exec sleep 600']\n    \
                    stop_signal: SIGKILL\n    volumes: ['data:/data']\n    \
                    deploy: {restart_policy: {delay: 100ms}, update_config: {monitor: 1ms}}\nvolumes: {data: {}}";
        fs::write(host.path("stack.yml"), file).unwrap();
        on(host, "node update --availability pause host0").ok();
        let path = host.path("stack.yml");
        on(host, &format!("stack deploy --detach=false --resolve-image never -c {} shop", path.display()))
            .ok();
        on(host, "node update --availability active host0").ok();
        let rows = cluster.host(1).path("data/volumes/shop_data/_data/rows");
        let until_rows = |wanted: &str| {
            until("the task has written", || fs::read_to_string(&rows).ok().filter(|rows| rows == wanted))
        };
        until_rows("start\n");
        until("its node has reported the volume", || {
            cluster.api(0).get("/nodes/host1").ok()?["Description"]["Volumes"].as_array().map(drop)
        });

        on(host, "volume move shop_data host0").ok();
        until("the task fails there", || {
            on(host, "service ps --filter node=host0 shop_db").ok().contains("non-zero exit").then_some(())
        });
        on(host, "volume move shop_data host1").ok();
        until_rows("start\nstart\n");
    }

    /// `SKEP_TEST_EVERY_STEP=1` kills each of the three at each step, not just each at one.
    #[test]
    fn a_move_survives_the_death_of_either_node_and_of_the_leader() {
        let mut journal = Journal::start(Cluster::new(3, 0), 1, "");
        let steps = ["copying from", "stopping", "copying the last", "putting it"];
        let all =
            steps.iter().flat_map(|step| ["source", "destination", "leader"].map(|victim| (*step, victim)));
        let every = if std::env::var_os("SKEP_TEST_EVERY_STEP").is_some() { 1 } else { 5 };
        for (step, victim) in all.step_by(every) {
            journal.cluster.until_whole(3);
            let (home, leader) = (journal.home(), journal.cluster.leader());
            let (to, api) = ((home + 1) % 3, journal.cluster.api(leader));
            let begun = until("the move begins", || {
                api.post("/swarm/volumes/shop_data/move", &json!({ "Node": format!("host{to}") })).ok()
            });
            let operation = |journal: &Journal, asked| {
                Some(journal.volume(asked)?["Protection"]["Operation"].clone())
                    .filter(|it| it["ID"] == begun["ID"])
            };
            let seen = loop {
                let message = operation(&journal, leader)
                    .map(|it| it["Message"].as_str().unwrap().to_owned())
                    .unwrap_or_default();
                let position =
                    |text: &str| steps.iter().position(|own| text.starts_with(own)).unwrap_or(steps.len());
                if !message.is_empty() && position(&message) >= position(step) {
                    break message;
                }
            };
            let killed = match victim {
                "source" => home,
                "destination" => to,
                _ => leader,
            };
            journal.cluster.host_mut(killed).kill_everything();
            journal.cluster.host_mut(killed).start();
            let ended =
                until("the move has ended", || operation(&journal, 0).filter(|it| it["EndedAt"] != ""));
            println!("the {victim} was killed while {seen}: {}", ended["Message"]);
            journal.assert_nothing_lost();
            assert_eq!(journal.home(), if ended["Error"] == "" { to } else { home });
        }
    }
}
