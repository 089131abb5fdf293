//! Tests `skep node add`.

use std::time::{Duration, Instant};

use skep_harness::Server;

use super::firewalld::start_firewalld;
use super::site::{Site, is_long};

const ADD: &str = "skep node add ann@host1 root@host2 root@host3 < password";
const MANAGERS: &str =
    "host1 Ready Active Reachable\nhost2 Ready Active Reachable\nhost3 Ready Active Reachable\n";
const ENCRYPTED: &str = "skep info --format '{{.Swarm.Cluster.Spec.EncryptionConfig.EncryptNetworks}}'";

fn site() -> Site {
    let site = Site::new(3, true);
    site.laptop.append("password", Server::PASSWORD);
    site
}

/// Puts a script in the place of a program.
fn replace(server: &Server, program: &str, script: &str) {
    server.run(&format!("cd /usr/bin; mv {program} real; printf '#!/bin/sh\\n%s\\n' '{script}' > {program}; chmod +x {program}")).ok();
}

fn assert_refused(site: &Site, line: &str, words: &[&str]) {
    let said = site.laptop.run(line).failed();
    assert!(words.iter().chain(&["Nothing was changed."]).all(|it| said.contains(it)), "{said}");
}

fn wrong_hosts_are_refused(site: &Site) {
    let [one, two, three] = &site.servers[..] else { unreachable!() };
    let known = site.laptop.path(".ssh/known_hosts");
    let keys = std::fs::read_to_string(&known).unwrap();
    let key = |server: &Server| std::fs::read_to_string(server.host.path("host_key.pub")).unwrap();
    std::fs::write(&known, keys.replace(&key(two), &key(one))).unwrap();
    assert_refused(
        site,
        "echo wrong | skep node add ann@host1 root@host2 root@host3:23",
        &[
            "ann@host1: Sorry, try again",
            "root@host2: ",
            "HOST IDENTIFICATION HAS CHANGED",
            "root@host3:23: ssh: connect to host",
        ],
    );
    std::fs::write(&known, keys).unwrap();

    replace(two, "date", r#"exec real -d "1 hour" "$@""#);
    three.run("hostname host2").ok();
    assert_refused(
        site,
        ADD,
        &["root@host2: its clock is 3", "root@host3: its hostname host2 is also that of root@host2"],
    );
    two.run("mv /usr/bin/real /usr/bin/date").ok();
    three.run("hostname host3").ok();

    // What counts is what a kernel can do, not its version.
    replace(one, "uname", r#"exec setarch --uname-2.6 real "$@""#);
    replace(two, "timeout", r#"exec strace -f -o /dev/null -e inject=mount_setattr:error=ENOSYS real "$@""#);
    assert_refused(site, ADD, &["root@host2: its kernel ", " lacks mount_setattr(2): boot"]);
    two.run("mv /usr/bin/real /usr/bin/timeout").ok();

    assert!(site.laptop.run(&format!("{ADD} --dry-run")).ok().contains("host2 (203.0.113.12): install Skep"));
    for server in &site.servers {
        assert_eq!(
            server
                .run("find /usr/bin/ /usr/lib/systemd/system/ -name '*skep*'; grep skep /etc/group || true")
                .ok(),
            ""
        );
    }
    assert_eq!(site.laptop.run("skep context ls -q").ok(), "default\n");
}

#[test]
fn three_servers_become_a_swarm() {
    let site = site();
    wrong_hosts_are_refused(&site);
    site.laptop.append(".ssh/config", "Host host3\n  ProxyJump root@host2\n");
    let begun = Instant::now();
    let added = site.laptop.run(ADD);
    let took = begun.elapsed();
    println!("{}{}took {took:?}", added.out, added.err);
    assert!(added.ok().contains("on 3 nodes and 6 pairs: no fault found"));
    // Other tests may be using all CPUs.
    assert!(!is_long() || took < Duration::from_secs(30), "{took:?}");
    assert_eq!((site.nodes(), site.laptop.run(ENCRYPTED).ok()), (MANAGERS.into(), "true\n".into()));
    site.deploy();
    assert_refused(
        &site,
        "skep node add --name other root@host2",
        &["root@host2: it belongs to another swarm"],
    );
    if is_long() {
        site.laptop.run("skep swarm update --encrypt-networks=false").ok();
        assert!(site.laptop.run("skep doctor").out.contains("skep swarm update --encrypt-networks"));
        drop(site);
        interruptions_lead_to_the_same_swarm();
        a_later_host_gets_through_the_firewalls();
    }
}

fn interruptions_lead_to_the_same_swarm() {
    let site = site();
    assert!(site.interrupt_at_each_step(ADD, || {}) >= 8);
    assert_eq!((site.nodes(), site.laptop.run(ENCRYPTED).ok()), (MANAGERS.into(), "true\n".into()));
    assert_eq!(site.laptop.run(ADD).ok().matches("nothing to do").count(), 3);
    assert_eq!(site.laptop.run("skep context ls -q").ok(), "default\nswarm\n");
    site.deploy();
}

fn a_later_host_gets_through_the_firewalls() {
    let site = site();
    site.servers[0].run("ufw allow 22/tcp; ufw deny 80/tcp; ufw --force enable").ok();
    start_firewalld(&site.servers[1]);
    site.laptop.run("skep node add --allow-clients 192.0.2.0/24 root@host1 root@host2").ok();
    site.laptop.run("skep node add root@host3").ok();
    assert_eq!(site.nodes(), MANAGERS);
    site.deploy();
    let rules = site.servers[0].run("ufw show added").ok();
    let kept =
        ["allow 22/tcp", "deny 80/tcp", "allow 443/tcp", "allow from 203.0.113.13 to any port 2377,7946"];
    assert!(kept.iter().all(|rule| rules.contains(rule)) && !rules.contains("allow 80"), "{rules}");
    let rules = site.servers[1].run("firewall-cmd --permanent --list-all").ok();
    assert!(
        ["80/tcp 443/tcp", "192.0.2.0/24", r#""203.0.113.13" port port="4790""#]
            .iter()
            .all(|rule| rules.contains(rule)),
        "{rules}"
    );
}
