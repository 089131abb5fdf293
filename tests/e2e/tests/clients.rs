//! Runs what others wrote for Docker's API against a real node. The calls are in tests/clients.

#[cfg(test)]
mod tests {
    use std::path::PathBuf;
    use std::process::Command;

    use skep_harness::{Host, workspace};

    /// A node that manages a swarm and has the image `busybox`.
    fn node() -> Host {
        let host = Host::started();
        host.skep(&["swarm", "init"]).ok();
        host.import_busybox("busybox");
        host
    }

    /// Where `tests/prepare` puts clients that Debian does not have.
    fn installed(name: &str) -> PathBuf {
        workspace().join("target/clients").join(name)
    }

    /// Runs a client on the host and returns its output.
    fn run(host: &Host, client: &mut Command) -> (bool, String) {
        host.enter(client);
        let output = client.current_dir(workspace().join("tests/clients")).output().unwrap();
        let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        (output.status.success(), text)
    }

    #[test]
    fn dockers_python_library_drives_a_node() {
        let host = node();
        let mut client = Command::new("python3");
        client.arg("docker_library.py").arg(host.socket()).env("PYTHONPATH", installed("python"));
        let (_, text) = run(&host, &mut client);
        assert!(text.contains("39 passed, 0 wrong"), "{text}");
    }

    #[test]
    fn dockerode_drives_a_node() {
        let host = node();
        let mut client = Command::new("node");
        client.arg("dockerode.js").arg(host.socket()).env("NODE_PATH", installed("node/node_modules"));
        let (_, text) = run(&host, &mut client);
        assert!(text.contains("27 passed, 0 wrong"), "{text}");
    }

    #[test]
    fn ansible_drives_a_node() {
        let host = node();
        // Ansible must find the Python that Debian's packages are for.
        let mut client = Command::new("/usr/bin/ansible-playbook");
        client
            .args([
                "-i",
                "localhost,",
                "playbook.yml",
                "-e",
                "ansible_python_interpreter=/usr/bin/python3",
                "-e",
            ])
            .arg(format!("docker_host=unix://{}", host.socket().display()))
            // Its default is below root's home, whatever HOME says.
            .env("ANSIBLE_REMOTE_TMP", host.path("ansible"))
            .env("PATH", "/usr/bin:/bin");
        let (passed, text) = run(&host, &mut client);
        assert!(passed && text.contains("failed=0"), "{text}");
    }

    #[test]
    fn docker_compose_drives_a_node() {
        let host = node();
        let compose = |words: &[&str]| {
            let mut client = Command::new("/usr/bin/docker-compose");
            client
                .arg("-H")
                .arg(format!("unix://{}", host.socket().display()))
                .args(["--ansi", "never", "-p", "shop"]);
            run(&host, client.args(words).env("PATH", "/usr/bin:/bin"))
        };
        let calls: &[(&[&str], &str)] = &[
            (&["up", "-d"], "Creating shop_web_1 ... done"),
            (&["ps"], "0.0.0.0:8093->80/tcp"),
            (&["logs", "web"], "web_1  | hello"),
            (&["exec", "-T", "web", "cat", "/data/greeting"], "hello"),
            (&["up", "-d"], "shop_web_1 is up-to-date"),
            (&["port", "web", "80"], "0.0.0.0:8093"),
            (&["images"], "busybox"),
            (&["run", "--rm", "job", "echo", "other words"], "other words"),
            (&["stop", "-t", "1"], "Stopping shop_web_1 ... done"),
            (&["start"], "Starting web ... done"),
            (&["restart", "-t", "1"], "Restarting shop_web_1 ... done"),
            (&["kill", "web"], "Killing shop_web_1 ... done"),
            (&["rm", "-f"], "Removing shop_web_1 ... done"),
            (&["down", "-v"], "Removing volume shop_data"),
        ];
        for (words, expected) in calls {
            let (passed, text) = compose(words);
            assert!(passed && text.contains(expected), "docker-compose {words:?}: {text}");
        }
    }
}
