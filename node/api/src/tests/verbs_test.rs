//! Tests calls that copy, compare, measure and change single containers.

use skep_rest::{ContainerSummary, ImageSummary, PathStat, Volume};

use super::bench::Bench;

fn bench() -> Bench {
    let bench = Bench::alone();
    let container = |id: &str, state: &str| ContainerSummary {
        id: id.into(),
        names: vec![format!("/{id}")],
        image_id: "sha256:a".into(),
        state: state.into(),
        ..ContainerSummary::default()
    };
    let mut node = bench.host.node();
    node.containers = vec![container("db", "running"), container("old", "exited")];
    let cached = [("skep.build".to_owned(), "layer".to_owned())].into();
    node.images = vec![
        ImageSummary { id: "sha256:a".into(), size: 9, ..ImageSummary::default() },
        ImageSummary { id: "sha256:b".into(), size: 4, labels: Some(cached), ..ImageSummary::default() },
    ];
    node.volumes = vec![(Volume { name: "data".into(), ..Volume::default() }, true)];
    drop(node);
    bench
}

#[tokio::test]
async fn the_daemon_is_restarted_and_prepared_for_a_shutdown() {
    let bench = bench();
    let restarted = bench.ask("POST", "/system/restart", "null").await.json();
    assert_eq!(restarted, serde_json::json!({ "Version": "9.9.9" }));
    let drained = bench.ask("POST", "/system/drain", "null").await.json();
    assert_eq!(drained, serde_json::json!({ "ContainersStopped": 2 }));
}

#[tokio::test]
async fn files_are_copied_as_archives() {
    let bench = bench();
    let path = "/containers/db/archive?path=/etc";
    for method in ["HEAD", "GET"] {
        let answer = bench.ask(method, path, "").await;
        let stat = answer.headers["x-docker-container-path-stat"].as_bytes();
        assert_eq!(
            (answer.status.as_u16(), PathStat::from_header(stat).unwrap().name.as_str()),
            (200, "etc")
        );
        assert_eq!(answer.text(), if method == "GET" { "archive" } else { "" });
    }
    assert_eq!(bench.ask("PUT", path, "archive").await.status, 200);
    assert_eq!(bench.ask("PUT", path, "x").await.message(), (403, "/etc is read-only".into()));
    assert_eq!(bench.ask("PUT", "/containers/nobody/archive?path=/", "archive").await.status, 404);
    for method in ["GET", "PUT"] {
        let missing = bench.ask(method, "/containers/db/archive", "x").await;
        assert_eq!(missing.message(), (400, "the path is missing: send it as ?path=PATH".into()));
    }
    let changes = bench.get("/containers/db/changes").await.json();
    assert_eq!(changes, serde_json::json!([{ "Path": "/new", "Kind": 1 }]));
    assert_eq!(bench.get("/containers/db/export").await.text(), "archive");
}

#[tokio::test]
async fn use_is_reported_once_or_again_and_again() {
    let bench = bench();
    let once = bench.get("/containers/db/stats?stream=0&one-shot=1").await.json();
    assert_eq!((once["id"].as_str(), once["preread"].as_str()), (Some("db"), Some("")));
    let compared = bench.get("/containers/db/stats?stream=false").await.json();
    assert_eq!(
        (compared["preread"].as_str(), &compared["precpu_stats"]["online_cpus"]),
        (Some("now"), &2.into())
    );
    let shutdown = bench.shutdown.clone();
    let (streamed, ()) = tokio::join!(bench.get("/containers/db/stats"), async {
        bench.env.sleep(std::time::Duration::from_millis(1200)).await;
        shutdown.cancel();
    });
    assert_eq!(streamed.text().lines().count(), 2, "it ends with the daemon");
    assert_eq!(bench.get("/containers/nobody/stats").await.status, 404);
}

#[tokio::test]
async fn limits_are_checked() {
    let bench = bench();
    let update = async |body: &str| bench.post("/containers/db/update", body).await;
    let good = update(r#"{"Memory":64,"RestartPolicy":{"Name":"always"}}"#).await;
    assert_eq!((good.status.as_u16(), good.text().as_str()), (200, r#"{"Warnings":[]}"#));
    assert_eq!(update(r#"{"RestartPolicy":{"Name":"often"}}"#).await.status, 400);
    assert_eq!(update(r#"{"CpuRealtimePeriod":5}"#).await.status, 501);
}

#[tokio::test]
async fn space_is_counted_by_kind() {
    let bench = bench();
    let all = bench.get("/system/df").await.json();
    let expected = serde_json::json!([9, 5, 14, 7, 1, "sha256:b"]);
    let reported = serde_json::json!([
        all["LayersSize"],
        all["Containers"][0]["SizeRw"],
        all["Containers"][0]["SizeRootFs"],
        all["Volumes"][0]["UsageData"]["Size"],
        all["Volumes"][0]["UsageData"]["RefCount"],
        all["BuildCache"][0]["ID"],
    ]);
    assert_eq!((reported, all["Images"].as_array().unwrap().len()), (expected, 1));
    let volumes = bench.get("/system/df?type=volume").await.json();
    assert!(volumes["Images"].is_null() && volumes["Volumes"].is_array());
    assert_eq!(bench.get("/system/df?type=x").await.status, 400);
    assert_eq!(bench.get("/containers/json?size=1").await.json()[0]["SizeRw"], 5);
    assert_eq!(bench.get("/containers/db/json?size=1").await.json()["SizeRootFs"], 14);
}
