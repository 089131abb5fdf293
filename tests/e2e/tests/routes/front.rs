//! Other people's programs in front of routes: oauth2-proxy and HAProxy.

use std::fs;
use std::process::{Child, Command};

use skep_harness::{Cluster, Host, until, workspace};

use super::clients::Visitor;

const HEALTH: &str = "/.well-known/skep/health";

struct Haproxy(Child);

impl Drop for Haproxy {
    fn drop(&mut self) {
        drop((self.0.kill(), self.0.wait()));
    }
}

#[test]
fn chromium_signs_in_at_oauth2_proxy() {
    let host = Host::started();
    host.import_busybox("local");
    // The password is "secret".
    fs::write(host.path("users"), "ann:{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ=\n").unwrap();
    let loader = if cfg!(target_arch = "x86_64") {
        "/lib64/ld-linux-x86-64.so.2"
    } else {
        "/lib/ld-linux-aarch64.so.1"
    };
    let file = format!(
"services:
  web:
    image: skep/whoami
    x-skep:
      http:
        url: shop.localhost
        forward_auth: {{url: http://auth.internal/oauth2/auth, sign_in: /oauth2/sign_in, headers: X-Auth-Request-User}}
        rate_limit: 100/s
        compress: true
        buffer: true
        redirect_patterns: {{from: /old$$, to: /new, status: 302}}
  auth:
    image: local
    pull_policy: never
    volumes: ['{}:/oauth2-proxy:ro', '{}:/users:ro', '{loader}:{loader}:ro']
    command: /oauth2-proxy --http-address=:4180 --reverse-proxy --set-xauthrequest --htpasswd-file=/users --provider=github
      --client-id=x --client-secret=x --email-domain=* --cookie-secret=0123456789abcdef
    x-skep: {{http: [shop.localhost/oauth2, {{url: http://auth.internal, internal: true}}]}}",
        workspace().join("target/current-clients/bin/oauth2-proxy").canonicalize().unwrap().display(),
        host.path("users").display()
    );
    host.skep(&["swarm", "init"]);
    host.skep_with_input(&["stack", "deploy", "-c", "-", "shop"], &file).ok();
    let visitor = Visitor::of(&host, &host);
    visitor.sees(&host, "https://shop.localhost/", "location: /oauth2/sign_in?rd=%2F");
    let moved = visitor.get(&host, "https://shop.localhost/old", &["-u", "ann:secret"]);
    assert!(
        moved.starts_with("HTTP/2 302") && moved.contains("location: https://shop.localhost/new"),
        "{moved}"
    );
    visitor.browse("sign-in.js");

    host.skep(&["service", "rm", "shop_auth"]).ok();
    visitor.sees(&host, "https://shop.localhost/", "HTTP/2 503");
    let why = host.skep(&["why", "https://shop.localhost/"]).out;
    assert!(why.contains("the forward_auth of shop.localhost cannot approve requests"), "{why}");
}

#[test]
fn behind_haproxy_clients_keep_their_address_and_no_request_fails_through_a_drain() {
    let mut cluster = Cluster::new(1, 2);
    let [front, outside] = [8, 9].map(|number| Host::on(cluster.switch(), number));
    let address = |host: &Host| host.namespaces().address().to_string();
    let server = |number: u8| {
        let version =
            ["send-proxy", "send-proxy-v2", "send-proxy-v2 proxy-v2-options crc32c"][usize::from(number)];
        format!(
            "  server host{number} {}:443 {version} check port 80 check-send-proxy inter 200ms\n",
            address(cluster.host(number))
        )
    };
    let settings = format!(
        "global\n  maxconn 100\n  log stderr format raw daemon\ndefaults\n  mode tcp\n  log global\n  option dontlog-normal\n  timeout connect 5s\n  \
         timeout client 90s\n  timeout server 90s\nlisten https\n  bind :443\n  option httpchk GET {HEALTH}\n{}",
        [0, 1, 2].map(server).concat()
    );
    fs::write(front.path("haproxy.cfg"), settings).unwrap();
    let manager = cluster.host(0);
    manager.skep(&["swarm", "update", "--proxy-protocol-from", &address(&front)]).ok();
    let file = "services: {web: {image: skep/whoami, stop_grace_period: 2s, deploy: {replicas: 3}, x-skep: {http: shop.internal}}}";
    manager.skep_with_input(&["stack", "deploy", "-c", "-", "shop"], file).ok();
    let visitor = Visitor::of(&outside, manager);
    (0..3).for_each(|number| visitor.sees(cluster.host(number), "https://shop.internal/", "Hostname"));
    let mut haproxy = Command::new("haproxy");
    front.enter(
        haproxy
            .args(["-db", "-f"])
            .arg(front.path("haproxy.cfg"))
            .stderr(fs::File::create(front.path("log")).unwrap()),
    );
    let _haproxy = Haproxy(haproxy.spawn().unwrap());

    let mut load = visitor.load("shop.internal", &[&front, &front, &front]);
    for _ in 0..6 {
        let answer =
            visitor.get(&front, "https://shop.internal/headers", &["-H", "X-Forwarded-For: 192.0.2.1"]);
        assert!(answer.contains(&format!("X-Forwarded-For: {}\n", address(&outside))), "{answer}");
    }
    manager.skep(&["node", "drain", "host2"]).ok();
    until("HAProxy leaves the node out", || {
        fs::read_to_string(front.path("log")).unwrap().contains("host2 is DOWN").then_some(())
    });
    load.assert_flawless();
    load.assert_flawless();
    cluster.host_mut(2).kill_everything();
    load.assert_flawless();
    drop(load);

    cluster.host_mut(1).kill_daemon();
    until("a node without its daemon fails the check", || {
        cluster.host(1).get(80, HEALTH).ok().filter(|it| it.status == 503)
    });
    assert_eq!(cluster.host(0).get(80, HEALTH).unwrap().status, 200);
}
