//! Calls every route with every role, inside and outside its stacks, and tests that docs/roles.md shows the outcome.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::http::{Request, StatusCode};
use futures::StreamExt;
use serde_json::{Value, json};
use skep_manager::{Binding, Throttle};
use skep_model::{
    AuditClass, Change, Cluster, NodeRole, NodeState, Redactable, Role, STACK_LABEL, TaskError, TaskId,
};

use super::bench::{Bench, update};
use crate::access::{Audit, Peer, Scope, Session};
use crate::server::router::{Route, all_routes};

const MARK: &str = "<!-- The rest is made by a test of node/api. -->\n";
const STACKS: [&str; 2] = ["shop", "blog"];

fn service(stack: &str, key: &str, replicas: u32) -> Value {
    let container = json!({"Image": "web:1", "Env": [format!("PASSWORD={stack}-password")]});
    json!({
        "Name": format!("{stack}_{key}"), "Labels": {STACK_LABEL: stack}, "TaskTemplate": {"ContainerSpec": container},
        "Mode": {"Replicated": {"Replicas": replicas}},
    })
}

fn named(stack: &str, key: &str) -> Value {
    json!({"Name": format!("{stack}_{key}"), "Labels": {STACK_LABEL: stack}})
}

fn with(mut value: Value, key: &str, more: &str) -> Value {
    value[key] = more.into();
    value
}

/// A swarm with two stacks, each of which has one of everything, named `STACK_web`.
async fn team() -> Bench {
    let bench = Bench::manager().await;
    let root_ca = skep_identity::new_root(bench.env.now()).unwrap();
    let cluster = Cluster { root_ca, ..Cluster::clone(bench.control.view().cluster().unwrap()) };
    bench.write(vec![update(cluster)]).await;
    bench.control.change_grants("*", &[skep_model::Grant::disposable()], &[]).await.unwrap();
    // The first call makes the authority.
    bench.get("/routes/ca").await;
    for (stack, task) in STACKS.into_iter().zip(1..) {
        let content = with(named(stack, "web"), "Data", "aGk=");
        let credential =
            |kind: &str| json!({"Name": format!("{stack}_{kind}"), "Role": "view", "Stacks": [stack]});
        for (path, body) in [
            ("/services/create", service(stack, "web", 1)),
            ("/secrets/create", content.clone()),
            ("/configs/create", content),
            ("/networks/create", with(named(stack, "web"), "Driver", "overlay")),
            ("/users", credential("users")),
            ("/tokens", credential("tokens")),
        ] {
            let answer = bench.post(path, &body.to_string()).await;
            assert!(answer.status.is_success(), "{path}: {}", answer.text());
        }
        bench.task(&format!("{stack}_web"), task).await;
    }
    bench
}

async fn token(bench: &Bench, role: Role, stacks: &[&str]) -> String {
    let answer = bench.post("/tokens", &json!({"Role": role.word(), "Stacks": stacks}).to_string()).await;
    answer.json()["Secret"].as_str().unwrap().to_owned()
}

/// The status, and what comes of the body at once.
async fn send(bench: &Bench, token: &str, method: &str, path: &str, body: &Value) -> (StatusCode, String) {
    let session = Session::new([10, 0, 0, 9].into(), Binding([0; 32]), Throttle::default());
    let request =
        Request::builder().method(method).uri(path).header("authorization", format!("Bearer {token}"));
    let request = request.extension(Arc::new(Peer::Port(Arc::new(session))));
    let response = bench.open(request.body(Body::from(body.to_string())).unwrap()).await;
    let (status, mut body, mut text) =
        (response.status(), response.into_body().into_data_stream(), String::new());
    while let Ok(Some(Ok(bytes))) = tokio::time::timeout(Duration::from_millis(20), body.next()).await {
        text += &String::from_utf8_lossy(&bytes);
    }
    (status, text)
}

/// A request that the route would carry out on this stack.
fn request(bench: &Bench, route: &Route, stack: &str) -> (String, Value) {
    let first = route.path.trim_start_matches("/plan").split('/').nth(1).unwrap();
    let name = match first {
        "stacks" => stack.to_owned(),
        "tasks" => TaskId::new(if stack == "shop" { 1 } else { 2 }).to_string(),
        "users" | "tokens" => format!("{stack}_{first}"),
        "nodes" => "one".into(),
        _ => format!("{stack}_web"),
    };
    let path = ["{id}", "{name}", "{*name}", "{port}"]
        .iter()
        .fold(route.path.to_owned(), |path, word| path.replace(word, &name));
    let body = match (first, route.path.rsplit('/').next().unwrap()) {
        ("services", "create") => service(stack, "new", 1),
        ("services", _) => service(stack, "web", 2),
        ("stacks", "{name}" | "plan") => json!({"Services": [service(stack, "web", 2)]}),
        ("secrets" | "configs", "create") => with(named(stack, "new"), "Data", "aGk="),
        ("secrets" | "configs", "rotate") => json!({"Data": "bmV3"}),
        ("secrets" | "configs", _) => with(named(stack, "web"), "Data", "bmV3"),
        ("networks", _) => with(named(stack, "new"), "Driver", "overlay"),
        ("users" | "tokens", _) => json!({"Name": "new", "Role": "view", "Stacks": [stack]}),
        ("nodes", "update") => json!({"Role": "worker", "Availability": "pause"}),
        (_, "exec") => json!({"Cmd": ["sh"]}),
        _ => json!({}),
    };
    let view = bench.control.view();
    let found = match first {
        "secrets" => view.secret_named(&name).map(|it| it.meta),
        "configs" => view.config_named(&name).map(|it| it.meta),
        "nodes" => view.find_node(&name).ok().map(|it| it.meta),
        _ => view.service_named(&name).map(|it| it.meta),
    };
    let version = found.unwrap_or_default().version;
    let query = format!("?version={version}&stdout=1&path=/&port=80&since=1&route={name}");
    let label = format!("&t={stack}-web&labels=%7B%22skep.stack%22:%22{stack}%22%7D");
    (path.replace("{*path}", "web/json") + &query + &label, body)
}

/// All objects but the audit log, without the last use of tokens.
fn state(bench: &Bench) -> Vec<Change> {
    let unused = |object| match object {
        skep_model::Object::Credential(own) => skep_model::Credential {
            meta: Default::default(),
            used_at: None,
            ..skep_model::Credential::clone(&own)
        }
        .into(),
        other => other,
    };
    bench
        .control
        .view()
        .objects()
        .filter(|it| it.key().kind() != skep_model::Kind::AuditEntry)
        .map(unused)
        .map(Change::Create)
        .collect()
}

/// What the page says about a route.
struct Row {
    call: String,
    action: &'static str,
    /// The lowest role that may make the call if it is limited to some stacks.
    role: Option<Role>,
    outside: &'static str,
    recorded: &'static str,
}

async fn row(route: &Route) -> Row {
    let bench = team().await;
    let mut outside = "";
    let label = format!("{} {}", route.method, route.path);
    let mut tokens = Vec::new();
    for role in Role::ALL {
        tokens.push((role, token(&bench, role, &["shop"]).await));
    }
    for (role, token) in &tokens {
        let ((path, body), before) = (request(&bench, route, "blog"), state(&bench));
        let (status, text) = send(&bench, token, route.method, &path, &body).await;
        assert!(state(&bench) == before, "{label} as {role} has changed something outside its stack");
        assert!(
            !status.is_success() || !(text.contains("blog") || text.contains("SWMTKN")),
            "{label} as {role}: {text}"
        );
        let names_it = route.path.contains('{')
            && !["/nodes", "/distribution"].iter().any(|it| route.path.starts_with(it));
        assert!(!(status.is_success() && names_it), "{label} as {role}: {status}");
        outside = match status.as_u16() {
            403 => "refused",
            404 => "not found",
            _ => "left out",
        };
    }
    for (role, token) in &tokens {
        let (path, mut body) = request(&bench, route, "shop");
        if *role < Role::Deploy && route.path.ends_with("/services/{id}/update") {
            body["TaskTemplate"]["ContainerSpec"]["Env"] = json!(["PASSWORD=(hidden)"]);
        }
        let (status, text) = send(&bench, token, route.method, &path, &body).await;
        assert!(
            !text.contains("blog") && (*role >= Role::Deploy || !text.contains("shop-password")),
            "{label} as {role}: {text}"
        );
        let is_meant = *role >= route.rule.role && route.rule.scope != Scope::All;
        assert_eq!(status != StatusCode::FORBIDDEN, is_meant, "{label} as {role}: {text}");
    }
    for role in Role::ALL {
        let (token, (path, body)) = (token(&bench, role, &[]).await, request(&bench, route, "blog"));
        // These wait for something that a fake node never does.
        let Ok((status, text)) =
            tokio::time::timeout(Duration::from_secs(2), send(&bench, &token, route.method, &path, &body))
                .await
        else {
            assert_eq!(role, Role::Admin, "{label}");
            continue;
        };
        let needed =
            if route.path.ends_with("/services/{id}/update") { Role::Deploy } else { route.rule.role };
        assert_eq!(
            status != StatusCode::FORBIDDEN,
            role >= needed,
            "{label} as {role} of all stacks: {text}"
        );
    }
    let recorded = match route.rule.audit {
        Audit::Read | Audit::Named => "if refused",
        Audit::Host => "if remote",
        _ => "always",
    };
    let role = Some(route.rule.role).filter(|_| route.rule.scope != Scope::All);
    Row { call: format!("`{label}`"), action: route.rule.action, role, outside, recorded }
}

fn tables(rows: &[Row]) -> String {
    let mut text = String::new();
    for role in Role::ALL {
        text += &format!("\n## {role}\n\n| call | action | other stacks | recorded |\n|---|---|---|---|\n");
        for Row { call, action, outside, recorded, .. } in rows.iter().filter(|row| row.role == Some(role)) {
            text += &format!("| {call} | {action} | {outside} | {recorded} |\n");
        }
    }
    text += "\n## admin for all stacks\n\n| recorded | calls |\n|---|---|\n";
    for recorded in ["always", "if remote", "if refused"] {
        let alike = rows.iter().filter(|row| row.role.is_none() && row.recorded == recorded);
        let calls: Vec<_> = alike.map(|row| row.call.as_str()).collect();
        text += &format!("| {recorded} | {} |\n", calls.join(", "));
    }
    text
}

#[tokio::test]
async fn every_route_is_open_to_the_roles_that_the_manual_shows() {
    let mut routes: Vec<_> = all_routes().collect();
    routes.sort_by_key(|route| (route.path, route.method));
    let mut rows = Vec::new();
    for route in routes {
        rows.push(row(route).await);
    }
    let table = tables(&rows);
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/roles.md");
    let text = std::fs::read_to_string(&path).unwrap();
    let wanted = format!("{}{MARK}{table}", text.split(MARK).next().unwrap());
    if std::env::var_os("SKEP_RENEW_DOCS").is_some() {
        std::fs::write(path, &wanted).unwrap();
    } else {
        assert!(text == wanted, "docs/roles.md is out of date: run this test with SKEP_RENEW_DOCS=1");
    }
}

#[tokio::test]
async fn without_a_valid_token_no_route_answers_and_one_entry_is_made() {
    let bench = team().await;
    let removed = token(&bench, Role::Admin, &[]).await;
    let name = send(&bench, &removed, "GET", "/whoami", &Value::Null).await.1;
    let name = serde_json::from_str::<Value>(&name).unwrap()["Name"].as_str().unwrap().to_owned();
    assert_eq!(bench.ask("DELETE", &format!("/tokens/{name}"), "").await.status, StatusCode::NO_CONTENT);
    let calls = all_routes().flat_map(|route| ["", "nonsense", &removed].map(|token| (route, token)));
    let calls = calls.map(async |(route, token)| {
        let (path, body) = request(&bench, route, "shop");
        assert_eq!(
            send(&bench, token, route.method, &path, &body).await.0,
            StatusCode::UNAUTHORIZED,
            "{path}"
        );
    });
    futures::future::join_all(calls).await;
    assert_eq!(bench.control.view().audit(AuditClass::Refusal).count(), 1);
}

#[tokio::test]
async fn each_read_of_a_batch_has_its_own_rule_and_no_stream_is_among_them() {
    let bench = team().await;
    let token = token(&bench, Role::Deploy, &["shop"]).await;
    let paths =
        ["/services", "/stacks/shop/ticket", "/stacks/blog/ticket", "/doctor/host", "/images/a/b/json"];
    let batch = format!("/batch?path={}", paths.join("&path="));
    let (_, text) = send(&bench, &token, "GET", &batch, &Value::Null).await;
    let answers: Vec<skep_rest::BatchAnswer> = serde_json::from_str(&text).unwrap();
    assert_eq!(Vec::from_iter(answers.iter().map(|answer| answer.status)), [200, 200, 403, 403, 403]);
    assert_eq!(answers[0].body, send(&bench, &token, "GET", "/services", &Value::Null).await.1);
    for path in ["/events", "/batch", "/services/shop_web/logs"] {
        let (status, _) = send(&bench, &token, "GET", &format!("/batch?path={path}"), &Value::Null).await;
        assert_eq!(status, StatusCode::BAD_REQUEST, "{path}");
    }
}

#[tokio::test]
async fn an_exec_instance_is_only_for_its_creator_and_its_arguments_are_not_recorded() {
    let bench = team().await;
    let (one, other) =
        (token(&bench, Role::Deploy, &["shop"]).await, token(&bench, Role::Deploy, &["shop"]).await);
    let (_, made) =
        send(&bench, &one, "POST", "/tasks/shop_web.1/exec", &json!({"Cmd": ["psql", "password=x"]})).await;
    let path =
        format!("/exec/{}/json", serde_json::from_str::<Value>(&made).unwrap()["Id"].as_str().unwrap());
    assert_eq!(send(&bench, &one, "GET", &path, &Value::Null).await.0, StatusCode::OK);
    assert_eq!(send(&bench, &other, "GET", &path, &Value::Null).await.0, StatusCode::FORBIDDEN);
    let entries = bench.get("/audit?result=allowed").await.json();
    let shown =
        ["Action", "Target", "Stack", "Detail", "Source"].map(|key| entries[0][key].as_str().unwrap());
    assert_eq!(shown, ["service exec", "shop_web.1", "shop", "psql", "10.0.0.9"]);
}

#[tokio::test]
async fn the_history_names_changed_values_that_a_role_may_not_read() {
    let bench = team().await;
    for version in ["hunter1", "hunter2"] {
        let (mut spec, variables) = (service("wiki", "web", 1), json!([format!("KEY={version}")]));
        let options = json!({"DriverConfig": {"Options": {"type": "cifs", "device": "//a/b", "o": format!("pass={version}")}}});
        spec["TaskTemplate"]["ContainerSpec"] = json!({
            "Image": "web:1", "Env": variables, "PostStart": [{"Command": ["true"], "Env": variables}],
            "Mounts": [{"Type": "volume", "Source": "wiki_v", "Target": "/v", "VolumeOptions": options}],
        });
        spec["PreStart"] = json!([{"Args": ["true"], "Env": variables}]);
        spec["Routes"] =
            json!([{"URL": "http://wiki.internal", "Port": 80, "RequestHeaders": {"Key": version}}]);
        let admin = token(&bench, Role::Admin, &[]).await;
        let (status, text) = send(&bench, &admin, "PUT", "/stacks/wiki", &json!({"Services": [spec]})).await;
        assert!(status.is_success(), "{text}");
    }
    let mut failed =
        skep_model::StackRevision::clone(bench.control.view().stack_revision("wiki", 2).unwrap());
    let unhealthy = TaskError::Unhealthy { code: 1, output: Redactable::output("hunter2") };
    failed.error = Redactable::of(&unhealthy).after("service wiki_web: ");
    bench.write(vec![update(failed)]).await;
    let viewer = token(&bench, Role::View, &["wiki"]).await;
    for path in ["/stacks/wiki/history?changes=1", "/stacks/wiki/diff?from=1&to=2"] {
        let (_, text) = send(&bench, &viewer, "GET", path, &Value::Null).await;
        let fields =
            ["environment", "post_start", "pre_start", "volumes.driver_opts", "x-skep.http.request_headers"];
        assert!(
            fields.iter().all(|field| text.contains(&format!("\"{field}\""))) && !text.contains("hunter"),
            "{text}"
        );
    }
}

/// The calls that have the method of a write, but change nothing, or only continue what was recorded.
const NO_CHANGES: [&str; 10] = [
    "/auth",
    "/backups/verify",
    "/containers/{id}/resize",
    "/containers/{id}/wait",
    "/exec/{id}/resize",
    "/exec/{id}/start",
    "/session",
    "/stacks/{name}/paths",
    "/stacks/{name}/plan",
    "/stacks/{name}/volumes/plan",
];

#[tokio::test]
async fn every_write_of_the_router_is_audited() {
    let writes =
        all_routes().filter(|it| !["GET", "HEAD"].contains(&it.method) && !NO_CHANGES.contains(&it.path));
    for route in writes.filter(|it| !it.path.starts_with("/plan/")) {
        let label = format!("{} {}", route.method, route.path);
        assert!(!matches!(route.rule.audit, Audit::Read | Audit::Named), "{label}");
        let bench = team().await;
        let admin = token(&bench, Role::Admin, &[]).await;
        let (path, body) = request(&bench, route, "shop");
        let before = state(&bench);
        let (status, text) = send(&bench, &admin, route.method, &path, &body).await;
        let view = bench.control.view();
        let has_entry =
            |class| view.audit(class).any(|it| it.action == route.rule.action && it.source == "10.0.0.9");
        assert!(AuditClass::ALL.into_iter().any(has_entry), "{label}: {status} {text}");
        assert!(state(&bench) == before || has_entry(AuditClass::Change), "{label}");
    }
}

#[tokio::test]
async fn a_dry_run_changes_nothing_unlike_the_same_call_without_its_prefix() {
    for route in all_routes().filter(|it| it.path.starts_with("/plan/")) {
        let bench = team().await;
        let admin = token(&bench, Role::Admin, &[]).await;
        // Only a worker that is down can be removed.
        let mut node = skep_model::Node::clone(bench.control.view().find_node("one").unwrap());
        (node.manager, node.spec.role, node.status.state) = (None, NodeRole::Worker, NodeState::Down);
        bench.write(vec![update(node)]).await;
        let (path, body) = request(&bench, route, "shop");
        let before = state(&bench);
        let mut findings = Value::Null;
        for path in [path.clone(), format!("/v1.51{path}")] {
            let (status, text) = send(&bench, &admin, route.method, &path, &body).await;
            assert!(status == StatusCode::OK && state(&bench) == before, "{path}: {status} {text}");
            findings = serde_json::from_str::<Value>(&text).unwrap()["Findings"].take();
        }
        let consents = findings.as_array().unwrap().iter().filter_map(|it| it["Consent"].as_str());
        let real = Request::builder().method(route.method).uri(path.trim_start_matches("/plan"));
        let real = real.header(skep_rest::CONSENT_HEADER, Vec::from_iter(consents).join(","));
        let status = bench.open(real.body(Body::from(body.to_string())).unwrap()).await.status();
        assert!(status.is_success() && state(&bench) != before, "{path}: {status}");
    }
}

#[tokio::test]
async fn a_stack_with_a_reused_name_sees_nothing_of_its_predecessor() {
    let (bench, home) = (team().await, tempfile::tempdir().unwrap());
    let store = Arc::new(skep_logstore::LogStore::new(home.path().join("logs"), Default::default()));
    bench.host.node().kept_logs = Some(Arc::clone(&store));
    let old = bench.control.view().service_named("shop_web").unwrap().id;
    let (task, path) = (TaskId::new(1), home.path().join("container.log"));
    std::fs::write(&path, "2026-01-01T00:00:00.000000000Z stdout F private\n").unwrap();
    let service_name = "shop_web".into();
    store
        .keep(&skep_logstore::ContainerLog {
            service: old,
            service_name,
            task,
            slot: 1,
            path,
            has_ended: true,
        })
        .unwrap();
    let attributes = [(STACK_LABEL.into(), "shop".into()), ("name".into(), "private".into())].into();
    let (actor, time_nano) =
        (skep_rest::EventActor { id: old.to_string(), attributes }, bench.env.now().as_nanos());
    // Lets the recording of events begin.
    tokio::task::yield_now().await;
    bench.host.happens(skep_rest::Event { actor, scope: "swarm".into(), time_nano, ..Default::default() });

    let (own, admin) = (token(&bench, Role::Deploy, &["shop"]).await, token(&bench, Role::Admin, &[]).await);
    let reads = async |token: &str, path: &str| {
        let session = Session::new([10, 0, 0, 9].into(), Binding([0; 32]), Throttle::default());
        let request = Request::get(format!("{path}?stdout=1&kept=1&since=1&until=0s"));
        let request = request.header("authorization", format!("Bearer {token}"));
        let request = request.extension(Arc::new(Peer::Port(Arc::new(session)))).body(Body::empty()).unwrap();
        let body = axum::body::to_bytes(bench.open(request).await.into_body(), usize::MAX).await.unwrap();
        String::from_utf8_lossy(&body).contains("private")
    };
    let (by_name, by_id) = ("/services/shop_web/logs", &format!("/services/{old}/logs"));
    let recorded = async {
        while !reads(&admin, "/events").await {
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(std::time::Duration::from_secs(30), recorded).await.expect("the event is recorded");
    assert!(reads(&own, by_name).await);
    assert!(reads(&own, "/events").await);
    for path in ["/services/shop_web", "/networks/shop_web"] {
        assert!(bench.ask("DELETE", path, "").await.status.is_success());
    }
    assert!(reads(&admin, by_name).await && !reads(&own, by_name).await && !reads(&own, "/events").await);
    bench.post("/services/create", &service("shop", "web", 1).to_string()).await;
    for path in [by_name, by_id, "/events"] {
        assert!(!reads(&own, path).await, "{path}");
    }
    assert!(reads(&admin, by_id).await && reads(&admin, "/events").await);
}

#[tokio::test]
async fn a_url_in_place_of_a_receivers_name_is_neither_quoted_nor_recorded() {
    let bench = team().await;
    let body = json!({"Name": "https://example.com/hush", "URL": "https://example.com/hush"});
    for (role, wanted) in [(Role::Admin, StatusCode::BAD_REQUEST), (Role::View, StatusCode::FORBIDDEN)] {
        let token = token(&bench, role, &[]).await;
        for (method, path) in [
            ("POST", "/alerts/receivers"),
            ("DELETE", "/alerts/receivers/https:%2F%2Fexample.com%2Fhush"),
            ("POST", "/alerts/receivers/https:%2F%2Fexample.com%2Fhush/test"),
        ] {
            let (status, text) = send(&bench, &token, method, path, &body).await;
            assert!(status == wanted && !text.contains("hush"), "{path}: {status} {text}");
        }
    }
    let audit = bench.get("/audit").await.text();
    assert!(audit.contains("alert test") && !audit.contains("hush"), "{audit}");
}
