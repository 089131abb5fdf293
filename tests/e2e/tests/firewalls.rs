//! Tests Skep beside ufw and firewalld: traffic flows without a step by hand, the operator's rules hold, and nothing is
//! left.

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::net::SocketAddr;
    use std::path::{Path, PathBuf};
    use std::process::{Child, Command, Stdio};

    use skep_harness::{Cluster, Connection, Host, Ran, Switch, eventually, until};

    /// The firewall ufw on a host, with its own settings. They are removed when this is dropped.
    struct Ufw {
        namespace: String,
        settings: PathBuf,
    }

    impl Ufw {
        /// Enables ufw with its default settings and the ports that nodes need.
        fn start(host: &Path) -> Self {
            let namespace = host.file_name().unwrap().to_str().unwrap().to_owned();
            // Programs in the namespace see the files in this directory instead of those in /etc.
            let settings = Path::new("/etc/netns").join(&namespace);
            std::fs::create_dir_all(&settings).unwrap();
            let ufw = Self { namespace, settings };
            for part in ["ufw", "default"] {
                let copied = Command::new("cp")
                    .arg("-a")
                    .arg(Path::new("/etc").join(part))
                    .arg(&ufw.settings)
                    .status();
                assert!(copied.unwrap().success(), "copy /etc/{part}");
            }
            for line in
                ["allow proto tcp from 10.0.0.0/8 to any port 2377,7946", "allow 4789/udp", "--force enable"]
            {
                ufw.run(line);
            }
            ufw
        }

        fn run(&self, line: &str) {
            let mut command = Command::new("ip");
            command.args(["netns", "exec", &self.namespace, "ufw"]).args(line.split(' '));
            let done = command.output().unwrap();
            assert!(done.status.success(), "ufw {line}: {}", String::from_utf8_lossy(&done.stderr));
        }
    }

    impl Drop for Ufw {
        fn drop(&mut self) {
            let _ = std::fs::remove_dir_all(&self.settings);
        }
    }

    fn tasks_at(from: &Path, address: SocketAddr) -> Result<BTreeSet<String>, String> {
        let one = || {
            let answer = Connection::open(from, address).and_then(|mut connection| connection.get("/"));
            let answer = answer.map_err(|error| format!("{address}: {error}"))?;
            answer.line("Hostname").map(str::to_owned).ok_or_else(|| format!("{answer:?}"))
        };
        (0..4).map(|_| one()).collect()
    }

    /// firewalld on a host, with a message bus of its own. Both end when this is dropped.
    struct Firewalld(Vec<Child>);

    impl Firewalld {
        fn bus(host: &Host) -> String {
            format!("unix:path={}", host.path("bus").display())
        }

        /// The host must have been given its [`Self::bus`].
        fn start(host: &Host) -> Self {
            let [bus, settings] = ["bus.conf", "firewalld"].map(|name| host.path(name).display().to_string());
            let all = r#"<allow user="*"/><allow own="*"/><allow send_destination="*"/><allow receive_sender="*"/>"#;
            let listen = Self::bus(host);
            let text = format!(
                r#"<busconfig><listen>{listen}</listen><policy context="default">{all}</policy></busconfig>"#
            );
            std::fs::write(&bus, text).unwrap();
            std::fs::create_dir_all(format!("{settings}/zones")).unwrap();
            std::fs::copy("/etc/firewalld/firewalld.conf", format!("{settings}/firewalld.conf")).unwrap();
            let ports = r#"<port port="2377" protocol="tcp"/><port port="4789" protocol="udp"/>"#;
            let zone = format!(r#"<zone><service name="http"/>{ports}</zone>"#);
            std::fs::write(format!("{settings}/zones/public.xml"), zone).unwrap();
            let spawn = |line: &str| command(host, line).stdout(Stdio::null()).spawn().unwrap();
            let mut own = Self(vec![spawn(&format!("dbus-daemon --nofork --config-file={bus}"))]);
            until("the bus is there", || host.path("bus").exists().then_some(()));
            own.0.push(spawn(&format!(
                "firewalld --nofork --nopid --log-target console --system-config {settings}"
            )));
            until("firewalld runs", || run(host, "nft list tables").contains("firewalld").then_some(()));
            own
        }
    }

    impl Drop for Firewalld {
        fn drop(&mut self) {
            for child in self.0.iter_mut().rev() {
                drop((child.kill(), child.wait()));
            }
        }
    }

    fn command(host: &Host, line: &str) -> Command {
        let words: Vec<_> = line.split(' ').collect();
        let mut command = Command::new(words[0]);
        host.enter(command.args(&words[1..]));
        command
    }

    fn run(host: &Host, line: &str) -> String {
        let done = command(host, line).output().unwrap();
        assert!(done.status.success(), "{line}: {}", String::from_utf8_lossy(&done.stderr));
        String::from_utf8(done.stdout).unwrap()
    }

    /// Deploys a task on each of the two hosts, behind the ports 80 and 8096.
    fn deploy(cluster: &Cluster) -> Ran {
        let file = cluster.host(0).path("compose.yml");
        let web = "{image: skep/whoami, ports: [\"8096:80\", \"80:80\"], deploy: {replicas: 2}}";
        std::fs::write(&file, format!("services: {{web: {web}}}\n")).unwrap();
        cluster.host(0).skep(&["up", "--name", "shop", file.to_str().unwrap()])
    }

    fn entry(cluster: &Cluster, number: u8) -> SocketAddr {
        (cluster.host(number).namespaces().address(), 8096).into()
    }

    /// Waits until both tasks answer through both hosts.
    fn until_all_answer(cluster: &Cluster) {
        eventually(|| {
            let each = (0..2).map(|number| tasks_at(&cluster.switch().namespace(), entry(cluster, number)));
            let found = each.collect::<Result<Vec<_>, _>>()?;
            if found.iter().all(|tasks| tasks.len() == 2) { Ok(()) } else { Err(format!("{found:?}")) }
        });
    }

    fn until_doctor_is_content(cluster: &Cluster) {
        eventually(|| {
            let reported: serde_json::Value =
                serde_json::from_str(&cluster.host(0).skep(&["doctor", "--json"]).out).unwrap();
            let is_fault = |finding: &serde_json::Value| {
                finding["Severity"] == "FAULT"
                    && ["firewall", "paths", "ports"].iter().any(|check| finding["Check"] == *check)
            };
            if reported["Findings"].as_array().unwrap().iter().any(is_fault) {
                Err(reported.to_string())
            } else {
                Ok(())
            }
        });
    }

    #[test]
    fn services_work_behind_ufw_and_its_denials_hold() {
        let cluster = Cluster::new(1, 1);
        let firewalls: Vec<Ufw> =
            (0..2).map(|number| Ufw::start(&cluster.host(number).namespaces().host())).collect();
        firewalls[0].run("allow 80/tcp");
        let deployed = deploy(&cluster);
        let warning = "WARNING: host0: publishing opens ports to everyone that ufw does not list: 8096/tcp";
        assert!(deployed.code == 0 && deployed.err.contains(warning), "{deployed:?}");
        until_all_answer(&cluster);
        until_doctor_is_content(&cluster);
        for change in ["reload", "disable", "--force enable"] {
            firewalls[1].run(change);
            until_all_answer(&cluster);
        }
        let denials = [
            "reject 8096/tcp".to_owned(),
            format!("route reject from {}", Switch::GATEWAY),
            "allow from 192.0.2.7 to any port 8096".to_owned(),
        ];
        for denial in denials {
            firewalls[1].run(&denial);
            if !denial.starts_with("route") {
                let entry6 = (cluster.host(1).namespaces().address6(), 8096).into();
                until("the port is closed in IPv6", || tasks_at(&cluster.switch().namespace(), entry6).err());
            }
            until("the port is closed", || tasks_at(&cluster.switch().namespace(), entry(&cluster, 1)).err());
            firewalls[1].run(&if denial.starts_with("route") {
                denial.replace("route", "route delete")
            } else {
                format!("delete {denial}")
            });
            until_all_answer(&cluster);
        }
        cluster.host(1).skep(&["swarm", "leave"]).ok();
        let left = run(cluster.host(1), "iptables -S") + &run(cluster.host(1), "ip6tables -S");
        assert!(left.contains("-P FORWARD DROP") && !left.contains("SKEP"), "{left}");
    }

    #[test]
    fn services_work_behind_firewalld() {
        let cluster =
            Cluster::with(1, 1, |host| host.variable("DBUS_SYSTEM_BUS_ADDRESS", &Firewalld::bus(host)));
        let _firewall = Firewalld::start(cluster.host(0));
        let deployed = deploy(&cluster);
        let warning = "publishing opens ports to everyone that firewalld does not list: 8096/tcp";
        assert!(deployed.code == 0 && deployed.err.contains(warning), "{deployed:?}");
        until_all_answer(&cluster);
        run(cluster.host(0), "firewall-cmd --reload");
        until_all_answer(&cluster);
        until_doctor_is_content(&cluster);
        let trusted = || run(cluster.host(0), "firewall-cmd --zone=trusted --list-interfaces");
        assert_eq!(trusted().trim(), "sk+");
        cluster.host(0).skep(&["swarm", "leave", "--force"]).ok();
        assert_eq!(trusted().trim(), "");
        let started = cluster.host(0).skep(&["swarm", "init"]);
        assert!(started.code == 0 && started.err.contains("firewalld blocks 7946/tcp\n"), "{started:?}");
    }

    #[test]
    fn a_worker_learns_which_of_its_rules_and_interfaces_are_in_the_way() {
        let cluster = Cluster::new(1, 1);
        let worker = cluster.host(1);
        run(worker, "ip link add skynet0 type veth peer name other0");
        run(worker, "iptables -A OUTPUT -p udp --dport 4789 -j DROP");
        let check = |query: &str| cluster.api(1).get(&format!("/doctor/host{query}")).unwrap().to_string();
        assert!(check("").contains("treats the interface skynet0 as a container's"), "{}", check(""));
        assert!(check("?udp=data-path").contains("blocks outgoing 4789/udp"), "{}", check("?udp=data-path"));
    }

    #[test]
    fn up_names_what_will_not_work() {
        let host = Host::started();
        run(&host, "nft add table inet own");
        run(&host, "nft add chain inet own routed { type filter hook forward priority 0 ; policy drop ; }");
        let file = host.path("compose.yml");
        std::fs::write(&file, "services: {web: {image: skep/whoami, ports: [\"8080:80\", \"8081:81\"]}}")
            .unwrap();
        let ran = host.skep(&["up", "--name", "shop", file.to_str().unwrap()]);
        assert!(ran.err.contains("FAULT  host: the nftables chain inet own routed blocks"), "{ran:?}");
        assert!(
            ran.out.contains("http://127.0.0.1:8080  shop_web") && !ran.out.contains("127.0.0.1:8081"),
            "{ran:?}"
        );
        assert!(ran.err.contains("no program that listens on port 81"), "{ran:?}");
    }
}
