//! Certificates, and a client that others wrote.

use std::process::Command;

use skep_proxy::Problem;

use crate::door::Door;

#[test]
fn the_name_chooses_the_certificate_and_each_request_its_route() {
    let mut door = Door::open(1);
    door.certify(&["a.test"]);
    door.certify(&["*.b.test"]);
    for host in ["a.test", "*.b.test"] {
        door.route(host, |route, _| route.tls = true);
    }
    let location = format!("https://a.test:{}/x?y", door.proxy.https_address().port());
    assert_eq!(door.get("a.test/x?y", "").field("location"), Some(&*location));
    assert_eq!(door.tls("a.test").get("a.test/", "").status(), 200);
    assert_eq!(door.tasks.last().field("x-forwarded-proto"), Some("https"));
    let mut wire = door.tls("x.b.test");
    assert_eq!(["x.b.test/", "y.b.test/", "a.test/"].map(|url| wire.get(url, "").status()), [200, 200, 421]);
    let mut unknown = door.tls("c.test");
    unknown.send("GET / HTTP/1.1\r\nHost: a.test\r\n\r\n");
    assert!(unknown.is_closed());
    door.route("plain.b.test", |_, _| {});
    assert_eq!(wire.get("plain.b.test/", "").status(), 404);
}

#[test]
fn a_bad_certificate_is_reported_and_harms_no_other() {
    let mut door = Door::open(1);
    let (bad, good) = (door.certify(&["b.test"]), door.certify(&["a.test", "*.a.test"]));
    door.table.certificates[0].key = good.key.clone();
    let problems = door.route("a.test", |route, _| route.tls = true);
    let reason =
        "the private key does not belong to the first certificate: the site's own must be first".into();
    assert_eq!(problems, [Problem::Certificate { names: bad.names, reason }]);
    assert_eq!(door.tls("a.test").get("a.test/", "").status(), 200);
    assert!(!format!("{:?}", door.table).contains("PRIVATE"));
}

#[test]
fn curl_sends_and_gets_large_bodies_in_both_versions() {
    let mut door = Door::open(1);
    let large = "0123456789abcdefg".repeat(300_000);
    std::fs::write(door.directory.path().join("root"), door.certify(&["a.test"]).chain).unwrap();
    std::fs::write(door.directory.path().join("body"), &large).unwrap();
    door.route("a.test", |route, _| route.tls = true);
    let port = door.proxy.https_address().port();
    for version in ["1.1", "2"] {
        let arguments = format!(
            "-q -sS -m 60 --noproxy * --cacert root --http{version} --data-binary @body -w %{{http_version}} \
             --resolve a.test:{port}:127.0.0.1 https://a.test:{port}/"
        );
        let output =
            Command::new("curl").args(arguments.split(' ')).current_dir(&door.directory).output().unwrap();
        let said = String::from_utf8_lossy(&output.stderr);
        assert!(output.stdout == format!("1{large}{version}").as_bytes(), "HTTP/{version}: {said}");
    }
}

#[test]
fn tasks_can_be_reached_with_tls_in_both_versions() {
    // The task is another proxy, whose certificate the first one does not know.
    let (mut door, mut task) = (Door::open(1), Door::open(1));
    task.certify(&["a.test"]);
    task.route("a.test", |route, _| route.tls = true);
    for http2 in [false, true] {
        door.route("a.test", |_, forward| {
            (forward.tls, forward.h2c, forward.port) = (true, http2, task.proxy.https_address().port())
        });
        let mut wire = door.connect();
        assert_eq!(["a", "b"].map(|body| wire.post("/?q=\"", body).body), ["1a", "1b"]);
        assert_eq!(task.tasks.last().field("x-forwarded-proto"), Some("https"));
    }
    door.route("a.test", |_, forward| (forward.tls, forward.port) = (true, task.proxy.http_address().port()));
    assert!(door.get("a.test/", "").body.contains("the TLS handshake failed"));
}
