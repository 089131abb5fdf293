//! Tests of routes and canaries in stack files, and of their import from Traefik's labels.

use serde_json::json;
use skep_model::{Route, UpdateOrder};

use super::World;
use crate::{SwarmObjects, stack_files};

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
fn traefiks_routers_become_routes_whole_or_not_at_all() {
    let service = |name: &str, labels| json!({ "Spec": { "Name": name, "Labels": labels, "TaskTemplate": { "ContainerSpec": { "Image": "a" } } } });
    let web = json!({
        "traefik.enable": "true",
        "traefik.http.routers.http.rule": "Host(`shop.example.com`)",
        "traefik.http.routers.http.middlewares": "secure@docker",
        "traefik.http.routers.api.rule": "Host(`shop.example.com`) && PathPrefix(`/api`)",
        "traefik.http.routers.api.tls.certresolver": "le",
        "traefik.http.routers.api.middlewares": "strip, auth, more",
        "traefik.http.middlewares.strip.stripPrefix.prefixes": "/api",
        "traefik.http.middlewares.auth.basicauth.users": "ann:$2y$x",
        "traefik.http.middlewares.more.headers.customResponseHeaders.X-Shop": "1",
        "traefik.http.services.web.loadbalancer.server.port": "8080",
    });
    let guarded = json!({
        "traefik.http.middlewares.secure.redirectscheme.scheme": "https",
        "traefik.http.routers.admin.rule": "Host(`admin.example.com`)",
        "traefik.http.routers.admin.middlewares": "sso@file",
    });
    let mut swarm = SwarmObjects {
        services: vec![service("web", web), service("admin", guarded)],
        ..SwarmObjects::default()
    };
    let file = stack_files(&swarm).remove(0);
    let services = World::default().load(&[&file.text]).unwrap().spec.services;
    let ([], [route]) = (&services[0].routes[..], &services[1].routes[..]) else { panic!("{}", file.text) };
    assert_eq!((route.url().as_str(), route.port, route.strip), ("https://shop.example.com/api", 8080, true));
    assert!(
        route.basic_auth.is_some() && route.response_headers["X-Shop"] == "1" && !file.text.contains("ann:"),
        "{}",
        file.text
    );
    assert_eq!(
        file.lost,
        ["service admin: Traefik's router admin: its middleware sso@file is not defined by labels"]
    );
    swarm.services[1]["Spec"]["EndpointSpec"] =
        json!({ "Ports": [{ "TargetPort": 443, "PublishedPort": 443 }] });
    assert!(!stack_files(&swarm)[0].text.contains("x-skep"));
}
