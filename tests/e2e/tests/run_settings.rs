//! Tests the settings of single containers: rights, limits, and restart policies.

#[cfg(test)]
mod tests {
    use skep_harness::{Host, eventually, until};

    fn host() -> Host {
        let host = Host::started();
        host.import_busybox("busybox");
        host
    }

    fn status(host: &Host, name: &str) -> String {
        host.skep(&["ps", "-a", "--filter", &format!("name=^{name}$"), "--format", "{{.Status}}"]).ok()
    }

    #[test]
    fn rights_and_limits_reach_the_container() {
        let host = host();
        host.skep(&["swarm", "init"]).ok();
        let run = |flags: &str, script: &str| {
            let words =
                ["run", "--rm"].into_iter().chain(flags.split(' ')).chain(["busybox", "sh", "-c", script]);
            host.skep(&words.collect::<Vec<_>>()).ok()
        };
        let field = |name: &str| format!("busybox grep {name} /proc/self/status | busybox tr '\\t' ' '");
        assert_eq!(run("--cap-drop ALL --cap-add NET_ADMIN", &field("CapEff")), "CapEff: 0000000000001000\n");
        assert_eq!(run("--security-opt no-new-privileges", &field("NoNewPrivs")), "NoNewPrivs: 1\n");
        assert_eq!(run("--privileged", "test -e /dev/loop-control && echo all devices"), "all devices\n");
        let script =
            "echo x 2>&1 >/x; echo y >/run/y && cat /run/y; busybox grep -w db /etc/hosts; ulimit -n; id -G";
        let shown = run(
            "--read-only --tmpfs /run:size=1m --add-host db:10.0.0.9 --ulimit nofile=55 --group-add 7",
            script,
        );
        assert!(shown.ends_with("y\n10.0.0.9\tdb\n55\n0 7\n"), "{shown}");
        let limits = "--memory 32m --memory-swap 32m --cpuset-cpus 0 --sysctl net.core.somaxconn=77 --shm-size 1m --init";
        let script = "cat /proc/sys/net/core/somaxconn /proc/1/comm; busybox grep -c 1024k /proc/mounts; busybox nproc";
        assert_eq!(run(limits, script), "77\nskep\n1\n1\n");
        let name = "all-ports";
        host.skep(&["run", "-d", "-P", "--expose", "80", "--name", name, "busybox", "sleep", "100"]).ok();
        let port = host.skep(&["inspect", name, "--format", "{{json .NetworkSettings.Ports}}"]).ok();
        assert!(port.contains("80/tcp") && port.contains("HostPort"), "{port}");
    }

    #[test]
    fn a_container_is_paused_renamed_looked_into_and_kept_as_an_image() {
        let host = host();
        let script = "trap 'exit 0' TERM; while :; do echo tick; sleep 0.05; done";
        let words = ["run", "-d", "--name", "old", "-p", "127.0.0.1:8085:80", "busybox", "sh", "-c", script];
        host.skep(&words).ok();
        let ticks = || host.skep(&["logs", "old"]).out.len();
        host.skep(&["pause", "old"]).ok();
        assert!(status(&host, "old").ends_with("(Paused)\n"));
        let before = ticks();
        std::thread::sleep(std::time::Duration::from_millis(300));
        assert_eq!(ticks(), before, "nothing runs while it is paused");
        host.skep(&["unpause", "old"]).ok();
        until("it goes on", || (ticks() > before).then_some(()));
        assert!(host.skep(&["unpause", "old"]).failed().contains("is not paused"));

        let top = host.skep(&["top", "old"]).ok();
        assert!(top.starts_with("UID") && top.contains("sh -c trap"), "{top}");
        assert_eq!(host.skep(&["port", "old"]).ok(), "80/tcp -> 127.0.0.1:8085\n");
        assert_eq!(host.skep(&["port", "old", "80"]).ok(), "127.0.0.1:8085\n");
        host.skep(&["exec", "old", "sh", "-c", "echo kept >/data/note"]).ok();
        host.skep(&["commit", "-c", "CMD [\"cat\", \"/data/note\"]", "old", "noted:1"]).ok();
        assert_eq!(host.skep(&["run", "--rm", "noted:1"]).ok(), "kept\n");

        host.skep(&["rename", "old", "new"]).ok();
        assert_eq!(host.skep(&["ps", "--format", "{{.Names}}"]).ok(), "new\n");
        assert!(host.skep(&["rename", "new", "new"]).failed().contains("already in use"));
        host.skep(&["run", "-d", "--name", "frozen", "busybox", "sleep", "1000"]).ok();
        host.skep(&["pause", "frozen"]).ok();
        host.skep(&["kill", "frozen"]).ok();
        assert!(status(&host, "frozen").starts_with("Exited (137)"));
        host.skep(&["pause", "new"]).ok();
        host.skep(&["stop", "new"]).ok();
        assert!(status(&host, "new").starts_with("Exited (0)"), "a paused container gets its signal");
    }

    #[test]
    fn containers_need_no_swarm_and_outlive_one() {
        let mut host = host();
        assert_eq!(host.skep(&["run", "--rm", "busybox", "echo", "alone"]).ok(), "alone\n");
        host.skep(&["volume", "create", "kept"]).ok();
        host.stop_daemon();
        host.start();
        assert_eq!(host.skep(&["volume", "ls", "-q"]).ok(), "kept\n");
        host.skep(&["volume", "rm", "kept"]).ok();
        let script = "echo hello >/index.html; exec busybox httpd -f -p 80 -h /";
        let words = [
            "run",
            "-d",
            "--name",
            "web",
            "-p",
            "8080:80",
            "--restart",
            "always",
            "busybox",
            "sh",
            "-c",
            script,
        ];
        host.skep(&words).ok();
        let answers = |host: &Host, when: &str| {
            until(when, || host.get(8080, "/index.html").ok().filter(|answer| answer.body == "hello\n"));
        };
        let process = |host: &Host| host.skep(&["inspect", "web", "--format", "{{.State.Pid}}"]).ok();
        answers(&host, "it answers outside a swarm");
        host.skep(&["run", "-d", "--name", "rests", "--restart", "always", "busybox", "sleep", "1000"]).ok();
        host.skep(&["stop", "-t", "0", "rests"]).ok();
        let first = process(&host);
        host.skep(&["swarm", "init"]).ok();
        answers(&host, "it answers in a swarm");
        host.skep(&[
            "service",
            "create",
            "-q",
            "--name=other",
            "--stop-signal=KILL",
            "busybox",
            "sleep",
            "1000",
        ])
        .ok();
        host.skep(&["swarm", "leave", "--force"]).ok();
        assert_eq!(
            host.skep(&["ps", "--format", "{{.Names}}"]).ok(),
            "web\n",
            "what a user stopped stays so"
        );
        host.skep(&["rm", "rests"]).ok();
        assert_eq!(host.skep(&["ps", "-a", "--format", "{{.Names}}"]).ok(), "web\n");
        answers(&host, "it answers after the swarm");
        assert_eq!(process(&host), first, "it was never started again");

        host.kill_daemon();
        host.start();
        answers(&host, "it answers after a restart of the daemon");
        assert_eq!(process(&host), first);
        host.kill_everything();
        host.start();
        answers(&host, "it runs again after a power failure");
        host.skep(&["rm", "-f", "web"]).ok();
        host.stop_daemon();
        host.assert_clean();
    }

    #[test]
    fn a_container_in_a_restart_loop_is_removed_at_any_moment() {
        let host = host();
        // The first restart begins after 100 ms.
        for delay_ms in (60..200).step_by(5) {
            host.skep(&["run", "-d", "--name", "loop", "--restart", "always", "busybox", "true"]).ok();
            std::thread::sleep(std::time::Duration::from_millis(delay_ms));
            host.skep(&["rm", "-f", "loop"]).ok();
        }
        assert_eq!(host.skep(&["ps", "-aq"]).ok(), "");
    }

    #[test]
    fn containers_are_started_again_as_their_policies_say() {
        let mut host = host();
        host.skep(&["swarm", "init"]).ok();
        let run = |name: &str, policy: &str, script: &str| {
            let words = ["run", "-d", "--name", name, "--restart", policy, "busybox", "sh", "-c", script];
            host.skep(&words).ok();
        };
        run("twice", "on-failure:2", "echo run; exit 3");
        run("often", "always", "echo run; sleep 0.1");
        run("kept", "unless-stopped", "exec sleep 1000");
        run("ended", "unless-stopped", "trap 'exit 0' TERM; while :; do sleep 0.1; done");
        run("once", "no", "exec sleep 1000");
        until("two more runs", || (host.skep(&["logs", "twice"]).out == "run\nrun\nrun\n").then_some(()));
        eventually(|| match status(&host, "twice") {
            text if text.starts_with("Exited (3)") => Ok(()),
            text => Err(text),
        });
        until("three runs", || (host.skep(&["logs", "often"]).out.lines().count() > 2).then_some(()));
        host.skep(&["stop", "often", "ended"]).ok();
        let runs = host.skep(&["logs", "often"]).out;
        std::thread::sleep(std::time::Duration::from_millis(500));
        assert_eq!(host.skep(&["logs", "often"]).out, runs, "a stop ends the restarts");

        host.kill_everything();
        host.start();
        until("it runs after a power failure", || status(&host, "kept").starts_with("Up").then_some(()));
        // With `always`, a stop counts until the daemon's next start.
        until("it runs again", || (host.skep(&["logs", "often"]).out.len() > runs.len()).then_some(()));
        assert!(status(&host, "once").starts_with("Exited") && status(&host, "ended").starts_with("Exited"));
        assert!(host.skep(&["rm", "often"]).failed().contains("stop the container before removing"));
        host.skep(&["rm", "-f", "often"]).ok();
        let both = ["run", "--rm", "--restart", "always", "busybox", "true"];
        assert!(host.skep(&both).failed().contains("cannot be started again"));
    }
}
