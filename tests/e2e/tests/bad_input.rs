//! Tests that mistakes are reported once and clearly, with a fix, and that nothing is half-created.

#[cfg(test)]
mod tests {
    use skep_harness::Host;

    fn refused(host: &Host, text: &str, words: &[&str]) {
        let file = host.path("compose.yml");
        std::fs::write(&file, text).unwrap();
        let ran = host.skep(&["stack", "deploy", "-c", file.to_str().unwrap(), "bad"]);
        let complaint = ran.failed();
        for word in words {
            assert!(complaint.contains(word), "'{word}' is missing in: {complaint}");
        }
        assert_eq!(host.skep(&["service", "ls", "-q"]).ok(), "", "nothing is made");
        assert_eq!(host.skep(&["stack", "ls", "--format", "{{.Name}}"]).ok(), "");
    }

    #[test]
    fn bad_files_are_refused_with_their_place() {
        let host = Host::started();
        host.skep(&["swarm", "init"]).ok();
        refused(&host, "services: [", &["compose.yml:1"]);
        refused(
            &host,
            "services:\n  web:\n    image: skep/whoami\n    imagee: x\n",
            &["compose.yml:4:5", "imagee"],
        );
        let long = "n".repeat(64);
        refused(&host, &format!("services:\n  {long}:\n    image: skep/whoami\n"), &["63", "compose.yml:2"]);
        refused(&host, "services:\n  web: {}\n", &["image"]);
        let missing = host.skep(&["stack", "deploy", "-c", "/nowhere/compose.yml", "bad"]).failed();
        assert!(missing.contains("/nowhere/compose.yml") && missing.contains("No such file"), "{missing}");
    }

    #[test]
    fn a_port_in_use_is_refused_before_anything_is_made() {
        let host = Host::started();
        host.skep(&["swarm", "init"]).ok();
        let namespace = host.namespaces().host();
        let _taken = skep_harness::Namespaces::inside(&namespace, || {
            std::net::TcpListener::bind("0.0.0.0:8123").unwrap()
        });
        let text = "services:\n  web:\n    image: skep/whoami\n    ports: [\"8123:80\"]\n";
        refused(&host, text, &["8123", "(process "]);
        let other = "services:\n  web:\n    image: skep/whoami\n    ports: [\"8124:80\"]\n";
        let file = host.path("other.yml");
        std::fs::write(&file, other).unwrap();
        host.skep(&["stack", "deploy", "-c", file.to_str().unwrap(), "one"]).ok();
        let twice = host.skep(&["stack", "deploy", "-c", file.to_str().unwrap(), "two"]).failed();
        assert!(twice.contains("8124") && twice.contains("one_web"), "{twice}");
        assert_eq!(host.skep(&["service", "ls", "--format", "{{.Name}}"]).ok().trim(), "one_web");
    }

    #[test]
    fn a_missing_image_says_so_and_ends_the_wait() {
        let host = Host::started();
        host.skep(&["swarm", "init"]).ok();
        let file = host.path("compose.yml");
        std::fs::write(&file, "services:\n  web:\n    image: no/such:1\n").unwrap();
        let ran = host.skep(&["stack", "deploy", "-c", file.to_str().unwrap(), "missing"]);
        assert_eq!(ran.code, 3, "{ran:?}");
        assert!(ran.err.contains("No such image: no/such:1"), "{}", ran.err);
        host.skep(&["stack", "rm", "missing"]).ok();
    }

    #[test]
    fn settings_that_would_stop_a_swarm_are_refused() {
        let mut host = Host::new();
        host.start();
        for (flag, value, words) in [
            ("--dispatcher-heartbeat", "0s", "greater than zero"),
            ("--dispatcher-heartbeat", "1ms", "between 100ms and 1h"),
            ("--cert-expiry", "59m", "minimum certificate expiry time is: 1h0m0s"),
            ("--snapshot-interval", "99", "between 100 and 10000"),
            ("--max-snapshots", "3", "Skep keeps one snapshot"),
            ("--data-path-addr", "eth9", "'eth9' is neither an IP address nor an interface"),
            ("--data-path-addr", "224.0.0.1", "not the address of a single host"),
            ("--data-path-port", "80", "not in valid range (1024-49151) : 80"),
            ("--external-ca", "protocol=cfssl,url=https://ca", "Skep signs"),
        ] {
            let refused = host.skep(&["swarm", "init", flag, value]).failed();
            assert!(refused.contains(words), "{refused}");
        }
        host.skep(&["swarm", "init"]).ok();
        let refused = host.skep(&["swarm", "update", "--dispatcher-heartbeat", "2h"]).failed();
        assert!(refused.contains("--dispatcher-heartbeat") && refused.contains("7200s"), "{refused}");
        host.skep(&["swarm", "update", "--dispatcher-heartbeat", "1s"]).ok();
    }

    #[test]
    fn no_daemon_and_no_swarm_are_distinguished() {
        let host = Host::new();
        let nobody = host.skep(&["service", "ls"]).failed();
        assert!(nobody.contains("daemon") && nobody.contains("skep daemon"), "{nobody}");
        let mut host = host;
        host.start();
        let outside = host.skep(&["service", "ls"]).failed();
        assert!(outside.contains("not a swarm manager") && outside.contains("swarm init"), "{outside}");
        let leave = host.skep(&["swarm", "leave"]).failed();
        assert!(leave.contains("not part of a swarm"), "{leave}");
        host.skep(&["swarm", "init"]).ok();
        let twice = host.skep(&["swarm", "init"]).failed();
        assert!(twice.contains("already part of a swarm"), "{twice}");
        let guarded = host.skep(&["swarm", "leave"]).failed();
        assert!(guarded.contains("--force"), "{guarded}");
        for (arguments, words) in [
            (["service", "ps", "nothing"], "no such service"),
            (["node", "inspect", "nothing"], "nothing"),
            (["stack", "ps", "nothing"], "nothing"),
            (["image", "inspect", "nothing"], "No such image"),
            (["container", "inspect", "nothing"], "No such container"),
        ] {
            let complaint = host.skep(&arguments).failed();
            assert!(complaint.to_lowercase().contains(&words.to_lowercase()), "{arguments:?}: {complaint}");
        }
    }

    #[test]
    fn a_second_daemon_on_the_same_directories_is_refused() {
        let host = Host::started();
        let second = host.skep(&["daemon"]).failed();
        assert!(second.contains("another") && second.contains("--exec-root"), "{second}");
        host.skep(&["version"]).ok();
    }

    #[test]
    fn purge_refuses_another_daemon() {
        let host = Host::started();
        let other = format!("unix://{}", host.path("other.sock").display());
        let purge = |before: &[&str], variable: Option<&str>| {
            let mut command = host.command();
            command
                .env("XDG_CONFIG_HOME", host.path("settings"))
                .args(before)
                .args(["system", "purge", "-f"]);
            let ended = command.env("SKEP_HOST", variable.unwrap_or_default()).output().unwrap();
            let reported = String::from_utf8_lossy(&ended.stderr);
            assert!(!ended.status.success() && reported.contains("nothing was changed"), "{reported}");
        };
        purge(&["-H", &other], None);
        purge(&[], Some(&other));
        for words in [&["create", "other", "--docker", &format!("host={other}")][..], &["use", "other"]] {
            let done = host
                .command()
                .env("XDG_CONFIG_HOME", host.path("settings"))
                .arg("context")
                .args(words)
                .output();
            assert!(done.as_ref().unwrap().status.success(), "{done:?}");
        }
        purge(&[], None);
        host.skep(&["info"]).ok();
    }

    #[test]
    fn names_and_values_stay_text() {
        let host = Host::started();
        host.skep(&["swarm", "init"]).ok();
        let create =
            ["service", "create", "-d", "--name", "web", "--replicas", "0", "--label", "a=1\nPorts:"];
        let made = host.skep(&[&create[..], &["--constraint", "node.lable.x==1", "skep/whoami"]].concat());
        assert!(made.err.contains("no node can meet the constraint 'node.lable.x == 1'"), "{made:?}");
        let shown = host.skep(&["service", "inspect", "--pretty", "web"]).ok();
        assert!(shown.contains(" a=1\\nPorts:\n"), "{shown}");
        std::fs::write(host.path("a;b c"), "").unwrap();
        let line = format!("skep up {}", host.path("a").display());
        assert!(host.skep(&["complete", "bash", &line]).ok().contains("/a\\;b\\ c\n"));
    }
}
