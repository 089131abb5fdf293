//! Tests creating, changing and removing services and stacks.

use super::bench::{Bench, spec};

#[tokio::test]
async fn services_are_made_changed_and_removed() {
    let bench = Bench::manager().await;
    let id = bench.service("web").await;
    let taken = bench.post("/services/create", &spec("web", 0)).await.message();
    assert_eq!(taken, (409, "name conflicts with an existing object: service web already exists".into()));
    let read = bench.get(&format!("/services/{}", &id[..8])).await.json();
    let version = read["Version"]["Index"].as_u64().unwrap();
    let next = spec("web", 0).replace("web:1", "web:2");
    let path = format!("/services/{id}/update?version={version}");
    assert_eq!(bench.post(&path, &next).await.json()["Warnings"], serde_json::json!([]));
    let stale = bench.post(&path, &next).await.message();
    assert!(stale.0 == 500 && stale.1.contains("update out of sequence"), "{stale:?}");
    assert_eq!(bench.post("/services/web/update", &next).await.status, 400);
    let version = bench.get("/services/web").await.json()["Version"]["Index"].as_u64().unwrap();
    let path = format!("/services/web/update?version={version}");
    let renamed = bench.post(&path, &spec("other", 0)).await.message();
    assert_eq!(renamed, (501, "renaming services is not supported".into()));
    assert_eq!(bench.post(&format!("{path}&rollback=previous"), &next).await.status, 200);
    let image =
        bench.get("/services/web").await.json()["Spec"]["TaskTemplate"]["ContainerSpec"]["Image"].clone();
    assert_eq!(image, "web:1");
    assert_eq!(bench.ask("DELETE", "/services/web", "").await.status, 200);
    assert_eq!(
        bench.ask("DELETE", "/services/web", "").await.message(),
        (404, "no such service: web".into())
    );
}

#[tokio::test]
async fn what_is_wrong_is_refused() {
    let bench = Bench::manager().await;
    let (status, text) = bench.post("/services/create", "{").await.message();
    assert!(status == 400 && text.starts_with("invalid JSON in the request's body"), "{text}");
    assert_eq!(bench.post("/services/create", "{}").await.status, 400);
    let plugin = r#"{"Name":"web","TaskTemplate":{"PluginSpec":{"Name":"x"}}}"#;
    let missing = "TaskTemplate.PluginSpec is not supported by this version of Skep";
    assert_eq!(bench.post("/services/create", plugin).await.message(), (501, missing.into()));
    let lonely = bench.post("/services/create", &spec("web", 0).replace("web:1", "")).await.message();
    assert_eq!(lonely.0, 400, "{}", lonely.1);
    assert_eq!(bench.control.view().services().count(), 0);
}

#[tokio::test]
async fn the_firewall_is_asked_about_new_ports_only() {
    let bench = Bench::manager().await;
    bench.host.node().closed_ports = vec![8080, 2377];
    let body = format!(r#"{{"Services":[{}]}}"#, spec("app_web", 8080));
    let warnings = async || bench.ask("PUT", "/stacks/app", body.clone()).await.json()["Warnings"].clone();
    assert!(warnings().await[0].as_str().unwrap().contains("8080/tcp is closed"));
    assert_eq!(warnings().await, serde_json::json!([]));
    let found = bench.get("/doctor/host?tcp=2377&udp=4789").await.json();
    assert_eq!((&found[0]["Failed"], found[1].is_null()), (&"2377/tcp is closed".into(), true));
    assert_eq!(bench.get("/doctor/host?tcp=ssh").await.message(), (400, "'ssh' is not a port number".into()));
    assert_eq!(bench.get("/doctor/ports/9").await.message(), (404, "no service publishes port 9/tcp".into()));
}

#[tokio::test]
async fn ports_of_other_processes_are_refused_before_anything_is_made() {
    let bench = Bench::manager().await;
    bench
        .host
        .node()
        .ports
        .insert(8080, "it is used by nginx (pid 12): stop it, or publish another port".into());
    let taken = bench.post("/services/create", &spec("web", 8080)).await.message();
    let text = "service 'web' cannot publish port 8080/tcp: it is used by nginx (pid 12): stop it, or publish another port";
    assert_eq!(taken, (409, text.into()));
    let body = format!(r#"{{"Services":[{}]}}"#, spec("app_web", 8080));
    assert_eq!(bench.ask("PUT", "/stacks/app", body).await.status, 409);
    assert_eq!(bench.control.view().services().count(), 0);
    bench.host.node().ports.clear();
    assert_eq!(bench.post("/services/create", &spec("web", 8080)).await.status, 201);
    // From now on our own listener uses the port.
    bench.host.node().ports.insert(8080, "it is used by skep".into());
    let version = bench.get("/services/web").await.json()["Version"]["Index"].as_u64().unwrap();
    let path = format!("/services/web/update?version={version}");
    assert_eq!(bench.post(&path, &spec("web", 8080).replace("web:1", "web:2")).await.status, 200);
    let other = bench.post("/services/create", &spec("other", 8080)).await.message();
    assert!(other.0 == 400 && other.1.contains("already in use by service 'web'"), "{other:?}");
}

#[tokio::test]
async fn stacks_are_deployed_shown_and_removed() {
    let bench = Bench::manager().await;
    let labels = r#""Labels":{"com.docker.stack.namespace":"app"}"#;
    let service = spec("app_web", 0).replace(r#""Labels":{"app":"app_web"}"#, labels);
    let body =
        format!(r#"{{"Services":[{service}],"Networks":[{{"Name":"app_default",{labels}}}],"Prune":true}}"#);
    let done = bench.ask("PUT", "/stacks/app", body.clone()).await.json();
    assert_eq!(
        (&done["Revision"], &done["Created"][0], &done["Networks"][0]),
        (&1.into(), &"app_web".into(), &"app_default".into())
    );
    let again = bench.ask("PUT", "/v1.51/stacks/app", body.clone()).await.json();
    assert_eq!((&again["Revision"], &again["Unchanged"][0]), (&1.into(), &"app_web".into()));
    bench.ask("PUT", "/stacks/app", body.replace("web:1", "web:2")).await;
    let listed = bench.get("/stacks").await.json();
    assert_eq!(
        listed,
        serde_json::json!([{ "Name": "app", "Services": 1, "Revision": 2, "Status": "deploying" }])
    );
    let shown = bench.get("/stacks/app").await.json();
    assert_eq!((&shown["Name"], &shown["Revision"]), (&"app".into(), &2.into()));
    assert_eq!(shown["Spec"]["Services"][0]["TaskTemplate"]["ContainerSpec"]["Image"], "web:2");
    let gone = bench.ask("DELETE", "/stacks/app", "").await.json();
    assert_eq!((&gone["Services"][0], &gone["Networks"][0]), (&"app_web".into(), &"app_default".into()));
    let missing = (404, "nothing found in stack: app2".to_owned());
    assert_eq!(bench.get("/stacks/app2").await.message(), missing);
    assert_eq!(bench.ask("DELETE", "/stacks/app2", "").await.message(), missing);
}

#[tokio::test]
async fn a_service_whose_routes_are_kept_starts_first_unless_the_request_names_an_order_or_a_volume() {
    let bench = Bench::manager().await;
    let body = |more: &str, container: &str| {
        format!(r#"{{"Name":"web",{more}"TaskTemplate":{{"ContainerSpec":{{{container}"Image":"web:1"}}}}}}"#)
    };
    let routed = body(r#""Routes":[{"URL":"http://shop.internal"}],"#, "");
    assert_eq!(bench.post("/services/create", &routed).await.status, 201);
    for (more, container, starts_first) in [
        ("", "", true),
        (r#""UpdateConfig":{"Order":"stop-first"},"#, "", false),
        (r#""UpdateConfig":{"Parallelism":2},"#, "", true),
        ("", r#""Mounts":[{"Type":"volume","Source":"rows","Target":"/d"}],"#, false),
    ] {
        let version = bench.get("/services/web").await.json()["Version"]["Index"].clone();
        let answer =
            bench.post(&format!("/services/web/update?version={version}"), &body(more, container)).await;
        assert_eq!(answer.status, 200, "{}", answer.json());
        let order = bench.get("/services/web").await.json()["Spec"]["UpdateConfig"]["Order"].clone();
        assert_eq!(order == "start-first", starts_first, "{more}{container}");
    }
}
