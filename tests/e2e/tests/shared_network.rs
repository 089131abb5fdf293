//! Tests `network_mode: service:NAME` with real containers.

#[cfg(test)]
mod tests {
    use skep_harness::{Cluster, Host, until};

    /// The port is published by `vpn`, and served by `web`.
    const STACK: &str = "
services:
  vpn:
    image: busybox
    command: sleep 600
    environment: [VERSION]
    stop_signal: SIGKILL
    ports: ['8080:80']
    deploy: {replicas: 2, update_config: {monitor: 1s}}
  web:
    image: skep/whoami
    environment: [VERSION]
    network_mode: service:vpn
    deploy: {replicas: 2, update_config: {monitor: 1s}}
";

    /// Waits until both hosts run a task of `web` in the namespace of a running container. Returns those containers.
    fn owners(cluster: &Cluster) -> Vec<String> {
        let inspect = |number: u8, format: &str, name: &str| {
            let host = cluster.host(number);
            let running = host.skep(&["ps", "-q", "-f", &format!("name={name}")]).out;
            running
                .lines()
                .map(|id| host.skep(&["inspect", "-f", format, id]).out.trim().to_owned())
                .collect::<Vec<_>>()
        };
        until("each task of web is beside one of vpn", || {
            let mut all = Vec::new();
            for number in 0..2 {
                let mut modes = inspect(number, "{{.HostConfig.NetworkMode}}", "app_web");
                let mut owners = inspect(number, "container:{{.Id}}", "app_vpn");
                modes.sort();
                owners.sort();
                all.extend((modes == owners).then_some(owners)?);
            }
            (all.len() == 2 && cluster.host(0).get(8080, "/").is_ok()).then_some(all)
        })
    }

    #[test]
    fn names_are_shared_and_the_owner_stops_last() {
        let host = Host::started();
        host.skep(&["swarm", "init"]).ok();
        host.import_busybox("busybox");
        let create = |flags: &str, command: &[&str]| {
            host.skep(
                &[&["service", "create", "-q"][..], &flags.split(' ').collect::<Vec<_>>(), command].concat(),
            )
        };
        create("--name vpn skep/whoami", &[]).ok();
        for flag in ["--publish=80", "--dns=192.0.2.53", "--host=a:192.0.2.1"] {
            let refused = create(&format!("--name app --network service:vpn {flag} busybox"), &[]).failed();
            assert!(
                refused.contains(&format!("{}: set this on 'vpn'", flag.split('=').next().unwrap())),
                "{refused}"
            );
        }
        let script = "trap 'sleep 1; wget -qO- 127.0.0.1; exit' TERM; echo '# changed' >> /etc/resolv.conf; \
                      echo \"I am $(cat /proc/sys/kernel/hostname)\"; sleep 600 & wait";
        create("--name app --network service:vpn busybox sh -c", &[script]).ok();
        let log = || host.skep(&["service", "logs", "--raw", "app"]).ok();
        let name = until("app has started", || Some(log().split_once("I am ")?.1.lines().next()?.to_owned()));
        let owner = host.skep(&["ps", "-q", "-f", "name=vpn"]).ok();
        let resolver = host.skep(&["inspect", "-f", "{{.ResolvConfPath}}", owner.trim()]).ok();
        assert!(std::fs::read_to_string(resolver.trim()).unwrap().contains("# changed"));
        host.skep(&["service", "scale", "vpn=0"]).ok();
        until("app has reached the owner while it stopped", || {
            log().contains(&format!("Hostname: {name}")).then_some(())
        });
        let missing = host.skep(&["run", "--network", "container:nobody", "busybox"]).failed();
        assert!(missing.contains("No such container: nobody") && !missing.contains("image"), "{missing}");
    }

    #[test]
    fn tasks_follow_the_owner_of_their_network() {
        let mut cluster = Cluster::new(1, 1);
        cluster.each_at_once(|host| host.import_busybox("busybox"));
        let file = cluster.host(0).path("compose.yml");
        std::fs::write(&file, STACK).unwrap();
        let mut up = |version: &str| {
            cluster.host_mut(0).variable("VERSION", version);
            cluster.host(0).skep(&["up", "--name", "app", file.to_str().unwrap()]).ok();
            owners(&cluster)
        };
        let (first, second) = (up("1"), up("2"));
        assert!(second.iter().all(|owner| !first.contains(owner)));
        cluster.host(0).skep(&["service", "update", "--force", "app_vpn"]).ok();
        assert!(owners(&cluster).iter().all(|owner| !second.contains(owner)));
        cluster.host(0).skep(&["down", "app"]).ok();
    }
}
