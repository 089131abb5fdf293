//! Commands and their mounts.

use std::fs;

use super::site::{Site, args};
use crate::{MountSource, Network, Secret};

#[tokio::test]
async fn commands_get_their_host_settings() {
    let site = Site::new(&[]);
    let text = "FROM base\nARG V=1\nARG A=arg\nENV E=$V\nUSER app\nSHELL [\"sh\", \"-e\"]\nRUN one $V\n\
        RUN --network=none [\"two\", \"$V\"]\nRUN <<EOF\n#!/bin/x\nthree\nEOF\n";
    let mut request = site.request(text);
    request.args = args(&[("no_proxy", "n")]);
    request.network = Network::Host;
    site.run(request).await.unwrap();
    let runs = std::mem::take(&mut site.fake.notes.lock().runs);
    let [one, two, three] = runs.as_slice() else { panic!("{runs:?}") };
    assert_eq!(one.name, "[7/9] RUN one $V");
    assert_eq!(one.args, ["sh", "-e", "one $V"]);
    let env: Vec<String> = one.env.iter().map(|(name, value)| format!("{name}={value}")).collect();
    assert_eq!(env, ["A=arg", "V=1", "PATH=/bin", "E=1", "no_proxy=n"]);
    assert_eq!(
        (one.user.as_str(), one.working_directory.as_str(), one.network),
        ("app", "/srv", Network::Host)
    );
    assert_eq!(
        (two.args.as_slice(), two.network),
        (["two".to_owned(), "$V".to_owned()].as_slice(), Network::None)
    );
    assert_eq!(three.args, ["/dev/pipes/EOF"]);
    assert_eq!(three.mounts[0].target, "/dev/pipes/EOF");
    let MountSource::File { content, mode: 0o755, .. } = &three.mounts[0].source else { panic!() };
    assert_eq!(content.0, b"#!/bin/x\nthree\n");
}

#[tokio::test]
async fn a_failed_command_is_named_with_its_code() {
    let site = Site::new(&[]);
    let error = site.run(site.request("FROM base\n\nRUN fail 3\nRUN nothing")).await.unwrap_err();
    assert_eq!(error.to_string(), "Dockerfile:3:1: RUN fail 3: the command failed with exit code 3");
    assert_eq!(error.exit_code(), Some(3));
    assert_eq!(site.ran(), ["fail 3"]);
}

/// Options of a mount, and what a command finds there.
#[tokio::test]
async fn mounts_bring_files() {
    let site = Site::new(&[("a", "a"), ("hidden", "h"), ("w*", "star")]);
    let table = [
        ("source=a,target=/m", "/m", "a"),
        ("source=w*,target=/m", "/m", "star"),
        ("target=m,rw", "/srv/m/a", "a"),
        ("from=base,source=/srv,target=/m", "/m/old", "old"),
        ("from=base,source=lib,target=/m,rw", "/m/old", "old"),
        ("type=cache,target=/c", "/c/old", "nothing"),
        ("type=cache,target=/c,id=d,from=base,source=srv", "/c/old", "old"),
        ("type=cache,target=/c,id=d,sharing=private", "/c/old", "old"),
        ("type=cache,target=/c,id=d,sharing=locked", "/c/old", "old"),
        ("type=tmpfs,target=/t,size=1k", "/t", "Some(1024)"),
        ("type=secret,id=s", "/run/secrets/s", "word"),
        ("type=secret,id=s,required,target=/x", "/x", "word"),
    ];
    for ignored in ["", "hidden"] {
        site.write(".dockerignore", ignored);
        for (options, path, expected) in table {
            let mut request = site.request(&format!("FROM base\nRUN --mount={options} show {path}"));
            request.keyring = Some(std::sync::Arc::new(std::collections::BTreeMap::from([(
                "s".to_owned(),
                Secret(b"word".to_vec()),
            )])));
            request.no_cache = true;
            site.run(request).await.unwrap_or_else(|error| panic!("{options}: {error}"));
            let log = site.log.0.lock();
            assert!(log.contains(&format!("> {expected}")), "{options}: {log:?}");
        }
    }
    site.build("FROM base\nRUN --mount=target=/m show /m/hidden").await;
    assert!(site.log.0.lock().contains(&"> nothing".to_owned()), "ignored files are not mounted");
    assert_eq!(fs::read_dir(site.fake.dir.path().join("caches")).unwrap().count(), 2);
}

#[tokio::test]
async fn a_base_without_a_path_gets_one() {
    let site = Site::new(&[]);
    site.image("bare", serde_json::json!({}), &[("bin/", "")]);
    site.build("FROM bare\nENV PATH=/own:$PATH\nRUN nothing").await;
    let path = site.fake.notes.lock().runs[0].env[0].clone();
    assert!(path.0 == "PATH" && path.1.starts_with("/own:/usr/local/sbin:"), "{path:?}");
}

#[tokio::test]
async fn mounted_files_count_for_the_cache_and_secrets_do_not() {
    let site = Site::new(&[("a", "a")]);
    let text = "FROM base\nRUN --mount=source=a,target=/m --mount=type=secret,id=s,env=S nothing";
    let build = |secret: &str| {
        let mut request = site.request(text);
        request.keyring = Some(std::sync::Arc::new(std::collections::BTreeMap::from([(
            "s".to_owned(),
            Secret(secret.as_bytes().to_vec()),
        )])));
        site.run(request)
    };
    build("one").await.unwrap();
    let env = site.fake.notes.lock().runs[0].secrets.clone();
    assert!(env.contains(&("S".to_owned(), "one".to_owned())));
    assert_eq!(site.ran().len(), 1);
    build("two").await.unwrap();
    assert!(site.ran().is_empty());
    site.write("a", "b");
    build("two").await.unwrap();
    assert_eq!(site.ran().len(), 1);
    let missing = site.error("FROM base\nRUN --mount=type=secret,id=s,required x").await;
    assert!(missing.contains("the secret s is missing"), "{missing}");
    assert!(site.error("FROM base\nRUN --mount=type=ssh,required x").await.contains("--ssh default"));
}
