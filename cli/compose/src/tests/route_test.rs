//! Tests of routes and canaries in stack files.

use skep_model::{Route, UpdateOrder};

use super::World;

fn web(own: &str) -> String {
    format!("services:\n  web:\n    image: a\n    x-skep: {own}\n")
}

#[test]
fn a_route_updates_start_first_unless_the_service_writes_to_a_volume() {
    let load = |text: &str| World::default().load(&[text]).unwrap().spec.services.remove(0);
    let short = load(&web("{http: Shop.example.com/, canary: {share: 2.5%}}"));
    assert_eq!(
        (&short.routes, short.canary.unwrap().share_ppm),
        (&vec![Route::at("shop.example.com").unwrap()], 25_000)
    );
    assert_eq!(load(&web("{http: a.localhost}")).update.unwrap().order, UpdateOrder::StartFirst);
    assert_eq!(load(&(web("{http: a.localhost}") + "    volumes: [/srv:/data]")).update, None);
}

#[test]
fn mistakes_get_their_line() {
    for (own, words) in [
        ("{http: 'shop.example.com:8080'}", "'port' names that of the task"),
        ("{http: {port: 80}}", "needs the key 'url'"),
        ("{http: {url: a.internal, stripp: true}}", "did you mean 'strip'?"),
        ("{http: {url: a.internal, allow: []}}", "is empty"),
        ("{http: {url: a.internal, allow: 10.0.0.0/33}}", "not an address or a range"),
        ("{http: {url: a.internal, basic_auth: users}}", "is not declared"),
        ("{http: {url: a.internal, headers: {Connection: close}}}", "belongs to one connection"),
        ("{http: {url: a.internal, redirect: a.internal}}", "redirects to itself"),
        ("{http: [a.internal, 'http://a.internal']}", "given twice"),
        ("{http: a.internal, canary: {share: 10}}", "like 10%"),
        ("{canary: {for: 1m}}", "needs a route"),
    ] {
        let refused = World::default().load(&[&web(own)]).unwrap_err();
        assert!(refused.contains("compose.yml:4:") && refused.contains(words), "{own}: {refused}");
    }
}

#[test]
fn redirect_patterns_that_cannot_work_get_a_warning() {
    for (pattern, words) in [
        ("{from: '^/a', to: /b}", Some("never matches")),
        ("{from: '/(a)', to: '/$$1b'}", Some("no group 1b")),
        ("{from: '/(a)(?P<x>b)', to: '/$${1}b$$x$$$$'}", None),
    ] {
        let file =
            web(&format!("{{http: {{url: a.internal, rate_limit: 5/10s, redirect_patterns: {pattern}}}}}"));
        let said = format!("{:?}", World::default().load(&[&file]).unwrap().warnings);
        assert!(words.map_or(said == "[]", |words| said.contains(words)), "{pattern}: {said}");
    }
}
