//! Which route a request gets, and what the route does.

use skep_proxy::{Action, Problem, RedirectPattern, check_route};

use crate::door::Door;
use crate::wire::wait_until;

#[test]
fn the_host_and_the_longest_prefix_of_whole_segments_choose_the_route() {
    let mut door = Door::open(1);
    for url in ["a.test", "a.test/api", "a.test/api/v2/", "*.b.test", "X.b.test/only"] {
        door.route(url, |route, _| route.response_headers.set = vec![("Route".into(), url.into())]);
    }
    for (url, route) in [
        ("A.Test.:80/apix", Some("a.test")),
        ("a.test/api?x=/v2", Some("a.test/api")),
        ("a.test/api/v2", Some("a.test/api/v2/")),
        ("a.test/api%2Fv2", Some("a.test")),
        ("a.test/x/..//%61pi/./y", Some("a.test/api")),
        ("x.b.test/only/1", Some("X.b.test/only")),
        ("x.b.test/other", Some("*.b.test")),
        ("b.test/", None),
        ("y.x.b.test/", None),
    ] {
        assert_eq!(door.get(url, "").field("route"), route, "{url}");
    }
    let unknown = door.get("c.test/", "");
    assert_eq!((unknown.status(), &*unknown.body), (404, "no route for c.test with this path\n"));
}

#[test]
fn the_task_gets_the_path_as_it_was_written_unless_that_could_be_another_route() {
    let mut door = Door::open(1);
    let odd = "/a/%2e%2E/%7eb%2fc/ä?q=%2e/../";
    door.get(&format!("a.test{odd}"), "");
    assert_eq!(door.tasks.last().second_word(), odd);
    door.route("a.test/api", |_, forward| forward.strip_prefix = true);
    for (sent, got) in [
        ("/fit/https://example.org/a%2fb%7e", "/fit/https://example.org/a%2fb%7e"),
        (odd, "/~b%2Fc/%C3%A4?q=%2e/../"),
        ("/../../x/.", "/x/"),
        ("/x//..%2fy", "/x/..%2Fy"),
        ("/api?q", "/?q"),
        ("//%61pi//x", "/x"),
        ("/api//x/%7e", "//x/%7e"),
    ] {
        door.get(&format!("a.test{sent}"), "");
        assert_eq!(door.tasks.last().second_word(), got);
    }
    assert_eq!(door.tasks.last().field("x-forwarded-prefix"), Some("/api"));
    assert_eq!(door.get("a.test/%%32e", "").status(), 400);
}

#[test]
fn redirects_and_maintenance_need_no_task() {
    let mut door = Door::open(1);
    let to = |url: &str, strip_prefix| Action::Redirect { url: url.into(), strip_prefix, status: None };
    door.route("www.a.test", |route, _| route.action = to("https://a.test/", false));
    door.route("a.test/old", |route, _| route.action = to("https://a.test/new", true));
    door.route("b.test", |route, _| route.action = Action::Maintenance { html: Some("<p>soon".into()) });
    door.route("c.test", |_, forward| forward.pool = "none".into());
    assert_eq!(door.get("www.a.test/x?y", "").field("location"), Some("https://a.test/x?y"));
    assert_eq!(door.get("a.test/old/x?y", "").field("location"), Some("https://a.test/new/x?y"));
    assert_eq!(door.get("a.test/old?y", "").field("location"), Some("https://a.test/new?y"));
    let page = door.get("b.test/", "");
    assert_eq!((page.status(), &*page.body), (503, "<p>soon"));
    assert_eq!(door.get("c.test/", "").body, "no task is ready\n");
    assert!(door.tasks.seen().is_empty());
}

#[test]
fn a_client_cannot_undo_the_headers_of_a_route() {
    let mut door = Door::open(1);
    door.route("a.test", |route, _| {
        route.request_headers.set = vec![("X-Set".into(), "ours".into()), ("Host".into(), "inner".into())];
        route.request_headers.remove = vec!["x-drop".into()];
        route.response_headers.remove = vec!["Server".into()];
    });
    let response = door.get("a.test/", "X-Set: theirs\r\nX-Drop: 1\r\nX_Set: 1\r\nConnection: x-set\r\n");
    let seen = door.tasks.last();
    let got = ["x-set", "x-drop", "host", "x-forwarded-host"].map(|name| seen.field(name));
    assert_eq!(got, [Some("ours"), None, Some("inner"), Some("a.test")]);
    assert_eq!([response.field("server"), seen.field("x_set")], [None, None]);
}

#[test]
fn an_invalid_route_is_reported_and_closed() {
    let mut door = Door::open(1);
    let framing = vec![("Content-Length".into(), "1".into())];
    let problems = door.route("a.test/admin", |route, _| route.request_headers.set = framing);
    let reason = check_route(&door.table.routes[1]).unwrap_err();
    assert_eq!(problems, [Problem::Route { id: "a.test/admin".into(), reason }]);
    assert_eq!([door.get("a.test/admin", "").status(), door.get("a.test/", "").status()], [503, 200]);
}

#[test]
fn the_access_log_is_escaped_and_bounded() {
    let mut door = Door::open(1);
    door.route("b.test", |route, _| route.access_log = true);
    let path = door.options.directory.join("access.log");
    let full = skep_proxy::limits::ACCESS_LOG_BYTES;
    std::fs::File::options().write(true).open(&path).unwrap().set_len(full).unwrap();
    door.get("a.test/", "");
    door.get("b.test/x?secret", "User-Agent: \"\\\u{9b}\r\n");
    wait_until("the line is written", || (1..full).contains(&path.metadata().unwrap().len()));
    let text = std::fs::read_to_string(&path).unwrap();
    let line: serde_json::Value = serde_json::from_str(&text).unwrap();
    assert!(text.is_ascii() && line["user_agent"] == "\"\\\u{9b}", "{text}");
    assert!(line["path"] == "/x" && line["status"] == 200 && line["task"] == "127.0.0.1", "{text}");
    assert_eq!(path.with_extension("log.1").metadata().unwrap().len(), full);
}

#[test]
fn the_first_pattern_that_matches_redirects_and_other_requests_go_on() {
    let mut door = Door::open(1);
    let pattern = |from: &str, to: &str, status| RedirectPattern { from: from.into(), to: to.into(), status };
    let patterns = vec![
        pattern(r"^http://a\.test/blog/(\d+)", "https://b.test/${1}x", Some(302)),
        pattern("/(blog|old)", "/old", None),
        pattern("^.*/go/(.*)", "/$1", None),
    ];
    door.route("a.test", |route, _| route.redirect_patterns = patterns);
    let temporary = Action::Redirect { url: "https://c.test".into(), strip_prefix: false, status: Some(307) };
    door.route("b.test", |route, _| route.action = temporary);
    for (url, status, location) in [
        ("a.test/blog/7?q", 302, Some("https://b.test/7x?q")),
        ("a.test/blog/x", 308, Some("http://a.test/old/x")),
        ("a.test//%62log/7", 302, Some("https://b.test/7x")),
        ("a.test/go//b.test", 308, Some("/b.test")),
        ("a.test/old", 200, None),
        ("b.test/", 307, Some("https://c.test/")),
        (&format!("a.test/blog/{}", "7".repeat(5000)), 414, None),
    ] {
        let response = door.get(url, "");
        assert_eq!((response.status(), response.field("location")), (status, location));
    }
}
