//! Tests certificates with Pebble, and with Knot as the DNS server.

use std::fs;
use std::net::Ipv4Addr;
use std::process::Command;

use serde_json::json;
use skep_harness::{Cluster, Host, eventually, until};

use super::clients::{Authority, Script, Visitor};

const FOREIGN: &str = "_acme-challenge.example.com. \"foreign\"";

fn deploy(host: &Host, routes: &str) {
    let file = format!(
        "services: {{web: {{image: skep/whoami, x-skep: {{http: [{routes}]}}}}}}\n{}",
        if routes.contains("certificate") { "secrets: {own: {external: true}}" } else { "" }
    );
    host.skep_with_input(&["stack", "deploy", "-c", "-", "shop"], &file).ok();
}

fn listed(host: &Host) -> String {
    host.skep(&["route", "ls", "--format", "{{.State}} {{.Issuer}} {{.ExpiresAt}} {{.Reason}}"]).out
}

/// Waits until this many routes are listed with the text.
fn lists(host: &Host, count: usize, text: &str) {
    eventually(|| Some(listed(host)).filter(|all| all.matches(text).count() != count).map_or(Ok(()), Err));
}

/// Starts both name servers on the host. The authority asks the one that lags.
fn with_dns<'h>(cluster: &Cluster, host: &'h Host, flags: &[&str]) -> (Script, Authority<'h>) {
    let primary = host.namespaces().address();
    let secondary = Ipv4Addr::from(u32::from(primary) + 1).to_string();
    let arguments = [host.path("").display().to_string(), primary.to_string(), secondary.clone()];
    let mut dns = Script::start(host, "dns_server.py", &arguments);
    assert_eq!(dns.counts(), json!([FOREIGN]));
    let flags: Vec<String> = ["--dns", &secondary].iter().chain(flags).map(ToString::to_string).collect();
    let authority = Authority::start(host, &flags);
    authority.serve(cluster.host(0), "dir");
    (dns, authority)
}

fn restart_leader(cluster: &mut Cluster) {
    let leader = cluster.leader();
    cluster.host_mut(leader).kill_daemon();
    cluster.host_mut(leader).start();
}

#[test]
fn with_pebble_and_knot_a_wildcard_is_issued_and_renewed_although_the_leader_dies() {
    let mut cluster = Cluster::new(3, 0);
    let outside = Host::on(cluster.switch(), 9);
    let (mut dns, authority) = with_dns(&cluster, &outside, &["--eab"]);
    let (address, manager) = (outside.namespaces().address(), cluster.host(0));
    let provider = |file: &str| {
        format!(
            "--acme-dns=provider=rfc2136,domain=example.com,domain=*.example.com,server={address},resolver={address},\
             key=skep,secret-file={}",
            outside.path(file).display()
        )
    };
    // Each mistake is named, and its correction is tried at once. The one key is not the other.
    manager.skep(&["swarm", "update", &provider("eab")]).ok();
    deploy(manager, "'*.example.com', example.com, shop.example.com, nas.home.example.com");
    lists(manager, 4, "set --acme-eab");
    manager
        .skep(&[
            "swarm",
            "update",
            &format!("--acme-eab=key=kid,secret-file={}", outside.path("eab").display()),
        ])
        .ok();
    lists(manager, 4, "check the key's name, algorithm and secret");
    authority.set("hold", true);
    manager.skep(&["swarm", "update", &provider("secret")]).ok();
    let mut before = String::new();
    for round in [1, 2] {
        if round == 2 {
            // A new leader asks at once when to renew.
            authority.set("hold", true);
            authority.renew(3);
            restart_leader(&mut cluster);
        }
        until("all are ordered, and one finalization is held", || {
            (authority.count("example.com") == 3 * round && authority.count("held") == round).then_some(())
        });
        assert_ne!(dns.counts(), json!([FOREIGN]));
        restart_leader(&mut cluster);
        before = until("all have a new certificate", || {
            let now = listed(cluster.host(0));
            let is_new = now.lines().zip(before.lines()).all(|(now, before)| now != before);
            (is_new && now.matches(&format!("ok {address}:14443")).count() == 4).then_some(now)
        });
        until("the TXT records are removed", || (dns.counts() == json!([FOREIGN])).then_some(()));
    }
    assert_eq!(
        ["order ", "renewal ", "renewal *.example.com"].map(|event| authority.count(event)),
        [3, 3, 1]
    );
    let visitor = Visitor { host: &outside, root: outside.path("issuer.pem") };
    for (node, name) in
        [(0, "any.example.com"), (1, "example.com"), (2, "shop.example.com"), (0, "nas.home.example.com")]
    {
        visitor.sees(cluster.host(node), &format!("https://{name}/"), "Hostname");
    }

    let manager = cluster.host(0);
    let reads =
        [&["info", "--format", "json"][..], &["audit"], &["events", "--since", "1h", "--until", "0s"]];
    let mut shown: String = reads.iter().map(|read| manager.skep(read).ok()).collect();
    assert!(shown.contains("rfc2136") && shown.contains("DNS providers"), "{shown}");
    shown.extend((0..3).map(|host| cluster.host(host).daemon_log()));
    for file in ["secret", "eab"] {
        assert!(!shown.contains(fs::read_to_string(outside.path(file)).unwrap().trim()), "{file}");
    }
}

#[test]
fn with_pebble_and_knot_a_hook_and_a_mock_of_cloudflare_prove_names_for_a_changing_account() {
    let cluster = Cluster::new(1, 0);
    let (manager, outside) = (cluster.host(0), Host::on(cluster.switch(), 9));
    let (mut dns, authority) = with_dns(&cluster, &outside, &[]);
    let address = outside.namespaces().address();
    let provider = |fields: &str, path: &str| {
        let file = outside.path("secret");
        format!(
            "--acme-dns={fields},url=http://{address}:8080/{path},resolver={address},secret-file={}",
            file.display()
        )
    };
    let cloudflare = provider("provider=cloudflare,domain=cloud.example.com", "v4");
    manager
        .skep(&[
            "swarm",
            "update",
            &cloudflare,
            &provider("provider=hook,user=skep,domain=example.com", "hook"),
        ])
        .ok();
    deploy(manager, "'*.cloud.example.com', cloud.example.com, nas.home.example.com");
    let visitor = Visitor { host: &outside, root: outside.path("issuer.pem") };
    for name in ["any.cloud.example.com", "cloud.example.com", "nas.home.example.com"] {
        visitor.sees(manager, &format!("https://{name}/"), "Hostname");
    }
    until("the TXT records are removed", || (dns.counts() == json!([FOREIGN])).then_some(()));

    manager.skep(&["swarm", "update", "--acme-email", "ops@example.com"]).ok();
    until("the new contact", || (authority.count("contact mailto:ops@example.com") == 1).then_some(()));
    assert_eq!(authority.count("account"), 1);
    authority.set("deactivate", true);
    manager.skep(&["route", "renew", "cloud.example.com"]).ok();
    until("a new account", || (authority.count("account") == 2).then_some(()));
}

#[test]
fn with_pebble_no_change_of_server_contact_or_certificate_fails_a_handshake() {
    let cluster = Cluster::new(1, 0);
    let (manager, hosts) = (cluster.host(0), [9, 10].map(|number| Host::on(cluster.switch(), number)));
    let records =
        ["shop", "new"].map(|name| format!("{name}.example.com={}", manager.namespaces().address()));
    let [real, staging] = hosts.each_ref().map(|host| Authority::start(host, &records));
    let mut openssl = Command::new("openssl");
    let request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=own -keyout own.key -out own.pem \
                   -addext subjectAltName=DNS:shop.example.com";
    assert!(
        openssl.args(request.split(' ')).current_dir(hosts[0].path("")).output().unwrap().status.success()
    );
    let read = |files: [&str; 2]| files.map(|file| fs::read_to_string(hosts[0].path(file)).unwrap()).concat();
    manager.skep_with_input(&["secret", "create", "own", "-"], &read(["own.pem", "own.key"])).ok();
    fs::write(hosts[0].path("trusted.pem"), read(["own.pem", "issuer.pem"])).unwrap();
    let (with_own, without) = ("{url: shop.example.com, certificate: own}", "shop.example.com");
    let email = |address: &str| drop(manager.skep(&["swarm", "update", "--acme-email", address]).ok());

    real.set("down", true);
    real.serve(manager, "dir");
    deploy(manager, with_own);
    let mut load = Visitor { host: &hosts[0], root: hosts[0].path("trusted.pem") }.load(without, &[manager]);
    deploy(manager, without);
    lists(manager, 1, "impaired secret own");
    load.assert_flawless();
    staging.serve(manager, "staging/dir");
    email("a@example.com");
    deploy(manager, "shop.example.com, new.example.com");
    lists(manager, 1, "clients do not trust the certificate of new.example.com");
    load.assert_flawless();
    real.set("down", false);
    real.serve(manager, "dir");
    lists(manager, 2, &format!("{}:14443", hosts[0].namespaces().address()));
    load.assert_flawless();
    real.set("down", true);
    staging.serve(manager, "staging/dir");
    deploy(manager, with_own);
    email("b@example.com");
    deploy(manager, without);
    load.assert_flawless();
    real.serve(manager, "dir");
    load.assert_flawless();
    assert_eq!([real.count("account"), real.count("order "), staging.count("order ")], [1, 2, 1]);

    // No public authority is asked for this name.
    manager.skep(&["swarm", "update", "--acme-directory", ""]).ok();
    deploy(manager, "shop.example.com, nas.lan");
    Visitor::of(&hosts[1], manager).sees(manager, "https://nas.lan/", "Hostname");
    load.assert_flawless();
}
