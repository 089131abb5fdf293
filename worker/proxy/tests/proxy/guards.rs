//! Who may use a route, and what tasks are told about clients.

use base64::prelude::{BASE64_STANDARD, Engine};
use skep_proxy::{Action, RateLimit, RedirectPattern, Secret, check_users};

use crate::door::Door;

const FORGED: &str = "X-Forwarded-For: 192.0.2.9, 192.0.2.1\r\nX_Forwarded_For: 1\r\n\
    X-Forwarded-Proto: https\r\nForwarded: for=1\r\nX-Real-Ip: 1\r\nProxy: 1\r\n";

#[test]
fn only_a_trusted_proxy_may_say_where_a_request_came_from() {
    let mut door = Door::open(1);
    door.route("b.test", |route, _| (route.allow, route.tls) = (vec!["192.0.2.1/32".parse().unwrap()], true));
    let origin = |door: &Door| {
        door.get("a.test/", FORGED);
        let names =
            ["x-forwarded-for", "x-forwarded-proto", "x-real-ip", "x_forwarded_for", "forwarded", "proxy"];
        names.map(|name| door.tasks.last().field(name).unwrap_or("-").to_owned()).join(" ")
    };
    assert_eq!(origin(&door), "127.0.0.1 http 127.0.0.1 - - -");
    assert_eq!(door.get("b.test/", FORGED).status(), 308);
    door.table.trusted_proxies = vec!["127.0.0.0/8".parse().unwrap()];
    door.apply();
    assert_eq!(origin(&door), "192.0.2.9, 192.0.2.1, 127.0.0.1 https 192.0.2.1 - for=1 -");
    assert_eq!(door.get("b.test/", FORGED).status(), 200);
    assert_eq!(door.get("b.test/", &format!("{FORGED}X-Forwarded-For: 192.0.2.2\r\n")).status(), 403);
}

#[test]
fn no_spelling_of_a_path_gets_around_a_guard() {
    let mut door = Door::open(1);
    door.route("a.test/admin", |route, _| route.allow = vec!["192.0.2.0/24".parse().unwrap()]);
    for path in ["/admin", "//admin/", "/x/../admin", "/%61dmin", "/x/%2e%2e/admin"] {
        assert_eq!(door.get(&format!("a.test{path}"), "").status(), 403, "{path}");
    }
    for path in
        ["/admin%2fx", "/x/..%2Fadmin", "/admin;x", "/x/..;/admin", "/x\\..\\admin", "/ADMIN/x", "/Admin;"]
    {
        assert_eq!(door.get(&format!("a.test{path}"), "").status(), 400, "{path}");
    }
    assert!(door.tasks.seen().is_empty());
    door.route("a.test/admin/public", |_, _| {});
    for path in ["/admin//public", "/admin/%70ublic", "/admin/x/../public"] {
        door.get(&format!("a.test{path}"), "");
        assert_eq!(door.tasks.last().second_word(), "/admin/public", "{path} as written is below /admin");
    }
    door.route("a.test/closed", |route, _| route.action = Action::Deny);
    assert_eq!(["a.test/closed/x", "a.test/closed%2fx"].map(|url| door.get(url, "").status()), [403, 400]);
}

#[test]
fn passwords_are_checked() {
    let mut door = Door::open(1);
    let hash = bcrypt::hash_with_result("a:b", 4).unwrap().format_for_version(bcrypt::Version::TwoY);
    let users = Secret(format!("# users\r\nann:{hash}\r\n\r\nbob:plain\r\n"));
    assert_eq!(door.route("a.test", |route, _| route.basic_auth = Some(users)), []);
    let status = |pair: &str| {
        door.get("a.test/", &format!("Authorization: Basic {}\r\n", BASE64_STANDARD.encode(pair))).status()
    };
    assert_eq!(["ann:a:b", "ann:a:b", "bob:plain"].map(status), [200; 3]);
    assert_eq!(
        ["ann:a", "eve:a:b", "bob:a:b", "ann:plain", &format!("ann:{hash}"), ""].map(status),
        [401; 6]
    );
    assert!(door.get("a.test/", "").field("www-authenticate").unwrap().starts_with("Basic realm="));
    let costly = format!("a:{}", hash.replace("$04$", "$31$"));
    for text in ["", "ann", "a:", "a:$apr1$x$y", "a:$2y$05$short", "a:1\na:2", &costly] {
        assert!(check_users(text).is_err(), "{text}");
    }
}

#[test]
fn a_challenge_is_answered_before_all_else() {
    let mut door = Door::open(1);
    door.table.challenges.insert("token".into(), "token.proof".into());
    door.route("a.test", |route, _| (route.allow, route.tls) = (vec!["192.0.2.0/24".parse().unwrap()], true));
    for host in ["a.test", "unknown.test"] {
        assert_eq!(door.get(&format!("{host}/.well-known/acme-challenge/token"), "").body, "token.proof");
    }
    assert_eq!(door.get("a.test/.well-known/acme-challenge/other", "").status(), 308);
}

#[test]
fn each_client_has_its_own_rate_limit_which_outlasts_tables() {
    let mut door = Door::open(1);
    door.table.trusted_proxies = vec!["127.0.0.0/8".parse().unwrap()];
    let limit = RateLimit { interval: std::time::Duration::from_secs(3600), burst: 2 };
    let cached = vec![("Cache-Control".into(), "public".into())];
    door.route("a.test", |route, _| (route.rate_limit, route.response_headers.set) = (Some(limit), cached));
    let get = |door: &Door, client| door.get("a.test/", &format!("X-Forwarded-For: 192.0.2.{client}\r\n"));
    assert_eq!([1, 1, 1, 2].map(|client| get(&door, client).status()), [200, 200, 429, 200]);
    door.route("b.test", |_, _| {});
    assert_eq!(get(&door, 1).field("cache-control"), Some("no-store"));
    assert!(get(&door, 1).field("retry-after").unwrap().parse::<u32>().unwrap() > 3000);
}

#[test]
fn deny_comes_before_redirect_patterns_and_the_rate_limit() {
    let mut door = Door::open(1);
    door.route("a.test", |route, _| {
        route.action = Action::Deny;
        route.rate_limit = Some(RateLimit { interval: std::time::Duration::from_secs(3600), burst: 1 });
        route.redirect_patterns =
            vec![RedirectPattern { from: "/old".into(), to: "/new".into(), status: None }];
    });
    assert_eq!(["a.test/old", "a.test/"].map(|url| door.get(url, "").status()), [403, 403]);
}
