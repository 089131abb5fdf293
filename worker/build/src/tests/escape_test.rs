//! No path leads out of the context or the image.

use std::fs::{self, File};
use std::os::unix::fs::symlink;

use tempfile::TempDir;

use super::site::Site;

/// A context, and a directory beside it with a file that no build may see.
fn site() -> (Site, TempDir) {
    let (site, outside) = (Site::new(&[("dir/a", "a")]), TempDir::new().unwrap());
    fs::write(outside.path().join("key"), "key").unwrap();
    (site, outside)
}

#[tokio::test]
async fn sources_stay_in_the_context() {
    let (site, outside) = site();
    let key = outside.path().join("key");
    symlink(&key, site.context.path().join("absolute")).unwrap();
    let name = outside.path().file_name().unwrap().to_str().unwrap().to_owned();
    symlink(format!("../{name}/key"), site.context.path().join("relative")).unwrap();
    symlink(outside.path(), site.context.path().join("directory")).unwrap();
    let (up, key) = (format!("../{name}/key"), key.to_str().unwrap().to_owned());
    for source in ["absolute", "relative", "directory/key", &up, &key, &format!("dir/../..{key}")] {
        let error = site.error(&format!("FROM scratch\nCOPY {source} /n")).await;
        assert!(error.contains("is not in the build's context"), "{source}: {error}");
        let text = format!("FROM base\nRUN --mount=source={source},target=/m show /m");
        assert!(site.error(&text).await.contains("is not in the build's context"), "{source}");
    }
    site.build("FROM scratch\nCOPY directory/* /n/\nCOPY */key /n/").await;
    assert!(site.layers().is_empty());
    // A directory keeps its links as links.
    site.build("FROM scratch\nCOPY . /n").await;
    assert!(site.files().iter().all(|line| !line.ends_with(" key")), "{:?}", site.files());
}

#[tokio::test]
async fn a_link_as_rules_is_refused() {
    let (site, outside) = site();
    symlink(outside.path().join("key"), site.context.path().join(".dockerignore")).unwrap();
    assert!(site.error("FROM scratch").await.contains("must be a plain file"));
}

#[tokio::test]
async fn links_of_the_image_lead_nowhere_else() {
    let (site, _outside) = site();
    // `out` means `/etc` of the image, however many `..` it has.
    site.build("FROM base\nCOPY dir/a /out/new").await;
    assert_eq!(site.files(), ["750 7:8 etc", "644 0:0 etc/new a"]);
    site.build("FROM base\nCOPY dir/a ../../../n").await;
    assert_eq!(site.files(), ["644 0:0 n a"]);
    site.build("FROM base\nCOPY --from=base /out/group /n").await;
    assert!(site.files().concat().contains("staff"));
    site.image("loop", serde_json::json!({}), &[("l", "-> l"), ("p", "-> q"), ("q", "-> p")]);
    for path in ["l/a", "p/a"] {
        let error = site.error(&format!("FROM loop\nCOPY dir/a /{path}")).await;
        assert!(error.contains("too many links"), "{error}");
    }
}

#[tokio::test]
async fn archives_can_not_leave_their_directory() {
    let (site, _outside) = site();
    let mut archive = tar::Builder::new(File::create(site.context.path().join("t.tar")).unwrap());
    let mut header = tar::Header::new_gnu();
    header.as_mut_bytes()[..9].copy_from_slice(b"../escape");
    header.set_size(0);
    header.set_mode(0o644);
    header.set_uid(0);
    header.set_gid(0);
    header.set_mtime(0);
    header.set_cksum();
    archive.append(&header, std::io::empty()).unwrap();
    archive.finish().unwrap();
    assert!(site.error("FROM scratch\nADD t.tar /n/").await.contains("may lead out of it"));
}

#[tokio::test]
async fn special_files_are_not_copied() {
    use rustix::fs::{CWD, FileType, Mode, mknodat};
    let (site, _outside) = site();
    mknodat(CWD, site.context.path().join("dir/pipe"), FileType::Fifo, Mode::RUSR, 0).unwrap();
    site.build("FROM scratch\nCOPY dir /").await;
    assert_eq!(site.files(), ["644 0:0 a a"]);
}
