//! How stages depend on each other.

use std::time::Duration;

use serde_json::json;

use super::site::Site;

#[tokio::test]
async fn independent_stages_run_at_the_same_time() {
    let site = Site::new(&[]);
    let text = "FROM base AS a\nRUN meet\nRUN write a a\nFROM base AS b\nENV B=1\nRUN meet\nRUN write b b\n\
        FROM base AS unused\nRUN unused\nFROM scratch\nCOPY --from=a /a /\nCOPY --from=1 /b /\n";
    let build = site.build(text);
    tokio::time::timeout(Duration::from_secs(30), build).await.expect("the stages wait for each other");
    assert_eq!(site.layers().len(), 2);
    assert!(!site.ran().contains(&"unused".to_owned()));
}

#[tokio::test]
async fn equal_steps_of_two_stages_run_once() {
    let site = Site::new(&[]);
    let text = "FROM base AS a\nRUN write x x\nFROM base AS b\nRUN write x x\nCOPY --from=a /x /y";
    let mut request = site.request(text);
    request.no_cache = true;
    site.run(request).await.unwrap();
    assert_eq!(site.ran(), ["write x x"]);
}

#[tokio::test]
async fn a_stage_goes_on_where_another_ended() {
    let site = Site::new(&[]);
    let text = "FROM base AS one\nARG V=1\nENV E=e\nCMD [\"one\"]\nRUN write a a\nFROM one AS two\n\
        LABEL v=$V e=$E\nENTRYPOINT [\"x\"]\nFROM two\nRUN last";
    let mut request = site.request(text);
    request.target = Some("two".to_owned());
    request.names = vec!["name:1".to_owned()];
    site.run(request.clone()).await.unwrap();
    assert_eq!(site.config()["config"]["Labels"], json!({"v": "1", "e": "e"}));
    assert!(site.config()["config"].get("Cmd").is_none());
    assert_eq!(site.fake.notes.lock().images[0].1, ["name:1"]);
    assert_eq!(site.ran(), ["write a a"]);
    request.target = Some("three".to_owned());
    let error = site.run(request).await.unwrap_err().to_string();
    assert!(error.contains("no stage \"three\"") && error.contains("one, two"), "{error}");
}

#[tokio::test]
async fn triggers_of_the_base_run_first() {
    let site = Site::new(&[("a", "a")]);
    site.image("parent", json!({"OnBuild": ["COPY a /a", "COPY --from=early /e /e"]}), &[("p", "p")]);
    site.build("FROM base AS early\nRUN write e e\nFROM parent\nRUN write b b").await;
    assert_eq!(site.layers().len(), 4);
    assert!(site.config()["config"].get("OnBuild").is_none());
    let log = site.log.0.lock().clone();
    assert!(log.contains(&"[stage-1 2/4] ONBUILD COPY a /a".to_owned()), "{log:?}");
    site.image("bad", json!({"OnBuild": ["FROM x"]}), &[("p", "p")]);
    assert!(site.error("FROM bad").await.contains("ONBUILD of the base image"));
}

#[tokio::test]
async fn one_image_is_asked_for_once() {
    let site = Site::new(&[]);
    let mut request =
        site.request("FROM base AS a\nFROM base\nCOPY --from=base /srv/old /a\nCOPY --from=a /srv/old /b");
    request.pull = true;
    site.run(request).await.unwrap();
    assert_eq!(site.fake.notes.lock().pulls, [("base".to_owned(), true)]);
}

#[tokio::test]
async fn a_build_can_move_between_threads() {
    let site = std::sync::Arc::new(Site::new(&[]));
    let own = std::sync::Arc::clone(&site);
    tokio::spawn(async move { own.build("FROM base\nRUN nothing").await }).await.unwrap();
}
