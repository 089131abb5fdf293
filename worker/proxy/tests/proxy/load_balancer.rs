//! Life behind a load balancer: the PROXY protocol, and the health path.

use crate::door::Door;
use crate::wire::wait_until;

const HEALTH: &str = "GET /.well-known/skep/health HTTP/1.0\r\n\r\n";

#[test]
fn only_a_named_load_balancer_may_name_the_client() {
    let mut door = Door::open(1);
    let request = "PROXY TCP4 192.0.2.7 192.0.2.1 4000 80\r\nGET / HTTP/1.1\r\nHost: a.test\r\nX-Forwarded-For: 10.0.0.1\r\n\r\n";
    assert_eq!(door.connect().ask(request).status(), 400);
    door.table.proxy_protocol_from = vec!["127.0.0.1/32".parse().unwrap()];
    door.route("a.test", |route, _| route.allow = vec!["192.0.2.7/32".parse().unwrap()]);
    assert_eq!(door.connect().ask(request).status(), 200);
    assert_eq!(door.tasks.last().field("x-forwarded-for"), Some("192.0.2.7"));
    assert_eq!(door.get("a.test/", "X-Forwarded-For: 192.0.2.7\r\n").status(), 403);
}

#[test]
fn the_health_path_needs_no_host_and_fails_for_a_reason_or_without_the_daemon() {
    let mut door = Door::open(1);
    door.table.unhealthy = Some("drained".into());
    door.apply();
    let response = door.connect().ask(HEALTH);
    assert_eq!(
        (response.status(), &*response.body, door.get("a.test/", "").status()),
        (503, "drained\n", 200)
    );
    assert_eq!(door.get("a.test/", "").field("connection"), None);
    door.table.trusted_proxies = vec!["127.0.0.1/32".parse().unwrap()];
    door.apply();
    assert_eq!(door.get("a.test/", "").field("connection"), Some("close"));
    door.table.unhealthy = None;
    let is_healthy = |door: &Door| door.connect().ask(HEALTH).status() == 200;
    wait_until("it is healthy", || door.apply().is_empty() && is_healthy(&door));
    wait_until("it misses the daemon", || !is_healthy(&door));
    assert_eq!(door.connect().ask("GET / HTTP/1.0\r\n\r\n").status(), 400);
}

#[test]
fn a_handshake_needs_no_name_behind_a_load_balancer() {
    let mut door = Door::open(1);
    door.certify(&["a.test", "127.0.0.1"]);
    door.route("a.test", |route, _| route.tls = true);
    let mut nameless = door.tls("127.0.0.1");
    nameless.send(HEALTH);
    assert!(nameless.is_closed());
    door.table.trusted_proxies = vec!["127.0.0.1/32".parse().unwrap()];
    door.apply();
    assert_eq!(door.tls("127.0.0.1").get("a.test/", "").status(), 200);
}
