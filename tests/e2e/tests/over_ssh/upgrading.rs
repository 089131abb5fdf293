//! Tests `skep swarm upgrade` and `skep node reboot`.

use std::path::PathBuf;
use std::process::Stdio;

use skep_harness::{Load, Server, until};
use skep_wire::{FORMAT, OLDEST_LIVE_FORMAT};

use super::site::{Site, is_long};

const RAISED: &str = "every manager can read the new format";

/// Packs the program $1 as version $2, with a script that restarts the daemon as that of the real package does.
const PACK: &str = r#"
pack() {
  mkdir -p tree/DEBIAN tree/usr/bin; cp "$1" tree/usr/bin/skep
  printf 'Package: skep\nVersion: %s\nArchitecture: all\nMaintainer: a\nDescription: b\n' $2 > tree/DEBIAN/control
  printf '#!/bin/sh\n[ -z "$2" ] || systemctl restart skep\n' > tree/DEBIAN/postinst; chmod 755 tree/DEBIAN/postinst
  dpkg-deb --root-owner-group -Znone --build tree "skep_$2_$(dpkg --print-architecture).deb"; rm -r tree
}"#;

/// Hosts with the old program: `host1` has it from `node add`, and `host2` runs it without systemd. In the long run,
/// `host3` has its package, and all are managers. The laptop has the programs `new` and `dying`, and their packages 2 and 3.
fn old_swarm() -> Site {
    let site = Site::new(if is_long() { 3 } else { 2 }, true);
    let (laptop, home) = (&site.laptop, site.laptop.path("").display().to_string());
    let older =
        std::env::var_os("SKEP_TEST_OLDER_BINARY").map_or_else(|| laptop.path("bin/skep"), PathBuf::from);
    std::fs::copy(older, laptop.path("old")).unwrap();
    laptop.make_dying_program();
    laptop.run("cp bin/skep new; echo >> new").ok();
    let start = "/usr/bin/skep daemon --label kept=yes </dev/null >/run/server/daemon.log 2>&1";
    site.servers[1]
        .run(&format!(
            "cp {home}/old /usr/bin/skep; setsid -f {start}; until skep version; do sleep 0.1; done"
        ))
        .ok();
    if let Some(packaged) = site.servers.get(2) {
        laptop.run(&format!("{PACK}; pack old 1; pack new 2; pack dying 3")).ok();
        packaged.run(&format!("dpkg --install {home}/skep_1_*.deb")).ok();
    }
    laptop.run(&format!("skep node add --binary old $(seq -f root@host%g {})", site.servers.len())).ok();
    site
}

/// The containers of all hosts, with their processes.
fn containers(site: &Site) -> Vec<String> {
    site.servers
        .iter()
        .map(|it| it.run("skep inspect -f '{{.Id}} {{.State.Pid}}' $(skep ps -q)").ok())
        .collect()
}

fn assert_all_run(site: &Site, program: &str, package: &str) {
    let program = site.laptop.path(program).display().to_string();
    for server in &site.servers {
        let same = format!("cmp {program} /proc/$(cat /run/skep/skep.pid)/exe; cmp {program} /usr/bin/skep");
        assert_eq!(server.run(&format!("{same}; find /usr/bin/ -name '.skep*'")).ok(), "");
    }
    assert!(site.servers[1].run("skep info").ok().contains("kept=yes"));
    if let Some(packaged) = site.servers.get(2) {
        assert_eq!(packaged.run("dpkg-query -W -f '${Version}' skep; dpkg --verify skep").ok(), package);
    }
    let labels = site.laptop.run("skep node inspect -f '{{json .Spec.Labels}}' $(skep node ls -q)").ok();
    assert!(labels.lines().all(|line| ["{}", r#"{"skep.promotable":"true"}"#].contains(&line)), "{labels}");
    assert_eq!(site.laptop.run("skep config ls -q").ok(), "");
}

fn has_raised(site: &Site) -> bool {
    site.servers.iter().any(|server| server.host.daemon_log().contains(RAISED))
}

#[test]
fn one_command_upgrades_a_swarm_under_load() {
    let site = old_swarm();
    // A newer client does not deploy through a daemon of 0.6.0.
    let targets = site.deploy_with("./old");
    let (before, nodes) = (containers(&site), site.nodes());
    let load = Load::start(&site.switch.namespace(), &targets, 100);

    let package = if is_long() { "--binary skep_3_*.deb" } else { "" };
    let said = fail_after_a_rival(&site, &format!("skep swarm upgrade --binary dying {package}"));
    assert!(
        ["It runs the old one again", "out of order", "no node was upgraded"]
            .iter()
            .all(|it| said.contains(it)),
        "{said}"
    );
    assert_all_run(&site, "old", "1");

    if is_long() {
        stops_halfway_and_goes_back(&site);
        let is_held = || assert!(!has_raised(&site), "the format was raised before the end");
        assert!(
            site.interrupt_at_each_step("skep swarm upgrade --binary new --binary skep_2_*.deb", is_held)
                >= 6
        );
    } else {
        println!("{}", site.laptop.run("skep swarm upgrade --binary new").ok());
    }
    let had_older_format =
        std::env::var_os("SKEP_TEST_OLDER_BINARY").is_some() && OLDEST_LIVE_FORMAT < FORMAT;
    until("the swarm has this version's format", || (has_raised(&site) == had_older_format).then_some(()));
    // The addresses are public, so the traffic is encrypted. With the new format, that work leaves the daemons.
    let has_left =
        "grep -q skep-wg-vx /proc/net/dev || ! grep -q skep-seal /proc/$(cat /run/skep/skep.pid)/task/*/comm";
    site.servers
        .iter()
        .for_each(|it| until("WireGuard runs by itself", || (it.run(has_left).code == 0).then_some(())));
    let answered = load.answered();
    until("more requests are answered", || (load.answered() > answered + 100).then_some(()));
    println!("{} requests a second", load.stop());
    assert_all_run(&site, "new", "2");
    assert_eq!((containers(&site), site.nodes()), (before, nodes));
    site.laptop.run("test -s .config/skep/backups/$(ls .config/skep/backups | head -n 1)").ok();
    hosts_reboot_in_turn(&site);
}

/// Runs an upgrade twice. The first hangs in its upload and keeps other commands out, until its computer falls asleep. The second
/// takes over then, and fails. Returns what that one has said.
fn fail_after_a_rival(site: &Site, upgrade: &str) -> String {
    let (laptop, server) = (&site.laptop, &site.servers[0]);
    let slow = "touch /run/server/uploaded; until [ -e /run/server/go ]; do sleep 0.1; done";
    server.run(&format!("cd /usr/bin; rm sync; printf '#!/bin/sh\\n{slow}\\n' > sync; chmod 755 sync")).ok();
    let mut first = laptop.command(&format!("exec {upgrade}"));
    let first = first.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    until("the upload hangs", || server.host.path("uploaded").exists().then_some(()));
    for line in [upgrade, "skep node reboot --force host1"] {
        let said = laptop.run(line).failed();
        let holder = format!("skep swarm upgrade (process {} on ", first.id());
        assert!([&holder, "is at work", "Nothing was changed."].iter().all(|it| said.contains(it)), "{said}");
    }
    laptop.run(&format!("kill -STOP {}", first.id())).ok();
    server.run("touch /run/server/go").ok();
    let second = laptop.run(upgrade).failed();
    laptop.run(&format!("kill -CONT {}", first.id())).ok();
    let first = first.wait_with_output().unwrap();
    let said = String::from_utf8_lossy(&first.stderr);
    assert!(!first.status.success() && said.contains("another command has taken over"), "{said}");
    second
}

/// The daemon dies on a host that is not the first. Those before it go back with the old binary.
fn stops_halfway_and_goes_back(site: &Site) {
    let said = site.laptop.run("skep swarm upgrade --binary new").failed();
    assert!(said.contains("host3: Skep was installed there from the package"), "{said}");
    let said = site.laptop.run("skep swarm upgrade --binary new --binary skep_3_*.deb").failed();
    assert!(
        said.contains("root@host3: the daemon does not start") && said.contains("keeps its data format"),
        "{said}"
    );
    assert!(site.laptop.run("skep node inspect host1").ok().contains("skep.upgrade") && !has_raised(site));
    site.laptop.run("skep swarm upgrade --binary old --binary skep_1_*.deb").ok();
    assert_all_run(site, "old", "1");
}

fn hosts_reboot_in_turn(site: &Site) {
    let said = site.laptop.run("skep node reboot --all --force").failed();
    assert!(said.contains("host2: its daemon would not start again"), "{said}");
    let database = "--mount src=db,dst=/db --constraint node.hostname==host1 skep/whoami";
    site.laptop.run(&format!("skep service create --name db {database}")).ok();
    site.laptop.run("skep service create --name agent --mode global skep/whoami").ok();
    let said = site
        .laptop
        .run("skep node update --availability pause host1; skep node reboot --force host1")
        .failed();
    for service in ["agent", "db"] {
        assert!(
            said.contains(&format!("{service}: host1 is paused, so it would not start there again")),
            "{said}"
        );
    }
    site.laptop
        .run("skep node update --availability active host1; skep node update --availability pause host2")
        .ok();
    site.laptop.run("skep service rm agent").ok();
    let nodes = site.nodes();
    let rebooted: &[Server] = if is_long() {
        let unit = site.servers[0].host.path("units/skep.service");
        let stop =
            "pid=$(cat /run/skep/skep.pid); kill $pid; while [ -e /proc/$pid/exe ]; do sleep 0.1; done";
        let enable = "systemctl enable skep; systemctl start skep";
        let text = std::fs::read(unit).unwrap();
        std::fs::write(site.servers[1].host.path("units/skep.service"), text).unwrap();
        site.servers[1].run(&format!("{stop}; {enable}")).ok();
        until("it is back", || (site.nodes() == nodes).then_some(()));
        site.laptop
            .run("skep service update --constraint-rm node.hostname==host1 db; skep swarm update --autolock")
            .ok();
        // As an interrupted upgrade leaves a manager.
        site.servers[2]
            .run("until grep -q Locked /var/lib/skep/swarm.keys; do sleep 0.1; done; systemctl restart skep")
            .ok();
        let said = site.laptop.run("skep swarm upgrade --binary new --binary skep_2_*.deb").ok();
        assert!(said.contains("host3: unlocked"), "{said}");
        until("it is back", || (site.nodes() == nodes).then_some(()));
        println!("{}", site.laptop.run("skep node reboot --all").ok());
        &site.servers
    } else {
        println!("{}", site.laptop.run("skep node reboot --ssh root@host1,root@host2 --force host1").ok());
        &site.servers[..1]
    };
    assert_eq!(site.nodes(), nodes);
    let boots = rebooted.iter().map(|it| std::fs::read_to_string(it.host.path("boots")).unwrap());
    let mut times: Vec<String> =
        boots.flat_map(|it| it.lines().map(str::to_owned).collect::<Vec<_>>()).collect();
    times.sort_by_key(|line| line.split(' ').nth(1).map(str::to_owned));
    let order: String = times.iter().filter_map(|line| line.split(' ').next()).collect();
    assert_eq!(order, "downup".repeat(rebooted.len()));
    let placed = "skep service ps -f desired-state=running --format '{{.Node}} {{.CurrentState}}' db";
    assert!(site.laptop.run(placed).ok().starts_with("host1 Running"));
}
