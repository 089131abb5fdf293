//! Tests `network_mode: service:NAME` on two hosts.

#[cfg(test)]
mod tests {
    use skep_harness::{Cluster, until};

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
