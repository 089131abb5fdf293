//! Tests nodes whose disks are full.

#[cfg(test)]
mod tests {
    use std::fs::File;
    use std::io::Write;
    use std::path::Path;
    use std::time::Duration;

    use skep_harness::{Api, Cluster, Host, Writer, eventually};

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
