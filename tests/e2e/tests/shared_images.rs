//! Tests images that no registry has: nodes send them to each other.

#[cfg(test)]
mod tests {
    use std::fs::File;
    use std::io::Read;
    use std::process::Command;

    use skep_harness::{Cluster, Host, eventually, until};
    use tar::{Builder, EntryType, Header};

    /// Size of the file in the image that makes it large enough to be sent in pieces.
    const FILE_BYTES: u64 = 6_000_000;
    const COMMAND: &str = r#"CMD ["/bin/busybox", "sleep", "1000"]"#;

    /// Imports an image with busybox and random data on this host, and returns its id.
    fn import(host: &Host, name: &str) -> String {
        let archive = host.path("root.tar");
        let mut builder = Builder::new(File::create(&archive).unwrap());
        builder.append_path_with_name("/bin/busybox", "bin/busybox").unwrap();
        let mut header = Header::new_gnu();
        header.set_entry_type(EntryType::Regular);
        header.set_mode(0o644);
        header.set_size(FILE_BYTES);
        let random = File::open("/dev/urandom").unwrap().take(FILE_BYTES);
        builder.append_data(&mut header, "data", random).unwrap();
        builder.finish().unwrap();
        host.skep(&["image", "import", "--change", COMMAND, archive.to_str().unwrap(), name]).ok();
        id(host, name).unwrap()
    }

    fn id(host: &Host, name: &str) -> Option<String> {
        let found = host.skep(&["image", "inspect", "--format", "{{.Id}}", name]);
        (found.code == 0).then(|| found.out.trim().to_owned())
    }

    /// Bytes that the host has sent to others.
    fn sent(host: &Host) -> u64 {
        let mut command = Command::new("cat");
        command.arg("/proc/thread-self/net/dev");
        host.enter(&mut command);
        let counters = String::from_utf8(command.output().unwrap().stdout).unwrap();
        let line = counters.lines().find_map(|line| line.trim().strip_prefix("eth0:")).unwrap();
        line.split_whitespace().nth(8).unwrap().parse().unwrap()
    }

    fn until_running(asked: &Host, service: &str, wanted: usize) {
        eventually(|| {
            let format = ["--filter", "desired-state=running", "--format", "{{.CurrentState}} {{.Error}}"];
            let tasks = asked.skep(&[["service", "ps", service].as_slice(), &format].concat());
            let running = tasks.out.lines().filter(|line| line.starts_with("Running")).count();
            if running == wanted { Ok(()) } else { Err(format!("{tasks:?}\n{}", asked.daemon_log())) }
        });
    }

    #[test]
    fn an_image_reaches_all_nodes_and_leaves_the_first_once() {
        let cluster = Cluster::new(1, 2);
        let first = cluster.host(0);
        let built = import(first, "own:1");
        let before = sent(first);
        first
            .skep(&["service", "create", "-d", "--mode=global", "--name=own", "--stop-signal=KILL", "own:1"])
            .ok();
        until_running(first, "own", 3);
        let sent = sent(first) - before;
        assert!(sent > FILE_BYTES && sent < FILE_BYTES * 17 / 10, "{sent} bytes left the first node");

        // The name moves to another image, but the service keeps its own.
        let other = import(first, "own:1");
        assert_ne!(built, other);
        first.skep(&["service", "update", "-d", "--force", "own"]).ok();
        until_running(first, "own", 3);
        for number in 1..3 {
            assert_eq!(id(cluster.host(number), &built).as_ref(), Some(&built));
            assert_eq!(id(cluster.host(number), &other), None);
        }
    }

    #[test]
    fn an_image_outlives_the_node_that_built_it() {
        let mut cluster = Cluster::new(1, 2);
        let built = import(cluster.host(1), "own:1");
        // The manager finds out that a worker has it.
        let only = ["--constraint", "node.hostname==host1", "--name", "own", "own:1"];
        cluster.host(0).skep(&[["service", "create", "-d"].as_slice(), &only].concat()).ok();
        until_running(cluster.host(0), "own", 1);
        let copy = until("another node has a copy", || {
            [0, 2].into_iter().find(|number| id(cluster.host(*number), &built).is_some())
        });
        // Nothing runs there, but the service may need the copy.
        cluster.host(copy).skep(&["image", "prune", "-af"]).ok();
        assert!(id(cluster.host(copy), &built).is_some());

        cluster.host_mut(1).kill_everything();
        let free =
            ["service", "update", "-d", "--constraint-rm", "node.hostname==host1", "--replicas", "2", "own"];
        cluster.host(0).skep(&free).ok();
        until_running(cluster.host(0), "own", 2);
    }
}
