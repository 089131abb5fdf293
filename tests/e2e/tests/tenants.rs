//! Tests that what one container, service or client does cannot stop a node or harm the others.

#[cfg(test)]
mod tests {
    use std::fs::{self, File};
    use std::net::TcpStream;
    use std::os::fd::OwnedFd;

    use nix::fcntl::{OFlag, openat};
    use nix::sys::stat::{Mode, mkdirat};
    use serde_json::json;
    use skep_harness::{Api, Host, Namespaces, eventually, until};

    const IMAGE: &str = "bb:1";

    fn host() -> Host {
        let host = Host::started();
        host.import_busybox(IMAGE);
        host
    }

    fn skep(host: &Host, line: &str) -> skep_harness::Ran {
        host.skep(&line.split(' ').collect::<Vec<_>>())
    }

    /// Makes directories inside each other, below a directory of the daemon's.
    fn nest(host: &Host, dir: &str, depth: usize) {
        fs::create_dir_all(host.path(dir)).unwrap();
        let mut here = OwnedFd::from(File::open(host.path(dir)).unwrap());
        for _ in 0..depth {
            mkdirat(&here, "d", Mode::S_IRWXU).unwrap();
            here = openat(&here, "d", OFlag::O_DIRECTORY | OFlag::O_CLOEXEC, Mode::empty()).unwrap();
        }
    }

    #[test]
    fn deep_directories_are_refused_with_a_reason_and_removed() {
        let mut host = Host::new();
        // So many directories are made and removed much faster in memory.
        host.limit_disk(256);
        host.start();
        host.import_busybox(IMAGE);
        let id = skep(&host, &format!("create --name deep -v deep:/data {IMAGE} true")).ok();
        nest(&host, &format!("data/containers/{}/upper/tmp", id.trim()), 25_000);
        nest(&host, "data/volumes/deep/_data", 1000);
        let out = host.path("out").display().to_string();
        for line in [format!("cp deep:/data {out}"), format!("export -o {out} deep")] {
            let reported = skep(&host, &line).failed();
            assert!(
                reported.contains("more than 500 directories are inside each other"),
                "{line}: {reported}"
            );
        }
        for line in ["system df", "rm deep", "volume rm deep"] {
            skep(&host, line).ok();
        }
        skep(&host, &format!("create {IMAGE} true")).ok();
        host.stop_daemon();
        let left = ["data/containers/.going-a", "data/volumes/.going-a", "data/images/making/0"];
        left.iter().for_each(|dir| nest(&host, dir, 300));
        host.start();
        skep(&host, &format!("run --rm {IMAGE} true")).ok();
        assert!(left.iter().all(|dir| !host.path(dir).exists()));
    }

    #[test]
    fn a_large_service_runs_beside_others_and_outlives_the_daemon() {
        let mut host = host();
        skep(&host, "swarm init").ok();
        let container = json!({ "Image": IMAGE, "Command": ["sleep", "1000"] });
        for (name, bytes) in [("large", 300_000), ("small", 1)] {
            let labels = json!({ "text": "x".repeat(bytes) });
            let spec =
                json!({ "Name": name, "Labels": labels, "TaskTemplate": { "ContainerSpec": container } });
            Api::new(host.socket()).post("/services/create", &spec).unwrap();
        }
        let running = |host: &Host| skep(host, "ps -q").ok();
        let before = until("both run", || Some(running(&host)).filter(|ids| ids.lines().count() == 2));
        host.kill_daemon();
        host.start();
        eventually(|| match skep(&host, "service ls --format {{.Replicas}}").out.as_str() {
            "1/1\n1/1\n" => Ok(()),
            other => Err(other.to_owned()),
        });
        assert_eq!(running(&host), before);
    }

    #[test]
    fn the_next_daemon_thaws_what_a_commit_paused_but_not_what_a_user_did() {
        let mut host = host();
        let id = skep(&host, &format!("run -d --name committed {IMAGE} sleep 1000")).ok();
        skep(&host, &format!("run -d --name paused {IMAGE} sleep 1000")).ok();
        skep(&host, "commit paused").ok();
        skep(&host, "pause paused").ok();
        // It takes no room, but long to read.
        let large = File::create(host.path(&format!("data/containers/{}/upper/large", id.trim()))).unwrap();
        large.set_len(4 << 30).unwrap();
        let status = |host: &Host, name: &str| {
            skep(host, &format!("inspect --format {{{{.State.Status}}}} {name}")).ok()
        };
        let mut commit =
            host.command().args(["commit", "committed"]).stderr(std::process::Stdio::null()).spawn().unwrap();
        until("the commit has paused it", || (status(&host, "committed") == "paused\n").then_some(()));
        host.kill_daemon();
        assert!(!commit.wait().unwrap().success());
        host.start();
        assert_eq!([status(&host, "committed"), status(&host, "paused")], ["running\n", "paused\n"]);
    }

    #[test]
    fn an_ended_task_shows_only_its_part_of_a_volume() {
        let host = host();
        skep(&host, "swarm init").ok();
        let fill = "busybox mkdir /d/ok; echo top > /d/marker; echo part > /d/ok/marker";
        host.skep(&["run", "--rm", "-v", "v:/d", IMAGE, "sh", "-c", fill]).ok();
        let mount = "--mount type=volume,src=v,dst=/d,volume-subpath=ok";
        skep(&host, &format!("service create -d --name job --mode replicated-job {mount} {IMAGE} true")).ok();
        let task = until("the job has ended", || {
            skep(&host, "ps -aq -f status=exited").ok().lines().next().map(str::to_owned)
        });
        let copy = host.path("marker").display().to_string();
        skep(&host, &format!("cp {task}:/d/marker {copy}")).ok();
        assert_eq!(fs::read_to_string(&copy).unwrap(), "part\n");
        fs::rename(host.path("data/volumes/v/_data/ok"), host.path("data/volumes/v/_data/moved")).unwrap();
        let reported = skep(&host, &format!("cp {copy} {task}:/d/")).failed();
        assert!(reported.contains("there is no ok in"), "{reported}");
    }

    #[test]
    fn idle_connections_give_way_to_a_request_for_metrics() {
        let mut host = Host::new();
        host.flag("--metrics-addr=0.0.0.0:9323");
        host.start();
        let connect = || (0..100).map(|_| TcpStream::connect("127.0.0.1:9323").unwrap()).collect::<Vec<_>>();
        let idle = Namespaces::inside(&host.namespaces().host(), connect);
        // The client gives up before these connections would time out.
        assert!(host.get(9323, "/metrics").unwrap().body.contains("skep_"));
        drop(idle);
    }
}
