//! Tests nodes whose disks are full.

#[cfg(test)]
mod tests {
    use std::fs::File;
    use std::io::Write;
    use std::path::Path;
    use std::time::Duration;

    use skep_harness::{Api, Cluster, DiskTrap, Host, Ran, Writer, eventually};

    #[test]
    fn a_full_disk_is_named_and_loses_nothing() {
        let mut host = Host::new();
        host.limit_disk(64);
        host.start();
        host.skep(&["swarm", "init"]).ok();
        let api = Api::new(host.socket()).with_timeout(Duration::from_secs(30));
        let writer = Writer::start(vec![host.socket()], "disk");
        until_count(&writer, 20);
        let ballast = host.path("data/ballast");
        fill(&ballast);
        // Small writes still fit into the last disk page.
        let mut names = (0..).map(|number| format!("full{number}"));
        eventually(|| {
            let answer = create(&api, &names.next().unwrap());
            if answer.contains("the disk is full") { Ok(()) } else { Err(answer) }
        });
        std::fs::remove_file(&ballast).unwrap();
        until_count(&writer, writer.count() + 20);
        // Killed while it waits for free space.
        fill(&ballast);
        eventually(|| {
            let before = writer.count();
            std::thread::sleep(Duration::from_millis(500));
            if writer.count() == before { Ok(()) } else { Err("writes go on".to_owned()) }
        });
        host.kill_daemon();
        std::fs::remove_file(&ballast).unwrap();
        host.start();
        until_count(&writer, writer.count() + 20);
        writer.stop().check(&Api::new(host.socket())).unwrap();
    }

    #[test]
    fn a_manager_without_room_for_another_file_starts_and_goes_on() {
        let mut host = Host::new();
        host.limit_files(2000);
        host.start();
        host.skep(&["swarm", "init"]).ok();
        let writer = Writer::start(vec![host.socket()], "files");
        until_count(&writer, 20);
        let ballast = host.path("data/ballast");
        std::fs::create_dir(&ballast).unwrap();
        let files = (0..).take_while(|number| File::create(ballast.join(format!("{number}"))).is_ok());
        assert!(files.count() > 0);
        host.kill_daemon();
        host.start();
        // What is written goes into files that exist already, until one is full.
        until_count(&writer, writer.count() + 20);
        std::fs::remove_dir_all(&ballast).unwrap();
        until_count(&writer, writer.count() + 20);
        writer.stop().check(&Api::new(host.socket())).unwrap();
    }

    #[test]
    fn a_worker_whose_disk_a_container_filled_gets_no_tasks_until_there_is_room() {
        let cluster = Cluster::with_own_disks(1, 1, 96);
        let (manager, worker) = (cluster.host(0), cluster.host(1));
        worker.import_busybox("bb");
        let there = ["--constraint", "node.hostname == host1", "--no-resolve-image", "--no-healthcheck"];
        let create = |name: &str, words: &[&str]| {
            manager.skep(&[&["service", "create", "-d", "--name", name], &there[..], words].concat()).ok()
        };
        let fill = "busybox dd if=/dev/zero of=/filled bs=4096; exec sleep 3600";
        create("filler", &["--stop-grace-period=1s", "bb", "sh", "-c", fill]);
        let full = "the disk of host1 is full: it gets no new tasks until there is room again";
        until_said(|| manager.skep(&["node", "ls"]).err, full);
        create("next", &["bb", "sleep", "3600"]);
        until_said(|| manager.skep(&["why", "next"]).out, "host1 has a full disk");
        // The one that filled it can be stopped without a write.
        manager.skep(&["service", "rm", "filler"]).ok();
        until_said(|| manager.skep(&["service", "ls"]).out, "1/1");
        assert_eq!(manager.skep(&["node", "ls"]).err, "");
    }

    /// Takes whatever room is freed.
    const GREEDY: &str =
        "while :; do busybox dd if=/dev/zero bs=4096 >> /filled; sleep 0.05; done 2> /dev/null";

    #[test]
    fn a_task_that_keeps_the_only_managers_disk_full_is_named_and_can_be_stopped() {
        let mut host = manager();
        on(&host, "service create -d --name other --replicas 0 skep/whoami").ok();
        fill_with_task(&host);
        let refused = on(&host, "service create -d --name refused skep/whoami");
        let advice = "task of service filler";
        assert!(refused.code == 1 && refused.err.contains(advice), "{refused:?}");
        until_said(|| on(&host, "doctor").out, advice);
        host.stop_daemon();
        host.start();
        host.kill_daemon();
        host.start();
        on(&host, "service rm other").ok();
        follow(&host, &refused.err, "skep stop");
        until_room(&host);
        on(&host, "service create --name later --no-resolve-image bb sleep 3600").ok();
        host.kill_daemon();
        host.start();
        assert_eq!(on(&host, "service ls --format {{.Name}}").ok(), "filler\nlater\n");
    }

    #[test]
    fn a_write_that_waits_for_room_is_not_called_refused() {
        let host = manager();
        fill_with_task(&host);
        // A user's write that waits behind the leader's own would be outdated by it.
        until_said(|| on(&host, "service inspect filler --format {{.ReleaseStatus.State}}").out, "proven");
        let advice = on(&host, "volume create refused").failed();
        // Large changes use up the room that was reserved for the log.
        let big = |round| {
            format!(
                "service update -d --label-add big={} --label-add round={round} filler",
                "x".repeat(100_000)
            )
        };
        let (round, waiting) =
            (0..100).map(|round| (round, on(&host, &big(round)))).find(|(_, ran)| ran.code != 0).unwrap();
        assert!(waiting.code == 7 && waiting.err.contains("may or may not"), "{}", waiting.err);
        follow(&host, &advice, "skep kill");
        until_said(|| on(&host, "ps -a --format {{.State}}").out, "exited");
        follow(&host, &advice, "skep rm");
        until_said(
            || on(&host, "service inspect filler --format {{.Spec.Labels.round}}").out,
            &round.to_string(),
        );
    }

    #[test]
    fn what_is_removed_on_a_full_disk_stays_away_and_what_is_refused_never_comes() {
        let mut host = manager();
        for line in
            ["volume create old", "tag bb second", "run -d --name idle --restart always bb sleep 3600"]
        {
            on(&host, line).ok();
        }
        on(&host, "run -d --name gone bb sleep 3600").ok();
        host.kill_daemon();
        let full = DiskTrap::set(&host, 0, false);
        host.start();
        for line in [
            "volume create refused",
            "network create refused",
            "create --name refused bb true",
            "tag bb refused",
        ] {
            let _full = DiskTrap::set(&host, 0, false);
            let error = on(&host, line).failed();
            assert!(error.contains("the most is taken by"), "{line}: {error}");
        }
        let image = format!("rmi -f {}", on(&host, "image inspect second --format {{.Id}}").ok().trim());
        for line in ["stop -t 0 idle", "rm idle", "rm -f gone", "volume rm old", &image] {
            // What one removal frees does not help the next.
            let _full = DiskTrap::set(&host, 0, true);
            on(&host, line).ok();
        }
        // The host restarts while the disk is still full.
        host.kill_everything();
        host.start();
        on(&host, "node ls").ok();
        host.kill_daemon();
        drop(full);
        host.start();
        let left = ["ps -a", "volume ls", "network ls", "images"].map(|line| on(&host, line).ok()).concat();
        assert!(
            !["refused", "old", "second", "idle", "gone", "bb "].iter().any(|name| left.contains(name)),
            "{left}"
        );
    }

    #[test]
    fn a_container_that_was_stopped_on_a_full_disk_stays_stopped() {
        let mut host = manager();
        for name in ["stopped", "running"] {
            on(&host, &format!("run -d --name {name} --restart unless-stopped bb sleep 3600")).ok();
        }
        let full = DiskTrap::set(&host, 0, false);
        on(&host, "stop -t 0 stopped").ok();
        host.kill_everything();
        drop(full);
        host.start();
        until_said(|| on(&host, "inspect running --format {{.State.Status}}").out, "running");
        assert_eq!(on(&host, "inspect stopped --format {{.State.Status}}").ok(), "exited\n");
    }

    #[test]
    fn a_manager_that_starts_without_a_reserve_goes_on_when_there_is_room() {
        let mut host = manager();
        let log = std::fs::read_dir(host.path("data/raft")).unwrap().next().unwrap().unwrap().path();
        // Without its lock file it fails to start, and without spare files it waits.
        for (lost, inodes) in [("lock", true), ("spare-", false)] {
            on(&host, "run -d --name local bb sleep 3600").ok();
            host.kill_daemon();
            let files = std::fs::read_dir(&log).unwrap().map(Result::unwrap);
            let files = files.filter(|file| file.file_name().to_string_lossy().starts_with(lost));
            files.for_each(|file| std::fs::remove_file(file.path()).unwrap());
            let full = DiskTrap::set(&host, 0, inodes);
            host.start();
            on(&host, "rm -f local").ok();
            drop(full);
            until_said(|| on(&host, "node ls").out, "Leader");
        }
    }

    #[test]
    fn the_build_cache_goes_by_itself_and_users_data_only_by_the_advice() {
        let mut host = Host::new();
        host.limit_disk(128);
        host.start();
        host.import_busybox("bb");
        let context = host.path("context");
        std::fs::create_dir(&context).unwrap();
        let dockerfile = "FROM bb\nRUN --mount=type=cache,target=/cache cat /bin/busybox > /cache/file\n";
        std::fs::write(context.join("Dockerfile"), dockerfile).unwrap();
        host.skep(&["build", "-t", "built", context.to_str().unwrap()]).ok();
        let caches = || std::fs::read_dir(host.path("data/builds/caches")).unwrap().count();
        assert_eq!(caches(), 1);
        for (run, fix) in [("--rm -v big:/data", "skep volume rm"), ("--name big", "skep rm -f")] {
            on(&host, &format!("run {run} bb busybox dd if=/dev/zero of=/data/file bs=4096")).failed();
            eventually(|| if caches() == 0 { Ok(()) } else { Err("the cache is there".into()) });
            on(&host, "image inspect built").ok();
            until_said(|| on(&host, "doctor").out, fix);
            follow(&host, &on(&host, "doctor").out, fix);
            until_room(&host);
        }
        let _full = DiskTrap::set(&host, 0, true);
        on(&host, "image prune -a -f").ok();
        on(&host, "image inspect built").failed();
    }

    fn manager() -> Host {
        let mut host = Host::new();
        host.limit_disk(96);
        host.start();
        on(&host, "swarm init").ok();
        host.import_busybox("bb");
        host
    }

    fn fill_with_task(host: &Host) {
        let line = "service create -d --name filler --no-resolve-image --stop-signal KILL bb sh -c";
        host.skep(&line.split(' ').chain([GREEDY]).collect::<Vec<_>>()).ok();
        until_said(|| on(host, "node ls").err, "is full");
    }

    fn until_room(host: &Host) {
        let free = || nix::sys::statvfs::statvfs(&host.path("data")).unwrap().blocks_free() * 4096;
        eventually(|| if free() > 48 << 20 { Ok(()) } else { Err(format!("{} bytes are free", free())) });
    }

    /// Runs the command that a message has in quotes, and that begins like this.
    fn follow(host: &Host, message: &str, beginning: &str) {
        let command = message.split('"').find(|part| part.starts_with(beginning));
        on(host, &command.unwrap_or_else(|| panic!("no {beginning} in {message}"))["skep ".len()..]).ok();
    }

    fn on(host: &Host, line: &str) -> Ran {
        host.skep(&line.split(' ').collect::<Vec<_>>())
    }

    fn until_said(ask: impl Fn() -> String, wanted: &str) {
        eventually(|| {
            let said = ask();
            if said.contains(wanted) { Ok(()) } else { Err(format!("no {wanted:?} in {said}")) }
        });
    }

    fn until_count(writer: &Writer, count: usize) {
        eventually(|| match writer.count() {
            now if now >= count => Ok(()),
            now => Err(format!("{now} of {count} writes are acknowledged")),
        });
    }

    fn create(api: &Api, name: &str) -> String {
        let task = r#"{"ContainerSpec": {"Image": "skep/whoami"}}"#;
        let spec = format!(
            r#"{{"Name": "{name}", "TaskTemplate": {task}, "Mode": {{"Replicated": {{"Replicas": 0}}}}}}"#
        );
        let answer = api.answer("POST", "/services/create", "application/json", spec.as_bytes());
        answer.map_or_else(|error| format!("{error:#}"), |answer| answer.body)
    }

    fn fill(path: &Path) {
        let mut file = File::create(path).unwrap();
        while file.write_all(&[0; 4096]).is_ok() {}
    }
}
