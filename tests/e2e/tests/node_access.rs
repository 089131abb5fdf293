//! Tests what a container can share with its node: namespaces, privileges, the API's socket and a log server.

#[cfg(test)]
mod tests {
    use std::fs;
    use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream, UdpSocket};
    use std::os::unix::fs::MetadataExt;
    use std::path::{Path, PathBuf};
    use std::time::Duration;

    use serde_json::json;
    use skep_harness::{Api, Host, Namespaces, eventually, until};

    const STACK: &str = r#"
services:
  agent:
    image: busybox
    command: [sh, -c, "echo ready; sleep 1000"]
    stop_grace_period: 1s
    network_mode: host
    pid: host
    ipc: host
    privileged: true
    volumes: ["/var/run/docker.sock:/var/run/docker.sock:ro"]
    logging:
      driver: syslog
      options: {syslog-address: "udp://127.0.0.1:5514", syslog-format: rfc3164, tag: "agent"}
  plain:
    image: busybox
    command: [sh, -c, "sleep 1000"]
    stop_grace_period: 1s
    network_mode: none
    shm_size: 8m
"#;

    /// The first process of a service's only container.
    fn process(host: &Host, service: &str) -> PathBuf {
        let api = Api::new(host.socket());
        let pid = until(&format!("{service} runs"), || {
            let tasks = api.list("/tasks", &json!({ "service": [service] })).ok()?;
            let container = tasks.first()?["Status"]["ContainerStatus"]["ContainerID"].as_str()?.to_owned();
            api.get(&format!("/containers/{container}/json")).ok()?["State"]["Pid"]
                .as_u64()
                .filter(|&pid| pid != 0)
        });
        Path::new("/proc").join(pid.to_string())
    }

    fn file(path: &Path) -> (u64, u64) {
        let found = fs::metadata(path).unwrap();
        (found.dev(), found.ino())
    }

    /// The capabilities of a process.
    fn rights(process: &Path) -> String {
        let status = fs::read_to_string(process.join("status")).unwrap();
        status.lines().find(|line| line.starts_with("CapEff")).unwrap().to_owned()
    }

    #[test]
    fn a_management_agent_has_what_its_stack_file_asks_for() {
        assert!(!Path::new("/var/run/docker.sock").exists(), "tests/sandbox hides Docker's socket");
        let mut host = Host::started();
        host.skep(&["swarm", "init"]).ok();
        host.import_busybox("busybox");
        let server =
            Namespaces::inside(&host.namespaces().host(), || UdpSocket::bind("127.0.0.1:5514")).unwrap();
        server.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
        let stack = host.path("stack.yml");
        fs::write(&stack, STACK).unwrap();
        host.skep(&["stack", "deploy", "-c", stack.to_str().unwrap(), "app"]).ok();

        let (agent, plain, own) =
            (process(&host, "app_agent"), process(&host, "app_plain"), Path::new("/proc/self"));
        assert_eq!(file(&agent.join("ns/net")), file(&host.namespaces().host()));
        for shared in ["ns/pid", "ns/ipc"] {
            assert_eq!(file(&agent.join(shared)), file(&own.join(shared)), "{shared}");
            assert_ne!(file(&plain.join(shared)), file(&own.join(shared)), "{shared}");
        }
        assert_eq!(rights(&agent), rights(own));
        assert_ne!(rights(&plain), rights(own));
        let outside = SocketAddr::from((Namespaces::CLIENT.parse::<Ipv4Addr>().unwrap(), 7000));
        let listener =
            Namespaces::inside(&host.namespaces().client(), || TcpListener::bind(outside)).unwrap();
        let reaches = |process: &Path| {
            Namespaces::inside(&process.join("ns/net"), || {
                TcpStream::connect_timeout(&outside, Duration::from_secs(1))
            })
            .is_ok()
        };
        assert!(reaches(&agent) && !reaches(&plain));
        drop(listener);
        let mounts = fs::read_to_string(plain.join("mounts")).unwrap();
        assert!(
            mounts.lines().any(|line| line.contains(" /dev/shm ") && line.contains("size=8192k")),
            "{mounts}"
        );

        let mut line = [0; 200];
        let length = server.recv(&mut line).unwrap();
        let line = String::from_utf8_lossy(&line[..length]).trim_end().to_owned();
        assert!(line.starts_with("<30>") && line.ends_with(": ready") && line.contains(" agent["), "{line}");

        // The socket in the container leads to the node's API, even after the daemon was restarted.
        let api = || {
            Api::new(agent.join("root/var/run/docker.sock"))
                .get("/services")
                .map_err(|error| error.to_string())
        };
        assert_eq!(api().unwrap().as_array().unwrap().len(), 2);
        host.kill_daemon();
        host.start();
        eventually(|| api().map(drop));
        host.skep(&["stack", "rm", "app"]).ok();
        host.skep(&["swarm", "leave", "--force"]).ok();
        host.assert_clean();
    }
}
