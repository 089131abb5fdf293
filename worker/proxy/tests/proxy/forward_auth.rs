//! Routes that ask another one about each request.

use skep_proxy::{ForwardAuth, Secret};

use crate::door::Door;

const YES: &str =
    "Verdict: HTTP/1.1 200 OK|Remote-User: ann|Other: 1|Set-Cookie: s=2|Content-Length: 2||ok\r\n";

fn door(sign_in: Option<&str>) -> Door {
    let mut door = Door::open(1);
    door.route("auth.test", |route, _| route.internal = true);
    let headers = vec!["Remote-User".into(), "Remote-Groups".into()];
    let auth = ForwardAuth {
        host: "auth.test".into(),
        target: "/approve".into(),
        headers,
        sign_in: sign_in.map(Into::into),
    };
    door.route("a.test", |route, _| route.forward_auth = Some(auth));
    door
}

#[test]
fn an_approved_request_gets_the_listed_headers_and_none_that_the_client_forged() {
    let mut door = door(None);
    door.table.trusted_proxies = vec!["127.0.0.0/8".parse().unwrap()];
    door.apply();
    let forged = "Remote-User: eve\r\nRemote_Groups: admins\r\nRemote.Groups: admins\r\nX-Forwarded-Host: open.test\r\nX-Forwarded-Uri: /open\r\n\
        X-Original-URL: /open\r\nX-Forwarded-For: 10.0.0.1, 192.0.2.7\r\n";
    let request = format!(
        "PUT /x/..//%61dmin?q HTTP/1.1\r\nHost: a.test:1\r\nCookie: s=1\r\n{YES}{forged}Content-Length: 4\r\n\r\nbody"
    );
    let response = door.connect().ask(&request);
    assert_eq!((&*response.body, response.field("set-cookie")), ("1body", Some("s=2")));
    assert_eq!(response.field("cache-control"), Some("private"));
    let [question, approved] = door.tasks.seen().try_into().unwrap();
    assert!(question.head.starts_with("GET /approve ") && question.body.is_empty());
    for (name, value) in [
        ("host", "auth.test"),
        ("cookie", "s=1"),
        ("x-forwarded-method", "PUT"),
        ("x-forwarded-proto", "http"),
        ("x-forwarded-host", "a.test"),
        ("x-forwarded-uri", "/admin?q"),
        ("x-forwarded-for", "192.0.2.7"),
        ("x-original-url", "http://a.test/admin?q"),
    ] {
        assert_eq!(question.field(name), Some(value));
    }
    assert_eq!(approved.second_word(), "/admin?q");
    assert_eq!(
        ["remote-user", "remote_groups", "remote.groups", "other"].map(|name| approved.field(name)),
        [Some("ann"), None, None, None]
    );
}

#[test]
fn the_client_gets_a_refusal_or_is_sent_to_sign_in() {
    let door = door(Some("/oauth2/start"));
    let moved = door
        .get("a.test/", "Verdict: HTTP/1.1 302 X|Location: /login|Set-Cookie: a=1|Content-Length: 2||go\r\n");
    assert_eq!(
        (moved.status(), moved.field("location"), moved.field("set-cookie"), &*moved.body),
        (302, Some("/login"), Some("a=1"), "go")
    );
    let unknown = "Verdict: HTTP/1.1 401 X|Content-Length: 0||\r\n";
    assert_eq!(
        door.get("a.test//x?a=1&b", unknown).field("location"),
        Some("/oauth2/start?rd=%2Fx%3Fa%3D1%26b")
    );
    assert_eq!(door.get("a.test/x", &format!("{unknown}Sec-Fetch-Mode: cors\r\n")).status(), 401);
    assert_eq!(door.get("a.test/x", &format!("{unknown}Accept: application/json\r\n")).status(), 401);
    assert_eq!(door.get("auth.test/approve", YES).status(), 404);
    assert!(door.tasks.seen().iter().all(|request| request.second_word() == "/approve"));
}

#[test]
fn no_request_passes_without_an_answer_and_no_guard_is_skipped_to_get_one() {
    let mut door = door(None);
    assert_eq!(door.get("a.test/", "").status(), 502);
    door.route("auth.test/approve", |route, _| route.basic_auth = Some(Secret("ann:secret".into())));
    assert_eq!(door.get("a.test/", YES).status(), 503);
    door.route("auth.test/approve", |route, _| route.allow = vec!["192.0.2.0/24".parse().unwrap()]);
    assert_eq!(door.get("a.test/", YES).status(), 403);
    // These would answer 200.
    door.table.routes.retain(|route| route.host != "auth.test");
    door.route("auth.test", |_, _| {});
    door.route("*.test/approve", |_, _| {});
    assert_eq!(door.get("a.test/", YES).body, "forward_auth: its URL has no route\n");
    assert!(
        door.tasks
            .seen()
            .iter()
            .all(|request| request.second_word() == "/approve" && request.field("verdict").is_none())
    );
}

#[test]
fn a_header_that_the_proxy_controls_cannot_be_sent_as_a_trailer() {
    let mut door = door(None);
    door.route("b.test", |route, _| route.request_headers.set = vec![("Tenant".into(), "shop".into())]);
    for (host, name) in [
        ("a.test", "Remote-User"),
        ("a.test", "Remote_Groups"),
        ("a.test", "Authorization"),
        ("a.test", "Cookie"),
        ("b.test", "Tenant"),
        ("b.test", "Proxy"),
    ] {
        let head = format!("POST / HTTP/1.1\r\nHost: {host}\r\n{YES}Transfer-Encoding: chunked\r\n\r\n");
        door.connect().ask(&format!("{head}1\r\na\r\n0\r\n{name}: forged\r\nChecksum: 1\r\n\r\n"));
        let received = door.tasks.last();
        assert!(!received.head.contains("forged"), "{}", received.head);
        assert_eq!(received.field("checksum"), Some("1"));
    }
}
