//! Tests that logs and events outlive tasks and daemons.

#[cfg(test)]
mod tests {
    use std::fs::{self, File};
    use std::io::{BufRead, BufReader};
    use std::process::{Child, Stdio};

    use skep_harness::{Cluster, Host, Ran, eventually, until};

    /// Release R writes the hundred numbers from R * 100 on. Release 20 crashes: first with its cause, then with a lock.
    const RELEASES: &str = r#"trap exit TERM
        if [ $R = 20 ]; then
            n=$(cat /data/lock 2>/dev/null) || { echo 2001 > /data/lock; echo "2000 no such table"; exit 3; }
            echo $((n + 1)) > /data/lock; echo "$n stale lock"
            [ $n -lt 2008 ] && exit 1
        else seq $((R * 100)) $((R * 100 + 99)); fi
        sleep 1000 & wait"#;

    fn skep(host: &Host, line: &str) -> Ran {
        host.skep(&line.split(' ').collect::<Vec<_>>())
    }

    fn create(host: &Host, flags: &str, script: &str) {
        let line = format!("service create -d --stop-grace-period 1s {flags} busybox sh -c");
        host.skep(&[line.split(' ').collect(), vec![script]].concat()).ok();
    }

    /// A manager that runs no tasks, and a worker.
    fn pair() -> Cluster {
        let cluster = Cluster::new(1, 1);
        (0..2).for_each(|number| cluster.host(number).import_busybox("busybox"));
        skep(cluster.host(0), "node update --availability pause self").ok();
        cluster
    }

    fn single(prepare: impl FnOnce(&mut Host)) -> Host {
        let mut host = Host::new();
        prepare(&mut host);
        host.start();
        host.import_busybox("busybox");
        skep(&host, "swarm init").ok();
        host
    }

    fn kill_and_start(cluster: &mut Cluster, number: u8) {
        cluster.host_mut(number).kill_daemon();
        cluster.host_mut(number).start();
    }

    /// Whether the lines begin with the numbers below `count`, each once and in order.
    fn counts_to(text: &str, count: usize) -> Result<(), String> {
        let numbers: Vec<_> = text.lines().map(|line| line.split(' ').next()?.parse().ok()).collect();
        match numbers.iter().zip(0..).position(|(found, wanted)| *found != Some(wanted)) {
            None if numbers.len() == count => Ok(()),
            wrong => Err(format!("{} of {count} lines; the first wrong one: {wrong:?}", numbers.len())),
        }
    }

    /// A command that runs until it is dropped, with its output in files.
    struct Following(Child);

    impl Following {
        fn start(host: &Host, line: &str) -> Self {
            let [out, err] = ["out", "err"].map(|name| File::create(host.path(name)).unwrap());
            Self(host.command().args(line.split(' ')).stdout(out).stderr(err).spawn().unwrap())
        }
    }

    impl Drop for Following {
        fn drop(&mut self) {
            drop((self.0.kill(), self.0.wait()));
        }
    }

    fn said(host: &Host, name: &str) -> String {
        fs::read_to_string(host.path(name)).unwrap()
    }

    fn until_it_has(wanted: &str, mut text: impl FnMut() -> String) {
        eventually(|| Some(text()).filter(|text| !text.contains(wanted)).map_or(Ok(()), Err));
    }

    #[test]
    fn a_service_without_logs_does_not_hide_those_of_its_stack() {
        let host = skep_harness::Host::started();
        host.skep(&["swarm", "init"]).ok();
        host.import_busybox("bb");
        let program = "image: bb, init: true, command: [sh, -c, 'echo hello; exec sleep 600']";
        let file =
            format!("services: {{loud: {{{program}}}, mute: {{{program}, logging: {{driver: none}}}}}}");
        host.skep_with_input(&["stack", "deploy", "-c", "-", "shop"], &file).ok();
        let logs = host.skep(&["logs", "shop"]);
        assert!(
            logs.code == 0 && logs.out.contains("hello") && logs.err.contains("shop_mute keeps no logs"),
            "{logs:?}"
        );
    }

    #[test]
    fn numbered_lines_survive_releases_a_crash_loop_a_stop_and_killed_daemons() {
        let mut cluster = pair();
        let flags = "--name count -e R=0 --mount source=data,target=/data --restart-delay 100ms \
            --update-monitor 1ms --update-failure-action continue";
        create(cluster.host(0), flags, RELEASES);
        let _following = Following::start(cluster.host(0), "service logs -f --raw count");
        for release in 1..=20 {
            eventually(|| counts_to(&said(cluster.host(0), "out"), release * 100));
            skep(cluster.host(0), &format!("service update -d --env-add R={release} count")).ok();
            match release {
                7 => kill_and_start(&mut cluster, 1),
                14 => kill_and_start(&mut cluster, 0),
                _ => {}
            }
        }
        let manager = cluster.host(0);
        eventually(|| counts_to(&said(manager, "out"), 2009));
        let why = skep(manager, "why count").ok();
        assert!(
            why.contains("the first of a series of 8 failures") && why.contains("| 2000 no such table"),
            "{why}"
        );

        skep(manager, "stop count").ok();
        skep(manager, "swarm update --task-history-limit 0").ok();
        until("no container is left", || skep(cluster.host(1), "ps -aq").ok().is_empty().then_some(()));
        counts_to(&skep(manager, "service logs --raw count").ok(), 2009).unwrap();
        let found = skep(manager, "logs --grep TABLE -i --since 2d count").ok();
        assert!(found.starts_with("count.1.") && found.ends_with("| 2000 no such table\n"), "{found}");
        assert_eq!(skep(manager, "service logs --raw --tail 1 --grep 99 count").ok(), "1999\n");
        counts_to(&said(manager, "out"), 2009).unwrap();

        skep(manager, "service rm count").ok();
        counts_to(&skep(manager, "service logs --raw count").ok(), 2009).unwrap();
        create(manager, "--name count --consent lost-data:count", "echo 0; exec sleep 1000");
        eventually(|| counts_to(&skep(manager, "service logs --raw count").ok(), 1));
    }

    #[test]
    fn rotated_files_are_compressed_and_dockers_client_reads_what_it_can_name() {
        let host = single(|_| {});
        create(
            &host,
            "--name talk --log-driver local --log-opt max-size=10k --log-opt max-file=2",
            "exec sleep 1000",
        );
        let container = until("it runs", || skep(&host, "ps -q").ok().lines().next().map(str::to_owned));
        let segments = |extension: &str| {
            let services = fs::read_dir(host.path("data/logs")).into_iter().flatten();
            let files = services.flat_map(|service| fs::read_dir(service.unwrap().path()).unwrap());
            files
                .filter(|file| file.as_ref().unwrap().file_name().to_string_lossy().ends_with(extension))
                .count()
        };
        for round in 0..5 {
            let write = format!("seq {} {} > /proc/1/fd/1", round * 250, round * 250 + 249);
            host.skep(&["exec", &container, "sh", "-c", &write]).ok();
            until("the new file is kept", || (segments(".log") + segments(".gz") >= round + 2).then_some(()));
        }
        until("the rotated files are compressed", || (segments(".gz") == 4).then_some(()));
        counts_to(&skep(&host, "service logs --raw talk").ok(), 1250).unwrap();
        assert!(skep(&host, "system df").ok().contains("Kept Logs"));

        let docker = || {
            let mut command = std::process::Command::new("docker");
            host.enter(&mut command);
            let socket = format!("unix://{}", host.socket().display());
            let output = command.args(["-H", &socket, "service", "logs", "talk"]).output().unwrap();
            assert!(output.status.success(), "{output:?}");
            String::from_utf8(output.stdout).unwrap().lines().count()
        };
        assert_eq!(docker(), 1250);
        skep(&host, "stop talk").ok();
        until("the task is gone", || skep(&host, "service ps -q talk").ok().is_empty().then_some(()));
        assert_eq!((docker(), skep(&host, "logs talk").ok().lines().count()), (0, 1250));
    }

    #[test]
    fn on_a_full_disk_containers_are_removed_and_kept_logs_give_way() {
        let host = single(|host| host.limit_disk(200));
        let noise = "head -c 3000000 /dev/urandom | base64; echo done; exec sleep 1000";
        create(&host, "--name quiet", "echo 0; exec sleep 1000");
        create(&host, "--name noisy", noise);
        until_it_has("done", || skep(&host, "logs --tail 1 noisy").out);
        skep(&host, "stop noisy").ok();
        until_it_has("Kept Logs", || skep(&host, "system df").ok());
        let mut filler = File::create(host.path("data/filler")).unwrap();
        std::io::copy(&mut std::io::repeat(1), &mut filler).unwrap_err();
        until_it_has("removing the oldest of the kept logs", || host.daemon_log());
        until("the noise is gone", || skep(&host, "logs --tail 1 noisy").ok().is_empty().then_some(()));
        skep(&host, "stop quiet").ok();
        until("no container is left", || skep(&host, "ps -aq").ok().is_empty().then_some(()));
        counts_to(&skep(&host, "service logs --raw quiet").ok(), 1).unwrap();
    }

    #[test]
    fn a_silent_node_is_named_and_its_lines_follow() {
        let cluster = pair();
        let (manager, worker) = (cluster.host(0), cluster.host(1));
        create(
            manager,
            "--name talk",
            "echo 0; until [ -e /go ]; do sleep 0.1; done; seq 1 9; exec sleep 1000",
        );
        let _following = Following::start(manager, "service logs -f --raw talk");
        eventually(|| counts_to(&said(manager, "out"), 1));
        cluster.set_cut(1, true);
        worker.skep(&["exec", skep(worker, "ps -q").ok().trim(), "sh", "-c", ": > /go"]).ok();
        let name = skep(worker, "info --format {{.Name}}").ok();
        until_it_has(&format!("node {}", name.trim()), || said(manager, "err"));
        // Otherwise the task might be replaced when the node is back, and begin again.
        skep(manager, "service scale -d talk=0").ok();
        cluster.set_cut(1, false);
        eventually(|| counts_to(&said(manager, "out"), 10));
        assert!(said(manager, "err").contains("answers again"));
    }

    #[test]
    fn the_events_of_all_nodes_outlive_daemons_and_tasks() {
        let mut cluster = pair();
        create(cluster.host(0), "--name crash --restart-condition none", "echo no such table; exit 3");
        let deaths =
            "events --since 1h --until 0s --filter event=die --format {{.Actor.Attributes.exitCode}}";
        until_it_has("3", || skep(cluster.host(0), deaths).ok());
        until_it_has("Failed", || skep(cluster.host(0), "service ps crash").ok());
        skep(cluster.host(0), "service rm crash").ok();
        let _following = Following::start(
            cluster.host(0),
            "events --since 1h --filter event=die --format {{.Actor.Attributes.name}}",
        );
        // This one ends while no daemon runs.
        let id = skep(cluster.host(1), "run -d --name late busybox sleep 1000").ok();
        let pid = skep(cluster.host(1), &format!("inspect --format {{{{.State.Pid}}}} {}", id.trim())).ok();
        cluster.host_mut(1).kill_daemon();
        nix::sys::signal::kill(
            nix::unistd::Pid::from_raw(pid.trim().parse().unwrap()),
            nix::sys::signal::SIGKILL,
        )
        .unwrap();
        cluster.host_mut(1).start();
        until_it_has("late", || said(cluster.host(0), "out"));
        assert_eq!(said(cluster.host(0), "out").lines().count(), 2);

        (0..2).for_each(|number| kill_and_start(&mut cluster, number));
        let manager = cluster.host(0);
        eventually(|| {
            Some(skep(manager, deaths))
                .filter(|ran| ran.out != "3\n137\n")
                .map_or(Ok(()), |ran| Err(format!("{ran:?}")))
        });
        assert_eq!(skep(manager, &format!("{deaths} --local")).ok(), "");
        let services = "events --since 1h --until 0s --filter type=service --format {{.Action}}";
        assert_eq!(skep(manager, services).ok(), "create\nremove\n");

        let mut curl = std::process::Command::new("curl");
        curl.args(["-sN", "-m", "30", "--unix-socket"])
            .arg(manager.socket())
            .arg("http://skep/overview/events");
        let mut overview = Following(curl.stdout(Stdio::piped()).spawn().unwrap());
        let mut lines = BufReader::new(overview.0.stdout.take().unwrap()).lines().map(Result::unwrap);
        let mut all = String::new();
        while !all.contains("exited with code 137") {
            all += &lines.next().unwrap();
        }
        assert_eq!(all.matches("its last line: no such table").count(), 1, "{all}");
    }
}
