//! Dockerfiles and ignore rules as people save them, and things that only have their names.

use rustix::fs::{CWD, FileType, Mode, mknodat};

use super::site::Site;
use crate::read_dockerfile;

fn pipe(site: &Site, name: &str) {
    mknodat(CWD, site.context.path().join(name), FileType::Fifo, Mode::RUSR, 0).unwrap();
}

#[tokio::test]
async fn pipes_are_never_opened() {
    let site = Site::new(&[("Other", "FROM base")]);
    for name in ["Dockerfile", "Other.dockerignore"] {
        pipe(&site, name);
    }
    for name in ["Dockerfile", "Other"] {
        let error = read_dockerfile(site.context.path(), name).unwrap_err().to_string();
        assert!(error.starts_with(name) && error.contains("must be a plain file"), "{error}");
    }
    pipe(&site, ".dockerignore");
    assert!(site.error("FROM base").await.contains("must be a plain file"));
}

#[test]
fn a_large_file_is_not_called_missing() {
    let site = Site::new(&[("Dockerfile", &"#".repeat((1 << 20) + 1))]);
    let error = |name| read_dockerfile(site.context.path(), name).unwrap_err().to_string();
    assert_eq!(error("Dockerfile"), "Dockerfile has 1048577 bytes, more than the limit of 1 MiB");
    assert_eq!(error("../none"), "the build context has no file ../none");
}

#[tokio::test]
async fn lines_may_end_with_a_carriage_return() {
    let files = [("Dockerfile", "FROM base\rCOPY a /a\r"), (".dockerignore", "b\ra\r"), ("a", "a")];
    let site = Site::new(&files);
    let (text, _) = read_dockerfile(site.context.path(), "Dockerfile").unwrap();
    assert!(site.error(&text).await.contains("is left out by .dockerignore"));
    std::fs::write(site.context.path().join("Old"), b"# caf\xe9\nFROM base").unwrap();
    site.build(&read_dockerfile(site.context.path(), "Old").unwrap().0).await;
}
