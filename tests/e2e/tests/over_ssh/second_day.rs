//! Tests the life of a swarm that begins with `skep up` on one server.

use skep_harness::{Server, until};

use super::site::Site;

const NOT_AT_BOOT: &str = "will not start after a reboot";

#[test]
fn one_server_grows_into_a_swarm_that_outlasts_it() {
    let site = Site::new(3, true);
    site.laptop.append("password", Server::PASSWORD);
    the_first_daemon_becomes_a_service(&site);
    hosts_are_added_one_at_a_time(&site);
    a_manager_without_a_quorum_is_repaired(&site);
    a_pipeline_is_let_in(&site);
    the_first_host_is_lost(&site);
}

fn the_first_daemon_becomes_a_service(site: &Site) {
    let first = &site.servers[0];
    first.run(&format!("cp {} /usr/bin/", site.laptop.path("bin/skep").display())).ok();
    first
        .run("ip link add second type veth; ip address add 192.168.7.1/24 dev second; ip link set second up")
        .ok();
    let up = "cd /run/server; echo '{name: hello, services: {web: {image: skep/whoami, x-skep: {http: shop.internal}}}}' | skep up - 2>&1";
    assert!(first.run(up).ok().contains(NOT_AT_BOOT));
    let process = || first.run("skep inspect -f '{{.State.Pid}}' $(skep ps -q)").ok();
    let before = process();
    first.run("skep system install; systemctl is-enabled skep").ok();
    assert!(!first.run(up).ok().contains(NOT_AT_BOOT));
    assert_eq!(process(), before);
}

fn hosts_are_added_one_at_a_time(site: &Site) {
    let [first, second, third] = &site.servers[..] else { unreachable!() };
    let add = |host: &str| site.laptop.run(&format!("skep node add ann@{host} < password"));
    first.run("ufw allow 22/tcp; ufw allow from 192.0.2.0/24 to any app WWW; ufw allow out 443/tcp; ufw --force enable").ok();
    first.run("systemctl stop skep").ok();
    third.run("echo 'printf Welcome' > /etc/bash.bashrc").ok();
    add("host1").ok();
    let rules = first.run("ufw show added").ok();
    assert!(rules.contains("allow 443/tcp") && !rules.contains("allow 80"), "{rules}");

    assert!(add("host2").failed().contains("host2: it would open port 80/tcp to everyone"));
    for server in [second, third] {
        server.run("iptables -A INPUT -p tcp --dport 80 -j DROP").ok();
    }

    second.run("iptables -A INPUT -p udp --dport 4790 -j DROP").ok();
    let said = add("host2").failed();
    assert!(said.contains("host1 cannot reach host2 at 203.0.113.12: 4790/udp\n"), "{said}");
    second.run("iptables -D INPUT -p udp --dport 4790 -j DROP; test ! -e /usr/bin/skep").ok();
    assert!(add("host2").ok().contains("encrypted from now on"));

    first.run("ufw delete allow 443/tcp").ok();
    let said = add("host3 ann@host1").ok();
    assert!(said.contains("visitors cannot reach the routes on this host: ufw blocks 443/tcp"), "{said}");
    assert_eq!(site.nodes().matches("Reachable").count(), 3);
    assert!(!site.laptop.run("skep node inspect host2").ok().contains("skep.promotable"));
}

fn a_manager_without_a_quorum_is_repaired(site: &Site) {
    site.servers[0].run("systemctl stop skep; ufw --force reset; ufw allow 22/tcp; ufw --force enable").ok();
    site.laptop.run("skep node add ann@host1 ann@host2 < password").ok();
    assert_eq!(site.nodes().matches("Reachable").count(), 3);
}

fn a_pipeline_is_let_in(site: &Site) {
    let said = site.laptop.run("skep token create --role view --address 203.0.113.11 2>&1 > token").ok();
    assert!(said.contains("skep node add --allow-clients"), "{said}");
    site.laptop
        .run("skep node add --allow-clients $(ssh root@host1 'echo ${SSH_CLIENT%% *}') < password")
        .ok();
    site.laptop.run("SKEP_TOKEN=$(cat token) skep service ls").ok();
}

fn the_first_host_is_lost(site: &Site) {
    site.servers[1..].iter().for_each(|other| drop(other.run("skep volume create kept").ok()));
    site.servers[0].run("iptables -I INPUT -j DROP; iptables -I OUTPUT -j DROP").ok();
    until("the others know it", || site.laptop.run("skep node ls").out.contains("Down").then_some(()));
    let said =
        site.laptop.run("echo '{name: new, services: {web: {image: skep/whoami}}}' | skep up - 2>&1").ok();
    assert!(
        said.contains("in place of ssh://ann@host1") && said.contains("to the swarm \"swarm\""),
        "{said}"
    );
    assert!(site.laptop.run("skep volume prune -af").failed().contains("about that host alone"));
    site.servers[1..].iter().for_each(|other| drop(other.run("skep volume inspect kept").ok()));
}
