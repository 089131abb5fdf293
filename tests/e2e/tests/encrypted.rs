//! Tests that encrypted networks work like all others, and that their traffic cannot be read between the
//! hosts.

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::net::{Ipv4Addr, SocketAddr};
    use std::time::Duration;

    use skep_harness::{Cluster, Connection, Load, Wire, eventually, until};

    const PORT: u16 = 8086;
    const PLAIN: u16 = 4789;
    const SEALED: u16 = 4790;
    /// Enough requests to reach each of three tasks: they are balanced in turn.
    const ROUNDS: usize = 12;

    fn deploy(cluster: &Cluster, network: &str) {
        let file = cluster.host(0).path("compose.yml");
        let text = format!(
            "services:\n  web: {{image: skep/whoami, ports: [\"{PORT}:80\"], deploy: {{replicas: 3}}}}\n  \
             back: {{image: skep/whoami, deploy: {{replicas: 3}}}}\n{network}"
        );
        std::fs::write(&file, text).unwrap();
        cluster.host(0).skep(&["stack", "deploy", "-c", file.to_str().unwrap(), "shop"]).ok();
        eventually(|| {
            let listed = cluster.host(0).skep(&["stack", "ps", "shop", "--format", "{{.CurrentState}}"]);
            let running = listed.out.lines().filter(|line| line.starts_with("Running ")).count();
            if running == 6 { Ok(()) } else { Err(format!("{listed:?}")) }
        });
    }

    /// Sends requests from a host to itself until three tasks have answered.
    fn all_answer(cluster: &Cluster, number: u8, path: &str) {
        let from = cluster.host(number).namespaces().host();
        let address: SocketAddr = (Ipv4Addr::LOCALHOST, PORT).into();
        let ask = || -> Result<BTreeSet<String>, String> {
            let mut tasks = BTreeSet::new();
            for _ in 0..ROUNDS {
                let asked = Connection::open(&from, address).and_then(|mut open| open.get(path));
                let answer = asked.map_err(|error| format!("{path}: {error}"))?;
                if answer.status != 200 {
                    return Err(format!("{path}: {answer:?}"));
                }
                tasks.insert(answer.line("Hostname").unwrap_or_default().to_owned());
            }
            Ok(tasks)
        };
        eventually(|| {
            let tasks = ask()?;
            if tasks.len() == 3 { Ok(()) } else { Err(format!("host{number} {path}: {tasks:?}")) }
        });
    }

    /// The first three bytes of the addresses on the stack's network.
    fn subnet(cluster: &Cluster) -> [u8; 3] {
        let inspected = cluster.host(0).skep(&["network", "inspect", "shop_default"]).ok();
        let shown: serde_json::Value = serde_json::from_str(&inspected).unwrap();
        assert_eq!(shown[0]["Options"]["encrypted"], "true", "{shown}");
        let text = shown[0]["IPAM"]["Config"][0]["Subnet"].as_str().unwrap().to_owned();
        let (address, _) = text.split_once('/').unwrap();
        let [a, b, c, _] = address.parse::<Ipv4Addr>().unwrap().octets();
        [a, b, c]
    }

    #[test]
    fn an_encrypted_network_is_not_to_be_read_between_hosts() {
        let mut cluster = Cluster::new(1, 2);
        deploy(&cluster, "networks:\n  default: {driver_opts: {encrypted: \"true\"}}\n");
        let subnet = subnet(&cluster);
        let of_network = |address: Ipv4Addr| address.octets()[..3] == subnet;
        let wire = Wire::tap(&cluster.switch().namespace());
        for number in 0..3 {
            all_answer(&cluster, number, "/call?url=http://back/");
        }
        let heard = wire.end();
        assert!(heard.to_port(SEALED) > 0, "the services of different hosts have talked");
        assert!(heard.within(PLAIN, |_| true) > 0, "the ports' network is not encrypted, and was heard");
        assert_eq!(heard.within(PLAIN, of_network), 0, "nothing of the encrypted network went plain");
        // A killed daemon reconnects to its peers, and nothing is sent unencrypted meanwhile.
        let wire = Wire::tap(&cluster.switch().namespace());
        cluster.host_mut(1).kill_daemon();
        cluster.host_mut(1).start();
        cluster.until_ready();
        for number in 0..3 {
            all_answer(&cluster, number, "/call?url=http://back/");
        }
        assert_eq!(wire.end().within(PLAIN, of_network), 0);
        cluster.host(0).skep(&["stack", "rm", "shop"]).ok();
    }

    /// The WireGuard process of a host; none where the kernel does its work.
    fn process(cluster: &Cluster, number: u8) -> Option<i32> {
        let line = format!("skep\0wireguard\0{}\0", cluster.host(number).path("run/network").display());
        let mut all = std::fs::read_dir("/proc").unwrap().flatten();
        let own =
            all.find(|it| std::fs::read(it.path().join("cmdline")).is_ok_and(|own| own == line.as_bytes()));
        own?.file_name().to_str()?.parse().ok()
    }

    #[test]
    fn encrypted_connections_go_on_while_the_daemons_are_dead() {
        let mut cluster = Cluster::new(1, 2);
        cluster.host(0).skep(&["swarm", "update", "--encrypt-networks"]).ok();
        deploy(&cluster, "");
        (0..3).for_each(|number| all_answer(&cluster, number, "/"));
        let (wire, before) = (Wire::tap(&cluster.switch().namespace()), process(&cluster, 1));
        let own = [(Ipv4Addr::LOCALHOST, PORT).into()];
        let loads = [0, 1, 2].map(|number| Load::start(&cluster.host(number).namespaces().host(), &own, 10));
        // The manager first, which would move the others' tasks. A request fails long before this time is over.
        (0..3).for_each(|number| cluster.host_mut(number).kill_daemon());
        std::thread::sleep(Duration::from_secs(30));
        (0..3).rev().for_each(|number| cluster.host_mut(number).start());
        cluster.until_ready();
        loads.into_iter().for_each(|load| assert!(load.stop() > 0.0));
        let heard = wire.end();
        assert!(heard.to_port(SEALED) > 0);
        // The nodes' own probes use the unencrypted tunnel.
        let is_of_task = |address: Ipv4Addr| address.octets()[..2] == [10, 0];
        assert_eq!((heard.within(PLAIN, is_of_task), heard.showing("Hostname: ")), (0, 0));
        assert_eq!(process(&cluster, 1), before, "the next daemon keeps it");

        if let Some(pid) = before {
            let status = std::fs::read_to_string(format!("/proc/{pid}/status")).unwrap();
            assert!(
                status.contains("Uid:\t65534\t65534") && status.contains("CapEff:\t0000000000000000"),
                "{status}"
            );
            nix::sys::signal::kill(nix::unistd::Pid::from_raw(pid), nix::sys::signal::SIGKILL).unwrap();
            until("it is replaced", || process(&cluster, 1).filter(|new| *new != pid));
            all_answer(&cluster, 1, "/");
        }
        cluster.host(1).skep(&["swarm", "leave"]).ok();
        cluster.host(1).assert_clean();
    }

    #[test]
    fn a_swarm_may_encrypt_all_networks() {
        let cluster = Cluster::new(1, 2);
        deploy(&cluster, "");
        let everywhere = || {
            for number in 0..3 {
                all_answer(&cluster, number, "/");
                all_answer(&cluster, number, "/call?url=http://back/");
            }
        };
        let heard = || {
            let wire = Wire::tap(&cluster.switch().namespace());
            everywhere();
            wire.end()
        };
        everywhere();
        let plain = heard();
        assert!(plain.to_port(PLAIN) > 0 && plain.showing("Hostname: ") > 0 && plain.to_port(SEALED) == 0);
        cluster.host(0).skep(&["swarm", "update", "--encrypt-networks"]).ok();
        let info = cluster.host(0).skep(&["info"]).ok();
        assert!(info.contains("Encrypted Networks: all"), "{info}");
        // The hosts learn of the change one after the other.
        eventually(|| {
            let sealed = heard();
            let (vxlan, text) = (sealed.to_port(PLAIN), sealed.showing("Hostname: "));
            if (vxlan, text) == (0, 0) && sealed.to_port(SEALED) > 0 {
                Ok(())
            } else {
                Err(format!("{vxlan} plain packets, {text} that can be read"))
            }
        });
        cluster.host(0).skep(&["swarm", "update", "--encrypt-networks=false"]).ok();
        eventually(|| if heard().to_port(PLAIN) > 0 { Ok(()) } else { Err("still encrypted".to_owned()) });
        cluster.host(0).skep(&["stack", "rm", "shop"]).ok();
    }
}
