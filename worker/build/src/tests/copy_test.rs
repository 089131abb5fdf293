//! Where copies put files, and how they look there.

use std::fs::{self, Permissions};
use std::os::unix::fs::{PermissionsExt, symlink};

use super::site::Site;

fn site() -> Site {
    let site =
        Site::new(&[("a.txt", "a"), ("b.txt", "b"), ("dir/c.txt", "c"), ("dir/sub/d.md", "d"), ("x y", "s")]);
    for path in ["dir", "dir/sub"] {
        fs::set_permissions(site.context.path().join(path), Permissions::from_mode(0o700)).unwrap();
    }
    symlink("c.txt", site.context.path().join("dir/link")).unwrap();
    symlink("dir", site.context.path().join("way")).unwrap();
    site
}

/// Instructions on top of the image `base`, and what the last layer holds.
#[tokio::test]
async fn copies_follow_the_rules_for_paths() {
    let srv = "750 7:8 srv";
    let table: &[(&str, &[&str])] = &[
        ("COPY a.txt /new", &["644 0:0 new a"]),
        ("COPY a.txt /new/", &["755 0:0 new", "644 0:0 new/a.txt a"]),
        ("COPY a.txt /x/y/z", &["755 0:0 x", "755 0:0 x/y", "644 0:0 x/y/z a"]),
        ("COPY a.txt .", &[srv, "644 0:0 srv/a.txt a"]),
        ("COPY a.txt /srv", &[srv, "644 0:0 srv/a.txt a"]),
        ("COPY a.txt b.txt /srv", &[srv, "644 0:0 srv/a.txt a", "644 0:0 srv/b.txt b"]),
        ("COPY a.txt old", &[srv, "644 0:0 srv/old a"]),
        ("COPY a.txt /lib/", &[srv, "644 0:0 srv/a.txt a"]),
        ("COPY *.txt /n/", &["755 0:0 n", "644 0:0 n/a.txt a", "644 0:0 n/b.txt b"]),
        ("COPY [\"x y\", \"/n\"]", &["644 0:0 n s"]),
        (
            "COPY dir /n",
            &[
                "700 0:0 n",
                "644 0:0 n/c.txt c",
                "777 0:0 n/link -> c.txt",
                "700 0:0 n/sub",
                "644 0:0 n/sub/d.md d",
            ],
        ),
        ("COPY way/sub /srv", &[srv, "644 0:0 srv/d.md d"]),
        ("COPY way/link /n/", &["755 0:0 n", "644 0:0 n/link c"]),
        (
            "COPY --exclude=*.txt --exclude=link dir /n",
            &["700 0:0 n", "700 0:0 n/sub", "644 0:0 n/sub/d.md d"],
        ),
        ("COPY --chown=app --chmod=600 a.txt /n/", &["755 100:101 n", "600 100:101 n/a.txt a"]),
        ("COPY --chown=5:staff a.txt /n", &["644 5:50 n a"]),
        (
            "COPY --parents dir/sub/d.md /n/",
            &["755 0:0 n", "755 0:0 n/dir", "755 0:0 n/dir/sub", "644 0:0 n/dir/sub/d.md d"],
        ),
        ("COPY --parents dir/./sub/*.md /n/", &["755 0:0 n", "755 0:0 n/sub", "644 0:0 n/sub/d.md d"]),
        ("COPY <<F /n\n$A\nF", &["644 0:0 n base"]),
        ("COPY --from=base /srv/old /n", &["640 7:8 n old"]),
        ("COPY --from=base /srv /n", &["750 7:8 n", "640 7:8 n/old old"]),
        ("WORKDIR /w/v", &["755 0:0 w", "755 0:0 w/v"]),
        ("USER app\nWORKDIR /w", &["755 100:101 w"]),
    ];
    let site = site();
    for (text, expected) in table {
        site.build(&format!("FROM base\n{text}")).await;
        assert_eq!(site.files(), *expected, "{text}");
        // The result is the same without a cache.
        let layers = site.layers();
        let mut request = site.request(&format!("FROM base\n{text}"));
        request.no_cache = true;
        site.run(request).await.unwrap();
        assert_eq!(site.layers(), layers, "{text}");
    }
}

#[tokio::test]
async fn names_of_the_same_file_stay_such() {
    let site = Site::new(&[]);
    let files =
        [("a/", ""), ("a/x", "text"), ("a/y", "=> a/x"), ("b/", ""), ("b/x", "other"), ("b/z", "=> a/x")];
    site.image("linked", serde_json::json!({}), &files);
    site.build("FROM base\nCOPY --from=linked /a /n").await;
    assert_eq!(site.files(), ["750 7:8 n", "640 7:8 n/x text", "640 7:8 n/y -> n/x"]);
    site.build("FROM base\nCOPY --from=linked /a /b /n/").await;
    let expected =
        ["750 7:8 n", "640 7:8 n/x text", "640 7:8 n/y -> n/x", "640 7:8 n/x other", "640 7:8 n/z text"];
    assert_eq!(site.files(), expected, "a name that was replaced is no longer the same file");
}

#[tokio::test]
async fn what_fits_nothing_makes_no_layer() {
    let site = site();
    site.build("FROM base\nCOPY *.none /n/\nWORKDIR /srv").await;
    assert_eq!(site.layers().len(), 1);
}

#[tokio::test]
async fn wrong_copies_are_refused() {
    let site = site();
    site.write(".wh.a", "");
    let table = [
        ("COPY none /n", "none is not in the build's context"),
        ("COPY *.txt /n", "end it with /"),
        ("COPY dir /srv/old", "/srv/old is a file in the image"),
        ("COPY .wh.a /", "means a deleted file"),
        ("COPY --chmod=x a.txt /n", "--chmod must be"),
        ("COPY --chown=who a.txt /n", "no user \"who\""),
        ("COPY https://example.com/a /n", "use ADD for https://example.com/a"),
        ("ADD https://example.com/a.git /n", "can't clone git repositories"),
        ("ADD --checksum=sha256:00 https://example.com/a /n", "--checksum must be"),
        (&format!("ADD --checksum=sha256:{} a.txt /n", "0".repeat(64)), "--checksum is for one URL"),
    ];
    for (text, message) in table {
        let error = site.error(&format!("FROM base\n{text}")).await;
        assert!(error.starts_with("Dockerfile:2:1: ") && error.contains(message), "{text}: {error}");
    }
    site.build(&format!("FROM scratch\nCOPY a.txt {}/", "/a".repeat(2000))).await;
    let long = format!("FROM base\nCOPY a.txt {}", "/a".repeat(100_000));
    assert!(site.error(&long).await.contains("more than 4096 bytes"));
}

#[tokio::test]
async fn ignored_files_are_not_there() {
    let site = site();
    site.write(".dockerignore", "*\n!dir/sub/d.md\n!b.txt\n");
    site.build("FROM base\nCOPY . /n").await;
    let expected =
        ["755 0:0 n", "644 0:0 n/b.txt b", "700 0:0 n/dir", "700 0:0 n/dir/sub", "644 0:0 n/dir/sub/d.md d"];
    assert_eq!(site.files(), expected);
    assert!(site.error("FROM base\nCOPY a.txt /n").await.contains("is left out by .dockerignore"));
    assert!(site.error("FROM base\nCOPY way/c.txt /n").await.contains("is left out by .dockerignore"));
    let mut request = site.request("FROM base\nCOPY a.txt /n");
    request.ignore = Some(String::new());
    site.run(request).await.unwrap();
}

#[tokio::test]
async fn add_unpacks_archives() {
    let site = site();
    let layer =
        site.fake.layer(&[("./", ""), ("srv/", ""), ("srv/new", "n"), ("l", "-> /x"), ("lib/z", "z")]);
    fs::copy(site.fake.archive(&layer), site.context.path().join("t.tar")).unwrap();
    site.build("FROM base\nADD t.tar /").await;
    let expected = ["750 7:8 srv", "640 7:8 srv/new n", "640 7:8 l -> /x", "640 7:8 srv/z z"];
    assert_eq!(site.files(), expected);
    site.build("FROM base\nADD --chown=1 t.tar a.txt /n/").await;
    assert_eq!(site.files()[..3], ["755 1:1 n", "750 1:1 n/srv", "640 1:1 n/srv/new n"]);
    site.build("FROM base\nADD --unpack=false t.tar /n").await;
    assert_eq!(site.files().len(), 1);
    // What only looks packed is a plain file.
    site.write("odd.bz2", "BZh91 no");
    site.build("FROM base\nADD odd.bz2 /").await;
    assert_eq!(site.files().len(), 1);
    for program in ["gzip", "bzip2", "xz"] {
        let mut pack = std::process::Command::new(program);
        let packed = pack.args(["-kf", "t.tar"]).current_dir(site.context.path()).status().unwrap();
        assert!(packed.success(), "{program}");
    }
    for end in ["gz", "bz2", "xz"] {
        site.build(&format!("FROM base\nADD t.tar.{end} /")).await;
        assert_eq!(site.files(), expected, "{end}");
    }
}
