//! Tests that containers, builds and the daemon follow the host's `/etc/resolv.conf`.

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::Path;

    use nix::mount::{MsFlags, mount};
    use nix::sched::{CloneFlags, unshare};
    use skep_harness::{Host, Resolver, Switch, until};

    const FILE: &str = "/etc/resolv.conf";
    const LOOKUP: &str = "nslookup -type=a db.example.test";

    /// Gives this thread, and all that it starts, a resolv.conf that other tests do not see.
    fn use_own_file(file: &Path) {
        let none = None::<&str>;
        unshare(CloneFlags::CLONE_NEWNS).unwrap();
        mount(none, "/", none, MsFlags::MS_REC | MsFlags::MS_SLAVE, none).unwrap();
        mount(Some(file), FILE, none, MsFlags::MS_BIND, none).unwrap();
    }

    #[test]
    fn a_server_that_the_host_gets_later_is_used_at_once() {
        let file = tempfile::NamedTempFile::new().unwrap();
        use_own_file(file.path());
        let switch = Switch::new();
        let _resolver = Resolver::with_name(&switch, "db.example.test", Switch::GATEWAY.parse().unwrap());
        let mut host = Host::on(&switch, 1);
        host.start();
        host.import_busybox("tools");
        for (name, network) in [("own", "bridge"), ("edited", "bridge"), ("shared", "host")] {
            host.skep(&["run", "-d", "--name", name, "--network", network, "tools", "sleep", "1000"]).ok();
        }
        host.skep(&["exec", "edited", "sh", "-c", &format!("echo mine > {FILE}")]).ok();
        let resolves = |name| host.skep(&["exec", name, "sh", "-c", LOOKUP]).code == 0;
        let is_reported = || host.skep(&["doctor"]).out.contains("this host has no DNS server");
        // Nothing listens on that port of the switch.
        let daemon_resolves = || host.skep(&["pull", "db.example.test:1/app"]).failed().contains("refuse");
        assert_eq!((resolves("own"), daemon_resolves(), is_reported()), (false, false, true));

        fs::write(file.path(), format!("nameserver {}\nsearch one.test\n", Switch::GATEWAY)).unwrap();
        assert_eq!((resolves("own"), daemon_resolves(), is_reported()), (true, true, false));
        until_all_search(&host, "one.test");
        assert!(resolves("shared"));
        let dockerfile = format!("FROM tools\nRUN {LOOKUP} && busybox grep one.test {FILE}\n");
        host.skep_with_input(&["build", "-"], &dockerfile).ok();

        host.kill_daemon();
        fs::write(file.path(), "search two.test\n").unwrap();
        host.start();
        until_all_search(&host, "two.test");
        assert_eq!(host.skep(&["exec", "edited", "cat", FILE]).ok(), "mine\n");
    }

    fn until_all_search(host: &Host, domain: &str) {
        for name in ["own", "shared"] {
            until(&format!("{name} searches {domain}"), || {
                host.skep(&["exec", name, "cat", FILE]).out.contains(domain).then_some(())
            });
        }
    }
}
