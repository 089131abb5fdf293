//! Tests that Skep's entry in firewalld's permanent configuration is never in the operator's way.

use skep_harness::{Server, until};

use super::site::Site;

const BUS: &str = r#"mkdir /run/dbus
echo '<busconfig><listen>unix:path=/run/dbus/system_bus_socket</listen><policy context="default"><allow user="*"/><allow own="*"/>
  <allow send_destination="*"/><allow receive_sender="*"/></policy></busconfig>' > /run/bus.conf
dbus-daemon --fork --config-file=/run/bus.conf
rm -rf /etc/firewalld/zones
mkdir /etc/firewalld/zones"#;
const START: &str = "setsid -f sh -c 'echo $$ > /run/firewalld.pid; exec firewalld --nofork --nopid' </dev/null >/dev/null 2>&1";
const TRUSTED: &str = "/etc/firewalld/zones/trusted.xml";
const TURN_OFF: &str =
    r#"mkdir -p /etc/skep; echo '{"firewall": "off"}' > /etc/skep/daemon.json; systemctl restart skep"#;
const ADD_OWN_ZONE: &str =
    r#"echo '<zone target="ACCEPT"><interface name="sk+"/></zone>' > /etc/firewalld/zones/own.xml"#;

pub(super) fn start_firewalld(server: &Server) {
    server.run(BUS).ok();
    server.run(START).ok();
    until_state(server, "running");
}

fn until_state(server: &Server, state: &str) {
    let has_state = || server.run("firewall-cmd --state 2>&1").out.lines().any(|line| line == state);
    until(&format!("firewalld is in the state {state}"), || has_state().then_some(()));
}

fn stop_firewalld(server: &Server) {
    server.run("kill $(cat /run/firewalld.pid)").ok();
    until_state(server, "not running");
}

fn until_entry(server: &Server, is_wanted: bool) {
    let has_entry = || server.run(&format!("grep -F '\"sk+\"' {TRUSTED}")).code == 0;
    until("the zone trusted is up to date", || (has_entry() == is_wanted).then_some(()));
}

fn node_with_firewalld() -> Site {
    let site = Site::new(1, false);
    start_firewalld(&site.servers[0]);
    site.laptop.run("skep node add root@host1").ok();
    until_entry(&site.servers[0], true);
    site
}

#[test]
fn the_entry_gives_way_to_a_zone_of_the_operator() {
    let site = node_with_firewalld();
    // A daemon without containers removes all its rules when it stops.
    site.deploy();
    let server = &site.servers[0];
    let zone_after_reload =
        || server.run("firewall-cmd -q --reload; firewall-cmd --get-zone-of-interface=sk+").ok();
    server.run(ADD_OWN_ZONE).ok();
    until_entry(server, false);
    assert_eq!(zone_after_reload(), "own\n");

    server.run("rm /etc/firewalld/zones/own.xml").ok();
    until_entry(server, true);
    server.run("systemctl stop skep").ok();
    assert_eq!(zone_after_reload(), "trusted\n", "it needs no daemon");

    // As at boot, firewalld starts first. This time the entry has lost its mark.
    server.run(&format!("sed -i /description/d {TRUSTED}")).ok();
    server.run(ADD_OWN_ZONE).ok();
    stop_firewalld(server);
    server.run(START).ok();
    until_state(server, "failed");
    server.run("systemctl start skep").ok();
    until_state(server, "running");
    assert_eq!(server.run("firewall-cmd --get-zone-of-interface=sk+").ok(), "own\n");
    server.run("firewall-cmd --query-port=443/tcp").ok();
}

#[test]
fn the_advice_of_doctor_works() {
    let site = node_with_firewalld();
    let server = &site.servers[0];
    let findings = || server.run("skep doctor").out;
    server.run("firewall-cmd --reload; firewall-cmd --permanent --zone=internal --change-interface=sk+; firewall-cmd --reload").ok();
    let said = findings();
    assert!(said.contains("zone internal may keep containers from reaching other hosts"), "{said}");
    server.run(said.lines().find_map(|line| line.split_once("for that zone, or run: ")).unwrap().1).ok();
    assert!(!findings().contains("may keep containers"));

    stop_firewalld(server);
    server.run(&format!("echo '<zone>' > /etc/firewalld/zones/own.xml; {START}")).ok();
    until_state(server, "failed");
    assert!(findings().contains("firewalld runs without your settings\n"));

    server.run(TURN_OFF).ok();
    until("the containers are blocked", || {
        findings().contains("without your settings, and blocks the containers' traffic").then_some(())
    });
}

#[test]
fn a_damaged_file_does_not_keep_the_links_trusted() {
    let site = node_with_firewalld();
    let server = &site.servers[0];
    // A daemon without containers removes all its rules when it stops.
    site.deploy();
    let trusted = || server.run("firewall-cmd --zone=trusted --list-interfaces").ok();
    assert_eq!(trusted(), "sk+\n");
    server.run(&format!("sed -i 's,</zone>,,' {TRUSTED}")).ok();
    server.run(TURN_OFF).ok();
    until("the links are no longer trusted", || (trusted() == "\n").then_some(()));
    until("doctor names the file", || server.run("skep doctor").out.contains("trusted.xml").then_some(()));
}

#[test]
fn firewalld_knows_that_the_entry_is_gone() {
    let site = node_with_firewalld();
    let server = &site.servers[0];
    server.run("firewall-cmd --reload; skep swarm leave --force").ok();
    assert_eq!(server.run("firewall-cmd --permanent --zone=trusted --list-interfaces").ok(), "\n");
    assert_eq!(server.run("find /etc/firewalld/zones -name 'trusted*'").ok(), "");
}

#[test]
fn only_our_own_entry_is_removed() {
    let site = node_with_firewalld();
    let server = &site.servers[0];
    let add = |what: &str| server.run(&format!("firewall-cmd --permanent --zone=trusted --add-{what}")).ok();
    let zone = || server.run(&format!("cat {TRUSTED}")).ok();
    server.run("firewall-cmd --reload").ok();
    add("source=192.0.2.0/24");
    stop_firewalld(server);
    server.run("skep swarm leave --force").ok();
    assert!(zone().contains("192.0.2.0/24") && !zone().contains("sk+"), "{}", zone());

    server.run(START).ok();
    until_state(server, "running");
    add("interface=sk+");
    let before = zone();
    server.run("skep swarm init; skep swarm leave --force").ok();
    assert_eq!(zone(), before);
}
