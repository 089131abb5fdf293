//! Which steps run again after which change.

use std::fs;

use super::site::{Site, args};
use crate::{Base, BuildRequest};

/// What changes, how, and which commands run again.
type Change<'a> = (&'a str, &'a dyn Fn(), &'a [&'a str]);

const TEXT: &str = "FROM base\nARG V=1\nRUN write one 1\nCOPY a /a\nRUN write two 2\nLABEL l=1\nCOPY b /b\n";

#[tokio::test]
async fn only_what_depends_on_a_change_runs_again() {
    let site = Site::new(&[("a", "a"), ("b", "b"), ("c", "c")]);
    let first = site.build(TEXT).await;
    assert_eq!(site.ran(), ["write one 1", "write two 2"]);
    let views = site.fake.notes.lock().views;
    assert_eq!(site.build(TEXT).await, first);
    assert_eq!(site.fake.notes.lock().views, views, "a cached build opens no image");
    assert_eq!(site.log.0.lock().iter().filter(|line| *line == "cached").count(), 4);
    let changes: [Change<'_>; 6] = [
        ("a file that is not copied", &|| site.write("c", "new"), &[]),
        ("the last file", &|| site.write("b", "new"), &[]),
        ("only the time", &|| site.write("a", "a"), &[]),
        ("the first file", &|| site.write("a", "new"), &["write two 2"]),
        (
            "a mode",
            &|| {
                let mode = std::os::unix::fs::PermissionsExt::from_mode(0o600);
                fs::set_permissions(site.context.path().join("a"), mode).unwrap();
            },
            &["write two 2"],
        ),
        ("the files from before", &|| site.write("a", "a"), &[]),
    ];
    for (what, change, expected) in changes {
        change();
        let built = site.build(TEXT).await;
        assert_eq!(site.ran(), *expected, "{what}");
        assert_eq!(site.build(TEXT).await, built);
    }
}

#[tokio::test]
async fn texts_count_where_they_matter() {
    let site = Site::new(&[("a", "a"), ("b", "b")]);
    site.build(TEXT).await;
    site.ran();
    site.build(&TEXT.replace("l=1", "l=2")).await;
    assert!(site.ran().is_empty(), "labels are not for files");
    let mut request = site.request(TEXT);
    request.args = args(&[("V", "2"), ("HTTP_PROXY", "p")]);
    site.run(request).await.unwrap();
    assert_eq!(site.ran(), ["write one 1", "write two 2"], "arguments are variables of commands");
    let mut request = site.request(TEXT);
    request.args = args(&[("HTTP_PROXY", "p")]);
    site.run(request).await.unwrap();
    assert!(site.ran().is_empty(), "proxies make no difference");
}

#[tokio::test]
async fn lost_layers_are_made_again() {
    let site = Site::new(&[("a", "a"), ("b", "b")]);
    site.build(TEXT).await;
    site.ran();
    fs::remove_file(site.fake.archive(&site.layers()[1])).unwrap();
    site.build(TEXT).await;
    assert_eq!(site.ran(), ["write one 1"]);
    let mut request = site.request(TEXT);
    request.no_cache = true;
    site.run(request).await.unwrap();
    assert_eq!(site.ran(), ["write one 1", "write two 2"]);
}

#[tokio::test]
async fn equal_files_of_another_stage_change_nothing() {
    let site = Site::new(&[]);
    let text =
        "FROM base AS a\nRUN write x x\nRUN write other 1\nFROM base\nCOPY --from=a /x /x\nRUN write y y\n";
    site.build(text).await;
    site.ran();
    site.build(&text.replace("other 1", "other 2")).await;
    assert_eq!(site.ran(), ["write other 2"]);
}

const TWO_STAGES: &str = "FROM base AS a\nARG V\nCOPY a /a\nRUN write x x\nFROM base\nCOPY --from=a /x /x\n";

/// Builds the image as a pipeline has long ago, with a cache of its own.
async fn deployed(site: &Site) -> Base {
    let mut request = site.request(TWO_STAGES);
    request.labels.insert(skep_model::StackAccess::IMAGE_LABEL.into(), "shop".into());
    site.run(request).await.unwrap();
    site.fake.notes.lock().remembered.clear();
    let mut image = Base { config: site.config(), layers: site.layers() };
    image.config["created"] = "2020-01-01T00:00:00Z".into();
    image
}

#[tokio::test]
async fn only_the_same_inputs_keep_the_deployed_image() {
    type Edit = fn(&Site, &mut BuildRequest);
    let edits: [(Edit, bool); 9] = [
        (|site, _| site.write("not copied", ""), true),
        (|_, request| request.args = args(&[("HTTP_PROXY", "p")]), true),
        (|site, _| site.write("a", "new"), false),
        (|site, _| site.image("base", serde_json::json!({}), &[("new", "")]), false),
        (|_, request| request.args = args(&[("V", "2")]), false),
        (|_, request| request.dockerfile.push_str("USER app"), false),
        (|_, request| request.target = Some("a".into()), false),
        (|_, request| request.labels = [("a".into(), "b".into())].into(), false),
        (|_, request| request.no_cache = true, false),
    ];
    for (number, (edit, is_kept)) in edits.into_iter().enumerate() {
        let site = Site::new(&[("a", "a")]);
        let image = deployed(&site).await;
        let mut request = BuildRequest { deployed: Some(image.clone()), ..site.request(TWO_STAGES) };
        edit(&site, &mut request);
        site.run(request).await.unwrap();
        assert_eq!(site.config() == image.config, is_kept, "edit {number}");
    }
}

#[tokio::test]
async fn a_build_without_the_cache_replaces_the_deployed_image_at_the_next_deployment() {
    let site = Site::new(&[("a", "a")]);
    let deployed = Some(deployed(&site).await);
    let fresh = site.run(BuildRequest { no_cache: true, ..site.request(TWO_STAGES) }).await.unwrap();
    assert_eq!(site.run(BuildRequest { deployed, ..site.request(TWO_STAGES) }).await.unwrap(), fresh);
}

#[tokio::test]
async fn an_image_with_the_same_content_keeps_its_id_whatever_its_inputs() {
    let site = Site::new(&[("a", "a")]);
    let first = site.build(TWO_STAGES).await;
    assert_eq!(site.build(&format!("# A comment.\n{TWO_STAGES}")).await, first);
    // As in the cache of an older version.
    site.fake.notes.lock().remembered.retain(|key, _| !key.ends_with(" inputs"));
    site.build(TWO_STAGES).await;
    assert!(site.config().get(crate::inputs::INPUTS_FIELD).is_none());
}
