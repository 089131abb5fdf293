//! Tests that data directories of earlier releases still work. `released/` has them by commit, each from a node that
//! lost its power. The programs in their images are replaced with those of this machine, and backups of images are
//! left out, because they would make the archives large.

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::fs;
    use std::os::unix::fs::PermissionsExt;
    use std::path::Path;
    use std::process::Command;

    use serde_json::Value;
    use skep_harness::{Host, eventually, skep_binary, until};

    /// A host with the data of this release. `place` is the original path of the data directory, which records of
    /// containers contain.
    fn host(release: &str, place: &str) -> Host {
        let host = Host::new();
        let data = host.path("data");
        fs::create_dir_all(&data).unwrap();
        let archive = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released").join(release);
        let unpacked = Command::new("tar").arg("-xzf").arg(archive).arg("-C").arg(&data).status().unwrap();
        assert!(unpacked.success());
        for record in fs::read_dir(data.join("containers")).unwrap() {
            let record = record.unwrap().path().join("record.json");
            let text = fs::read_to_string(&record).unwrap().replace(place, data.to_str().unwrap());
            fs::write(record, text).unwrap();
        }
        for layer in fs::read_dir(data.join("images/layers")).unwrap() {
            let layer = layer.unwrap().path();
            if layer.join("bin").is_dir() {
                fs::copy("/bin/busybox", layer.join("bin/busybox")).unwrap();
            } else if !layer.join("www").is_dir() {
                fs::copy(skep_binary(), layer.join("skep")).unwrap();
            }
        }
        host
    }

    fn inspected(host: &Host, kind: &str, name: &str) -> Value {
        let text = host.skep(&[kind, "inspect", name]).ok();
        serde_json::from_str::<Vec<Value>>(&text).unwrap().remove(0)
    }

    fn the_overlap_is_reported_and_can_be_cured(host: &Host) {
        let fault = "overlaps the route to 10.0.0.0/16";
        eventually(|| match host.skep(&["doctor"]) {
            ran if ran.code == 1 && ran.out.contains(fault) => Ok(()),
            ran => Err(format!("{ran:?}")),
        });
        let moved = host.skep(&["swarm", "update", "--default-addr-pool", "172.20.0.0/14"]);
        assert!(moved.code == 0 && !moved.err.contains(fault), "{moved:?}");
        eventually(|| match host.get(8080, "/") {
            Ok(answer) if answer.body.contains("172.20.") => Ok(()),
            other => Err(format!("{other:?}")),
        });
    }

    #[test]
    fn the_first_releases_data_open_whole() {
        let mut host = host("e55392e.tar.gz", "/tmp/tmp.qZnaIl2tMW/n1/data");
        // As in a cloud whose private network is where that release put the ingress network.
        host.namespaces().add_route("10.0.0.0/16");
        host.start();
        eventually(|| {
            let services = host.skep(&["service", "ls", "--format", "{{.Name}} {{.Replicas}} {{.Ports}}"]);
            let wanted = "db 1/1 \njob 0/2 (2/2 completed) \nshop_back 1/1 \nshop_web 2/2 *:8080->80/tcp\n";
            if services.out == wanted { Ok(()) } else { Err(format!("{services:?}")) }
        });
        assert_eq!(host.skep(&["stack", "ls", "--format", "{{.Name}} {{.Services}}"]).ok(), "shop 2\n");
        assert_eq!(host.skep(&["secret", "ls", "--format", "{{.Name}}"]).ok(), "s1\n");
        assert_eq!(inspected(&host, "config", "c1")["Spec"]["Data"], "dHdvCg==");
        assert_eq!(
            inspected(&host, "service", "shop_web")["PreviousSpec"]["TaskTemplate"]["ContainerSpec"]["Env"]
                [0],
            "A=1"
        );
        eventually(|| match host.get(8080, "/") {
            Ok(answer) if answer.status == 200 => Ok(()),
            other => Err(format!("{other:?}")),
        });

        // Files written by programs still exist, and the secret and config still reach their containers.
        let seen = host.path("data/volumes/vol1/_data/seen");
        eventually(|| match fs::read_to_string(&seen).unwrap() {
            text if text == "one\ntwo\nplain\none\ntwo\n" => Ok(()),
            text => Err(text),
        });
        assert!(
            host.skep(&["ps", "-a", "--format", "{{.Names}} {{.Status}}"]).ok().contains("plain Exited (0)")
        );
        assert_eq!(host.skep(&["logs", "plain"]).ok(), "one\ntwo\nplain\n");
        host.skep(&["start", "plain"]).ok();
        eventually(|| match host.skep(&["logs", "plain"]).ok() {
            logs if logs.ends_with("one\ntwo\nplain\none\ntwo\nplain\n") => Ok(()),
            logs => Err(logs),
        });
        the_overlap_is_reported_and_can_be_cured(&host);
    }

    #[test]
    fn data_of_format_2_open_whole() {
        let mut host = host("0ea713d1.tar.gz", "/var/lib/skep");
        host.start();
        the_shop_is_whole(&host, &[]);
    }

    #[test]
    fn data_of_format_8_open_whole() {
        let mut host = host("c2b3b09c.tar.gz", "/var/lib/skep");
        start_with_data_in_var_lib(&mut host);
        let blog = [
            ("service", "blog_night 0/0 (scheduled)"),
            ("service", "blog_site 1/1"),
            ("network", "blog_default"),
            ("volume", "blog_files"),
        ];
        the_shop_is_whole(&host, &blog);
        let has_row = |command: &str, row: &str| {
            let table = host.skep(&command.split(' ').collect::<Vec<_>>()).ok();
            assert!(table.split_whitespace().collect::<Vec<_>>().join(" ").contains(row), "{table}");
        };
        has_row("token ls", "ci deploy blog active never");
        has_row("stack history blog", "deploy +night; +site succeeded root@h1 first");
        has_row("audit", "root@h1 socket token create ci changed");
        has_row("job ls", "blog_night 0 3 1 1 * Europe/Berlin");
        host.skep(&["job", "run", "blog_night"]).ok();
        has_row("job logs blog_night", "report");
        the_route_answers(&host);

        let file = host.path("data/volumes/blog_files/_data/a");
        assert_eq!(fs::read_to_string(&file).unwrap(), "later\n");
        host.skep(&["volume", "restore", "--at", "a0c649dc", "blog_files"]).ok();
        assert_eq!(fs::read_to_string(&file).unwrap(), "saved\n");
        the_stored_history_rolls_back(&host);
    }

    #[test]
    fn data_of_format_9_open_whole() {
        the_wiki_is_whole(
            "695622e7.tar.gz",
            "b21018b849833de44b498780cc9cdac9243a9e2a641a5ede0264ff5334f0f8cc",
        );
    }

    #[test]
    fn data_of_format_10_open_whole() {
        the_wiki_is_whole(
            "04b37544.tar.gz",
            "80b84c072c3c4d5c0002d8e5a49d4ecbf0ccbdbda2142f023f2a69f1747de19a",
        );
    }

    /// Checks what the archives have had since format 9. `pages` is the wiki's anonymous volume.
    fn the_wiki_is_whole(release: &str, pages: &str) {
        let mut host = host(release, "/var/lib/skep");
        start_with_data_in_var_lib(&mut host);
        let others = [
            ("service", "blog_night 0/0 (scheduled)"),
            ("service", "blog_site 1/1"),
            ("service", "wiki_app 1/1"),
            ("network", "blog_default"),
            ("network", "wiki_default"),
            ("volume", "blog_files"),
            ("volume", pages),
        ];
        the_shop_is_whole(&host, &others);
        let written = fs::read_to_string(host.path(&format!("data/volumes/{pages}/_data/a"))).unwrap();
        assert!(written.starts_with("page1\npage2\n"), "{written}");
        the_route_answers(&host);
        the_stored_history_rolls_back(&host);
    }

    fn the_stored_history_rolls_back(host: &Host) {
        let spec = |name, which| inspected(host, "service", name)[which]["TaskTemplate"].clone();
        let first = spec("blog_site", "Spec");
        host.skep(&[
            "service",
            "update",
            "-d",
            "--env-add",
            "NEW=1",
            "--update-order",
            "start-first",
            "blog_site",
        ])
        .ok();
        host.skep(&["stack", "rollback", "blog"]).ok();
        assert_eq!(spec("blog_site", "Spec"), first);
        the_route_answers(host);

        let previous = spec("shop_web", "PreviousSpec");
        assert_ne!(spec("shop_web", "Spec"), previous);
        host.skep(&["stack", "rollback", "shop"]).ok();
        assert_eq!(spec("shop_web", "Spec"), previous);
    }

    /// The swarm's backup target is a directory below /var/lib/skep. Only this daemon sees its data there.
    fn start_with_data_in_var_lib(host: &mut Host) {
        let script = r#"#!/bin/sh
            [ "$1" = daemon ] || exec "$0.real" "$@"
            inside='mount -t tmpfs none /var/lib && ln -s "$SKEP_DATA_ROOT" /var/lib/skep && exec "$0" "$@"'
            exec unshare --mount sh -c "$inside" "$0.real" "$@""#;
        let wrapper = host.path("skep");
        fs::write(&wrapper, script).unwrap();
        fs::set_permissions(&wrapper, fs::Permissions::from_mode(0o755)).unwrap();
        fs::copy(skep_binary(), host.path("skep.real")).unwrap();
        host.install(&wrapper);
        host.start();
    }

    fn the_route_answers(host: &Host) {
        let root = host.path("root.pem");
        fs::write(&root, host.skep(&["route", "ca"]).ok()).unwrap();
        eventually(|| {
            let mut curl = Command::new("curl");
            curl.args(["-sS", "--connect-to", "::127.0.0.1:", "https://site.internal/", "--cacert"]);
            host.enter(curl.arg(&root));
            match curl.output().unwrap() {
                answer if answer.stdout == b"Hostname\n" => Ok(()),
                answer => Err(format!("{answer:?}")),
            }
        });
    }

    /// Checks what the archives have had since format 2. `more` has the kinds and list entries of further objects.
    fn the_shop_is_whole(host: &Host, more: &[(&str, &str)]) {
        let lists = [
            (
                "service",
                "db 1/1\njob 0/1 (1/1 completed)\nshop_cache 1/1\nshop_web 2/2\n",
                "{{.Name}} {{.Replicas}}",
            ),
            ("secret", "s1\nshop_key\n", "{{.Name}}"),
            ("config", "c1\n", "{{.Name}}"),
            ("network", "bridge\nhost\ningress\nlocal1\nnet1\nnone\nshop_default\n", "{{.Name}}"),
            ("volume", "shop_data\nvol1\n", "{{.Name}}"),
            ("image", "bb\nweb\n", "{{.Repository}}"),
        ];
        for (kind, wanted, format) in lists {
            let further = more.iter().filter(|(of, _)| *of == kind).map(|(_, line)| *line);
            let wanted: BTreeSet<_> = wanted.lines().chain(further).collect();
            eventually(|| match host.skep(&[kind, "ls", "--format", format]) {
                listed if listed.out.lines().collect::<BTreeSet<_>>() == wanted => Ok(()),
                listed => Err(format!("{kind}: {listed:?}")),
            });
        }
        eventually(|| match host.get(8080, "/") {
            Ok(answer) if answer.status == 200 => Ok(()),
            other => Err(format!("{other:?}")),
        });
        let seen = host.path("data/volumes/vol1/_data/seen");
        until("db has read its secret and config", || {
            (fs::read_to_string(&seen).unwrap() == "one\ntwo\nplain\none\ntwo\n").then_some(())
        });
        until("the standalone container runs again", || {
            (inspected(host, "container", "always")["State"]["Status"] == "running").then_some(())
        });
        assert_eq!(host.skep(&["logs", "plain"]).ok(), "line\n");
    }
}
