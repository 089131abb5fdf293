//! Tests what systemd hears from the daemon, and that a reload changes its settings. The test takes systemd's place.

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::net::UnixDatagram;
    use std::process::{Command, Stdio};
    use std::time::Duration;

    use skep_harness::{Host, eventually, until};

    /// The socket on which systemd listens.
    struct Manager(UnixDatagram);

    impl Manager {
        fn at(host: &Host) -> Self {
            let socket = UnixDatagram::bind(host.path("notify")).unwrap();
            socket.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
            Self(socket)
        }

        /// Waits for a message with this line, and returns it.
        fn hear(&self, line: &str) -> String {
            let mut buffer = [0; 1024];
            loop {
                let length = self.0.recv(&mut buffer).unwrap_or_else(|error| panic!("no {line}: {error}"));
                let message = String::from_utf8_lossy(&buffer[..length]).into_owned();
                if message.lines().any(|own| own == line) {
                    return message;
                }
            }
        }
    }

    fn signal(process: u32, name: &str) {
        assert!(Command::new("kill").args(["-s", name, &process.to_string()]).status().unwrap().success());
    }

    #[test]
    fn the_daemon_tells_how_it_is_and_takes_new_settings() {
        let host = Host::new();
        let (manager, file) = (Manager::at(&host), host.path("daemon.json"));
        let set = |text: &str| fs::write(&file, text).unwrap();
        set(r#"{"labels": ["site=a"]}"#);
        let mut command = host.command();
        command.args(["daemon", "--config-file"]).arg(&file);
        command.env("NOTIFY_SOCKET", host.path("notify")).env("WATCHDOG_USEC", "2000000");
        command.stderr(fs::File::create(host.path("daemon.log")).unwrap()).stdin(Stdio::null());
        let mut daemon = command.spawn().unwrap();
        manager.hear("READY=1");
        assert!(host.skep(&["info"]).ok().contains("site=a"), "it answers as soon as it is ready");
        manager.hear("WATCHDOG=1");
        host.skep(&["swarm", "init"]).ok();

        set(r#"{"labels": ["site=b"], "debug": true, "log-format": "json"}"#);
        signal(daemon.id(), "HUP");
        assert!(manager.hear("RELOADING=1").contains("MONOTONIC_USEC="));
        manager.hear("READY=1");
        let info = host.skep(&["info"]).ok();
        assert!(info.contains("site=b") && !info.contains("site=a"), "{info}");
        let log = host.daemon_log();
        assert!(log.contains("log-format") && log.contains("restarted"), "{log}");
        eventually(|| match host.skep(&["node", "inspect", "self"]).ok() {
            node if node.contains(r#""site": "b""#) => Ok(()),
            node => Err(format!("services cannot be placed by the new label: {node}")),
        });

        // A mistake changes nothing.
        set(r#"{"labels": ["site=c"], "insecure-registries": ["10.0.0.0/99"]}"#);
        signal(daemon.id(), "HUP");
        manager.hear("RELOADING=1");
        manager.hear("READY=1");
        assert!(host.skep(&["info"]).ok().contains("site=b"));
        assert!(host.daemon_log().contains("10.0.0.0/99"));
        for mistake in [r#"{"debug": true,}"#, r#"{"insecure-registries": ["10.0.0.0/99"]}"#] {
            set(mistake);
            assert!(host.skep(&["system", "restart"]).failed().contains("the daemon would not start again"));
            assert!(host.skep(&["doctor"]).out.contains("its configuration is invalid"));
        }

        signal(daemon.id(), "TERM");
        manager.hear("STOPPING=1");
        assert!(until("the daemon has ended", || daemon.try_wait().unwrap()).success());
    }

    #[test]
    fn another_data_directory_is_refused_while_containers_use_the_former_one() {
        let mut host = Host::started();
        let id = host.skep(&["run", "-d", "skep/whoami"]).ok();
        host.stop_daemon();
        let said = host.skep(&["daemon", "--data-root", host.path("moved").to_str().unwrap()]).failed();
        assert!(said.contains("the data directory has changed"), "{said}");
        host.start();
        assert_eq!(host.skep(&["ps", "-q", "--no-trunc"]).ok(), id);
    }
}
