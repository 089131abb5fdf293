//! Tests calls on the node itself: version, information, containers and images.

use axum::body::Body;
use axum::http::Request;
use skep_model::version::TooOld;
use skep_model::{Check, Diagnosis, Finding};
use skep_rest::{ContainerSummary, ImageSummary};

use super::bench::Bench;

#[tokio::test]
async fn versions_are_negotiated() {
    let bench = Bench::alone();
    let ping = bench.get("/_ping").await;
    assert_eq!((ping.status.as_u16(), ping.text().as_str()), (200, "OK"));
    for (name, value) in [("api-version", "1.51"), ("ostype", "linux"), ("docker-experimental", "false")] {
        assert_eq!(ping.headers[name], value);
    }
    assert_eq!(ping.headers["swarm"], "inactive");
    let head = bench.ask("HEAD", "/_ping", "").await;
    assert!(head.status.is_success() && head.body.is_empty());
    assert_eq!(Bench::manager().await.get("/_ping").await.headers["swarm"], "active/manager");
    for path in ["/v1.24/version", "/v1.51/version", "/version"] {
        assert_eq!(bench.get(path).await.json()["Components"][0]["Name"], "Engine", "{path}");
    }
    let new = bench.get("/v1.52/info").await;
    let text = "client version 1.52 is too new. Maximum supported API version is 1.51";
    assert_eq!(new.message(), (400, text.into()));
    assert_eq!(new.headers["api-version"], "1.51");
    let old = bench.get("/v1.23/info").await.message();
    assert!(
        old.0 == 400 && old.1.starts_with("client version 1.23 is too old. Minimum supported"),
        "{old:?}"
    );
    assert_eq!(bench.get("/v1.x/info").await.status, 404);
    assert_eq!(bench.get("/v1./info").await.status, 400);
}

#[tokio::test]
async fn only_skeps_clients_from_before_the_last_release_are_refused() {
    let bench = Bench::alone();
    let ask = async |path: &str, host: &str, (name, value): (&str, &str)| {
        let request = Request::get(path).header("host", host).header(name, value);
        bench.open(request.body(Body::empty()).unwrap()).await
    };
    let fresh = ("cache-control", "no-cache");
    let refused = ask("/v1.51/info", "skep", fresh).await;
    assert_eq!(refused.status(), 426);
    let body = axum::body::to_bytes(refused.into_body(), usize::MAX).await.unwrap();
    let error: skep_rest::ErrorMessage = serde_json::from_slice(&body).unwrap();
    assert_eq!(error.message, TooOld::Client.to_string());

    for (caller, path, host, header) in [
        ("0.6.0", "/v1.51/info", "skep", ("user-agent", "Skep-Client/0.6.0")),
        ("0.6.0, for a terminal", "/v1.51/info", "skep", ("connection", "Upgrade")),
        ("0.6.0, in search of a manager", "/info", "skep", fresh),
        ("curl", "/v1.51/info", "skep", ("user-agent", "curl/7.88.1")),
        ("Python's http.client", "/v1.51/info", "skep", ("accept-encoding", "identity")),
        ("a script", "/v1.51/info", "localhost", fresh),
    ] {
        assert_eq!(ask(path, host, header).await.status(), 200, "{caller}");
    }
}

#[tokio::test]
async fn a_path_that_is_not_text_is_refused_with_a_reason() {
    let bench = Bench::alone();
    let refusal = (400, "invalid path: its percent-encoded bytes are not UTF-8".to_owned());
    for path in ["/containers/%ff/json", "/v1.51/images/a/%c3/json", "/volumes/%80"] {
        assert_eq!(bench.get(path).await.message(), refusal, "{path}");
    }
}

#[tokio::test]
async fn what_is_not_there_is_said() {
    let bench = Bench::alone();
    let nowhere = (404, "page not found".to_owned());
    assert_eq!(bench.get("/v1.51/nowhere").await.message(), nowhere);
    assert_eq!(bench.post("/v1.51/info", "").await.message(), nowhere);
    let search = bench.get("/v1.51/images/search").await.message();
    let text = "searching registries (GET /images/search) is not supported by this version of Skep";
    assert_eq!(search, (501, text.into()));
    assert_eq!(bench.get("/volumes").await.json()["Volumes"], serde_json::json!([]));
    let networks = bench.get("/networks").await.json();
    let names = networks.as_array().unwrap().iter().map(|network| network["Name"].as_str().unwrap());
    assert_eq!(names.collect::<Vec<_>>(), ["bridge", "host", "none"]);
    for path in ["/services", "/nodes", "/tasks", "/swarm", "/stacks", "/secrets"] {
        let (status, text) = bench.get(path).await.message();
        assert!(status == 503 && text.starts_with("This node is not a swarm manager. Use"), "{path}: {text}");
    }
}

#[tokio::test]
async fn what_is_wrong_is_reported_with_cause_and_fix() {
    let bench = Bench::alone();
    let finding =
        Finding::fault(Check::Paths, "no packet arrives").cause("a wall").fix("a door").at("a -> b");
    bench.host.node().diagnosis = Diagnosis { checks: 12, findings: vec![finding], ..Diagnosis::default() };
    let reported = bench.get("/v1.51/doctor").await.json();
    assert_eq!((&reported["Checks"], &reported["Findings"][0]["Severity"]), (&12.into(), &"FAULT".into()));
    let line = "FAULT  a -> b: no packet arrives; cause: a wall; fix: a door";
    assert_eq!(reported["Findings"][0]["Line"], line);
}

#[tokio::test]
async fn containers_are_narrowed() {
    let bench = Bench::alone();
    let container = |id: &str, name: &str, state: &str| ContainerSummary {
        id: id.into(),
        names: vec![format!("/{name}")],
        image: "web:1".into(),
        state: state.into(),
        labels: [("app".to_owned(), name.to_owned())].into(),
        ..ContainerSummary::default()
    };
    bench.host.node().containers = vec![
        container("c3", "web.2", "running"),
        container("b2", "web.1", "exited"),
        container("a1", "db", "running"),
    ];
    let names = |answer: super::bench::Answer| {
        let json = answer.json();
        let found =
            json.as_array().unwrap().iter().map(|one| one["Names"][0].as_str().unwrap()[1..].to_owned());
        found.collect::<Vec<_>>().join(" ")
    };
    assert_eq!(names(bench.get("/containers/json").await), "web.2 db");
    assert_eq!(names(bench.get("/containers/json?all=1").await), "web.2 web.1 db");
    assert_eq!(names(bench.get("/containers/json?limit=2").await), "web.2 web.1");
    let filtered = [
        (r#"{"name":{"^web":true}}"#, "web.2"),
        (r#"{"status":["exited"]}"#, "web.1"),
        (r#"{"label":["app=db"]}"#, "db"),
        (r#"{"id":["a"]}"#, "db"),
        (r#"{"ancestor":["web:1"],"name":["2$"]}"#, "web.2"),
        (r#"{"ancestor":["web:2"]}"#, ""),
    ];
    for (filters, found) in filtered {
        assert_eq!(names(bench.filtered("/containers/json", filters).await), found, "{filters}");
    }
    {
        let known = &mut bench.host.node().containers;
        known[0].health.status = "unhealthy".into();
        known[0].labels.insert("com.docker.swarm.task.id".into(), "t".into());
        known[1].status = "Exited (137) 5 seconds ago".into();
        known[2].mounts = vec![serde_json::json!({ "Name": "data", "Destination": "/var/db" })];
        known[2].network_settings = serde_json::json!({ "Networks": { "app": {} } });
    }
    let filtered = [
        (r#"{"health":["unhealthy"]}"#, "web.2"),
        (r#"{"health":["none"]}"#, "db"),
        (r#"{"exited":["137"]}"#, "web.1"),
        (r#"{"exited":["13"]}"#, ""),
        (r#"{"volume":["data"]}"#, "db"),
        (r#"{"volume":["/var/db"]}"#, "db"),
        (r#"{"network":["app"]}"#, "db"),
        (r#"{"is-task":["true"]}"#, "web.2"),
        (r#"{"is-task":["false"]}"#, "db"),
    ];
    for (filters, found) in filtered {
        assert_eq!(names(bench.filtered("/containers/json", filters).await), found, "{filters}");
    }
    for wrong in [r#"{"health":["ill"]}"#, r#"{"exited":["x"]}"#, r#"{"is-task":["maybe"]}"#] {
        assert_eq!(bench.filtered("/containers/json", wrong).await.status, 400, "{wrong}");
    }
    for wrong in [r#"{"status":["asleep"]}"#, r#"{"colour":["red"]}"#, "nonsense", r#"{"name":["w.*"]}"#] {
        assert_eq!(bench.filtered("/containers/json", wrong).await.status, 400, "{wrong}");
    }
    let info = bench.get("/info").await.json();
    assert_eq!(
        (&info["Containers"], &info["ContainersRunning"], &info["ContainersStopped"]),
        (&3.into(), &2.into(), &1.into())
    );
    assert_eq!(info["Swarm"]["LocalNodeState"], "inactive");
    assert_eq!(bench.get("/containers/db/json").await.json()["Id"], "a1");
    assert_eq!(bench.get("/containers/x/json").await.message(), (404, "No such container: x".into()));
}

#[tokio::test]
async fn images_come_get_names_and_go() {
    let bench = Bench::alone();
    let image = |id: &str, tag: &str| ImageSummary {
        id: id.into(),
        repo_tags: vec![tag.into()],
        ..ImageSummary::default()
    };
    bench.host.node().images = vec![image("sha256:1", "skep/whoami:1"), image("sha256:2", "web:1")];
    assert_eq!(bench.get("/images/skep/whoami:1/json").await.json()["Id"], "sha256:1");
    assert_eq!(bench.post("/images/skep/whoami:1/tag?repo=me/mine&tag=2", "").await.status, 201);
    let found = bench.filtered("/images/json", r#"{"reference":["me/*"]}"#).await.json();
    assert_eq!(found[0]["RepoTags"], serde_json::json!(["me/mine:2"]));
    assert_eq!(bench.get("/images/none/json").await.message(), (404, "No such image: none".into()));
    assert_eq!(bench.get("/images/search?term=x").await.status, 501);
    assert_eq!(bench.get("/images/web:1/history").await.json()[0]["CreatedBy"], "made");
    let removed = bench.ask("DELETE", "/images/skep/whoami:1", "").await;
    assert_eq!(removed.json()[0]["Untagged"], "skep/whoami:1");
    let loaded = bench.post("/images/load", "a:1 sha256:22").await;
    assert_eq!(loaded.headers["content-type"], "application/json");
    assert_eq!(
        loaded.text().replace("\r\n", "|"),
        r#"{"stream":"Loaded image: a:1\n"}|{"stream":"Loaded image ID: sha256:22\n"}|"#
    );
    let import = "/images/create?fromSrc=-&repo=me/root&tag=1&changes=CMD%20x&changes=USER%20y";
    let imported = bench.post(import, "12345").await.text();
    assert_eq!(imported.trim(), r#"{"status":"sha256:5-me/root:1-CMD x+USER y"}"#);
}

#[tokio::test]
async fn images_are_saved() {
    let bench = Bench::alone();
    let image =
        |tag: &str| ImageSummary { id: tag.into(), repo_tags: vec![tag.into()], ..ImageSummary::default() };
    bench.host.node().images = vec![image("a/b:1"), image("c:2")];
    let saved = bench.get("/images/get?names=a/b:1&names=c:2").await;
    assert_eq!(
        (saved.headers["content-type"].as_bytes(), saved.text().as_str()),
        (&b"application/x-tar"[..], "a/b:1 c:2")
    );
    assert_eq!(bench.get("/images/a/b:1/get").await.text(), "a/b:1");
    assert_eq!(bench.get("/images/get?names=c:2&names=none").await.message().0, 404);
    assert_eq!(bench.get("/images/get").await.message().0, 400);
}

#[tokio::test]
async fn images_are_listed_and_pruned_by_filters() {
    let bench = Bench::alone();
    let image = |id: &str, created: u64, tags: &[&str], containers: i64| ImageSummary {
        id: id.into(),
        created_ns: created * 1_000_000_000,
        repo_tags: tags.iter().map(|tag| (*tag).to_owned()).collect(),
        labels: Some([("of".to_owned(), id.to_owned())].into()),
        size: 10,
        shared_size: 5,
        containers,
        ..ImageSummary::default()
    };
    bench.host.node().images =
        vec![image("new", 30, &["web:3"], 0), image("mid", 20, &["web:2"], 1), image("old", 10, &[], 0)];
    for (filters, ids) in [
        (r#"{"before":["web:3"]}"#, vec!["mid", "old"]),
        (r#"{"since":["old"]}"#, vec!["new", "mid"]),
        (r#"{"since":["old"],"before":["new"]}"#, vec!["mid"]),
        (r#"{"until":["25"]}"#, vec!["mid", "old"]),
        (r#"{"dangling":["true"]}"#, vec!["old"]),
        (r#"{"dangling":["false"],"label":["of=new"]}"#, vec!["new"]),
        (r#"{"reference":["w[a-f]b:?"]}"#, vec!["new", "mid"]),
    ] {
        let found = bench.filtered("/images/json", filters).await.json();
        let found: Vec<&str> =
            found.as_array().unwrap().iter().map(|one| one["Id"].as_str().unwrap()).collect();
        assert_eq!(found, ids, "{filters}");
    }
    assert_eq!(bench.filtered("/images/json", r#"{"before":["none"]}"#).await.status, 404);
    assert_eq!(bench.get("/images/json").await.json()[0]["SharedSize"], -1);
    assert_eq!(bench.get("/images/json?shared-size=1").await.json()[0]["SharedSize"], 5);
    let prune = async |filters: &str| {
        let filters: String = filters.bytes().map(|byte| format!("%{byte:02X}")).collect();
        bench.post(&format!("/images/prune?filters={filters}"), "").await.json()
    };
    assert_eq!(prune(r#"{"label!":["of=old"]}"#).await["SpaceReclaimed"], 0);
    let pruned = prune("{}").await;
    assert_eq!(
        (&pruned["ImagesDeleted"][0]["Deleted"], &pruned["SpaceReclaimed"]),
        (&"old".into(), &10.into())
    );
    assert_eq!(prune(r#"{"dangling":["false"]}"#).await["ImagesDeleted"][0]["Deleted"], "new");
    assert_eq!(bench.get("/images/json").await.json()[0]["Id"], "mid", "a container uses it");
}
