//! Tests pulls, pushes and registry logins.

use axum::body::Body;
use axum::http::Request;
use http_body_util::BodyExt;
use skep_rest::ImageSummary;

use super::bench::Bench;

/// The HTTP status and first progress line of a pull with this login header.
async fn pulled(bench: &Bench, query: &str, login: &str) -> (u16, String) {
    let request = Request::post(format!("/images/create?{query}")).header("X-Registry-Auth", login);
    let response = bench.open(request.body(Body::empty()).unwrap()).await;
    let status = response.status().as_u16();
    let body = response.into_body().collect().await.unwrap().to_bytes();
    let line: serde_json::Value = serde_json::from_slice(&body).unwrap();
    let said = line["status"].as_str().or(line["message"].as_str()).unwrap();
    (status, said.to_owned())
}

#[tokio::test]
async fn names_tags_and_logins_reach_the_node() {
    let bench = Bench::alone();
    // The header is {"username":"ann","password":"p"}
    let ann = "eyJ1c2VybmFtZSI6ImFubiIsInBhc3N3b3JkIjoicCJ9";
    for (query, login, reported) in [
        ("fromImage=nginx&tag=1", "", "nginx:1 false "),
        ("fromImage=nginx&tag=sha256:ab", "e30=", "nginx@sha256:ab false "),
        ("fromImage=nginx", ann, "nginx true ann"),
    ] {
        assert_eq!(pulled(&bench, query, login).await, (200, reported.to_owned()));
    }
    let (status, message) = pulled(&bench, "fromImage=nginx", "?").await;
    assert!(status == 400 && message.contains("X-Registry-Auth"), "{status} {message}");
}

#[tokio::test]
async fn what_the_node_has_is_pushed() {
    let bench = Bench::alone();
    let web =
        ImageSummary { id: "sha256:1".into(), repo_tags: vec!["me/web:1".into()], ..ImageSummary::default() };
    bench.host.node().images = vec![web];
    assert_eq!(bench.post("/images/me/web/push?tag=1", "").await.json()["status"], "me/web:1 false");
    assert_eq!(bench.post("/images/me/web/push?tag=2", "").await.status, 404);
}

#[tokio::test]
async fn registries_are_asked_for_images_and_logins() {
    let bench = Bench::alone();
    let asked = bench.get("/distribution/127.0.0.1:5000/me/web:1/json").await;
    assert_eq!(asked.message(), (404, "127.0.0.1:5000/me/web:1 is in no registry".into()));
    let login =
        |password: &str| format!(r#"{{"username":"ann","password":"{password}","serveraddress":"r"}}"#);
    assert_eq!(bench.post("/auth", &login("right")).await.json()["Status"], "Login Succeeded");
    assert_eq!(bench.post("/auth", &login("wrong")).await.message(), (401, "wrong password".into()));
}
