//! Tests loading, importing, saving and removing images.

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::Path;

    use sha2::{Digest, Sha256};
    use skep_harness::{Host, eventually, until};
    use tar::{Builder, EntryType, Header};

    const BUSYBOX: &str = "/bin/busybox";

    /// Writes a tar archive of a root file system that only has busybox.
    fn root(path: &Path) {
        let mut builder = Builder::new(fs::File::create(path).unwrap());
        builder.append_path_with_name(BUSYBOX, "bin/busybox").unwrap();
        for directory in ["etc", "data", "tmp"] {
            let mut header = Header::new_gnu();
            header.set_entry_type(EntryType::Directory);
            header.set_size(0);
            header.set_mode(0o755);
            builder.append_data(&mut header, directory, std::io::empty()).unwrap();
        }
        let mut header = Header::new_gnu();
        header.set_entry_type(EntryType::Symlink);
        header.set_size(0);
        builder.append_link(&mut header, "bin/sh", "busybox").unwrap();
        builder.finish().unwrap();
    }

    fn host() -> Host {
        let host = Host::started();
        host.skep(&["swarm", "init"]).ok();
        host
    }

    fn imported() -> Host {
        let host = host();
        let archive = host.path("root.tar");
        root(&archive);
        let change = "CMD [\"/bin/sh\", \"-c\", \"echo imported; exec busybox sleep 1000\"]";
        host.skep(&["image", "import", "--change", change, archive.to_str().unwrap(), "bb:1"]).ok();
        host
    }

    fn deploy(host: &Host, stack: &str, text: &str) {
        let file = host.path("compose.yml");
        fs::write(&file, text).unwrap();
        host.skep(&["stack", "deploy", "-c", file.to_str().unwrap(), stack]).ok();
    }

    #[test]
    fn an_imported_root_file_system_runs() {
        let host = imported();
        fs::create_dir(host.path("shared")).unwrap();
        let shared = host.path("shared");
        deploy(
            &host,
            "bb",
            &format!(
                r#"
services:
  plain: {{image: "bb:1", stop_grace_period: 1s}}
  asked:
    image: bb:1
    hostname: asked
    stop_grace_period: 1s
    user: "7:8"
    working_dir: /data
    environment: {{WORD: told}}
    command: ["/bin/sh", "-c", "busybox id; busybox hostname; busybox pwd; echo $$WORD; busybox df -m /small | busybox tail -1; echo kept > /shared/file; cat /sys/fs/cgroup/memory/memory.limit_in_bytes 2>/dev/null; exec busybox sleep 1000"]
    volumes:
      - {{type: bind, source: "{}", target: /shared}}
      - {{type: tmpfs, target: /small, tmpfs: {{size: 8388608}}}}
    deploy: {{resources: {{limits: {{memory: 32M, pids: 20}}}}}}
"#,
                shared.display()
            ),
        );
        let log = |service: &str| host.skep(&["service", "logs", "--raw", service]).ok();
        eventually(|| if log("bb_plain") == "imported\n" { Ok(()) } else { Err(log("bb_plain")) });
        // User 7 may not write into root's directory. The error message is part of the expected output.
        until("the other service speaks", || log("bb_asked").contains("told").then_some(()));
        let asked = log("bb_asked");
        for word in ["uid=7 gid=8", "\nasked\n", "\n/data\n", "/small"] {
            assert!(asked.contains(word), "{word:?} is missing in {asked}");
        }
        assert!(fs::read_dir(&shared).unwrap().next().is_none(), "user 7 may not write there");
        host.skep(&["stack", "rm", "--detach=false", "bb"]).ok();
        host.skep(&["swarm", "leave", "--force"]).ok();
        host.assert_clean();
    }

    #[test]
    fn a_used_image_stays_until_nothing_uses_it() {
        let host = imported();
        deploy(&host, "bb", "services: {one: {image: 'bb:1', stop_signal: SIGKILL}}");
        let used = host.skep(&["image", "rm", "bb:1"]).failed();
        assert!(used.contains("uses it") && used.contains("bb:1"), "{used}");
        host.skep(&["image", "tag", "bb:1", "bb:2"]).ok();
        host.skep(&["image", "rm", "bb:1"]).ok();
        host.skep(&["stack", "rm", "--detach=false", "bb"]).ok();
        eventually(|| {
            let removed = host.skep(&["image", "rm", "bb:2"]);
            if removed.code == 0 { Ok(()) } else { Err(removed.err) }
        });
        let events = ["events", "--since", "1h", "--until", "0s", "--format", "{{.Type}} {{.Action}}"];
        let happened = host.skep(&events).ok();
        for event in ["image import", "image tag", "container start", "container die", "image delete"] {
            assert!(happened.lines().any(|line| line == event), "{event} is missing in {happened}");
        }
        let names = host.skep(&["image", "ls", "--format", "{{.Repository}}"]).ok();
        assert!(!names.contains("bb"), "{names}");
    }

    #[test]
    fn archives_of_dockers_are_loaded_and_bad_ones_refused() {
        let host = imported();
        let archive = host.path("image.tar");
        docker_archive(&host.path("root.tar"), 1, &archive);
        let loaded = host.skep(&["image", "load", "-i", archive.to_str().unwrap()]).ok();
        assert_eq!(loaded.trim(), "Loaded image: saved:1");
        deploy(&host, "saved", "services: {one: {image: 'saved:1'}}");
        until("it runs", || {
            host.skep(&["service", "logs", "--raw", "saved_one"]).ok().contains("saved").then_some(())
        });
        let before = host.skep(&["image", "ls", "-q"]).ok();
        fs::write(host.path("bad.tar"), b"not an archive at all").unwrap();
        let bad = host.skep(&["image", "load", "-i", host.path("bad.tar").to_str().unwrap()]).failed();
        assert!(bad.contains("cannot read the image archive"), "{bad}");
        let mut cut = fs::read(&archive).unwrap();
        cut.truncate(cut.len() / 2);
        fs::write(host.path("cut.tar"), cut).unwrap();
        let cut = host.skep(&["image", "load", "-i", host.path("cut.tar").to_str().unwrap()]).failed();
        assert!(cut.contains("cannot read the image archive"), "{cut}");
        assert_eq!(host.skep(&["image", "ls", "-q"]).ok(), before, "nothing is half-loaded");
    }

    #[test]
    fn an_image_of_forty_layers_shows_all_of_them() {
        let host = Host::started();
        root(&host.path("root.tar"));
        let archive = host.path("image.tar");
        docker_archive(&host.path("root.tar"), 40, &archive);
        host.skep(&["load", "-i", archive.to_str().unwrap()]).ok();
        host.skep(&["swarm", "init"]).ok();
        let script = "set -- /layer*; echo $#; busybox cat /top";
        assert_eq!(host.skep(&["run", "--rm", "saved:1", script]).ok(), "39\n39");
    }

    #[test]
    fn saved_images_come_back_as_they_were() {
        let host = imported();
        let field = |image: &str, field: &str| {
            host.skep(&["image", "inspect", "--format", field, image]).ok().trim().to_owned()
        };
        host.skep(&["tag", "bb:1", "example.org/bb:2"]).ok();
        let id = field("bb:1", "{{.Id}}");
        let archive = host.path("saved.tar");
        let archive = archive.to_str().unwrap();
        host.skep(&["image", "save", "-o", archive, "bb:1", "none:1"]).failed();
        assert!(!Path::new(archive).exists(), "an image was missing");
        host.skep(&["image", "save", "-o", archive, "bb:1", "example.org/bb:2"]).ok();
        host.skep(&["image", "rm", "bb:1", "example.org/bb:2"]).ok();
        assert!(host.skep(&["image", "inspect", "bb:1"]).failed().contains("No such image"));
        let loaded = host.skep(&["load", "-i", archive]).ok();
        assert_eq!(loaded, "Loaded image: bb:1\nLoaded image: example.org/bb:2\n");
        assert_eq!(field("example.org/bb:2", "{{.Id}}"), id);
        let said = host.skep(&["run", "--rm", "bb:1", "/bin/sh", "-c", "echo works"]).ok();
        assert_eq!(said, "works\n");
        // The same through redirected output.
        let second = format!("{archive}.2");
        let output = fs::File::create(&second).unwrap();
        assert!(host.command().args(["save", "bb:1"]).stdout(output).status().unwrap().success());
        let loaded = host.skep(&["load", "-i", &second]).ok();
        assert_eq!(loaded, "Loaded image: bb:1\n");
    }

    #[test]
    fn the_history_of_an_image_is_reported() {
        let host = imported();
        let history = host.skep(&["history", "--no-trunc", "bb:1"]).ok();
        assert!(
            history.starts_with("IMAGE") && history.contains("imported from a root file system"),
            "{history}"
        );
        let size = host.skep(&["history", "-H=false", "--format", "{{.Size}}", "bb:1"]).ok();
        assert_eq!(size.trim().parse::<u64>().unwrap(), fs::metadata(BUSYBOX).unwrap().len());
        let quiet = host.skep(&["image", "history", "-q", "bb:1"]).ok();
        assert_eq!(quiet.trim().len(), 12, "{quiet}");
    }

    #[test]
    fn unused_images_are_pruned() {
        let host = imported();
        let root = host.path("root.tar");
        let root = root.to_str().unwrap();
        // The name moves to another image, so the first one has none left.
        host.skep(&["image", "import", "--change", "LABEL keep=yes", root, "bb:1"]).ok();
        let dangling = ["images", "-q", "--filter", "dangling=true"];
        assert_eq!(host.skep(&dangling).ok().lines().count(), 1);
        let asked = host.skep_with_input(&["image", "prune"], "n\n").failed();
        assert!(asked.contains("cancelled"), "{asked}");
        let pruned = host.skep(&["image", "prune", "-f"]).ok();
        // No space is freed, because the other image has the same layer.
        assert!(pruned.contains("deleted: sha256:") && pruned.ends_with("reclaimed space: 0B\n"), "{pruned}");
        assert_eq!(host.skep(&dangling).ok(), "");
        host.skep(&["run", "-d", "--name", "user", "bb:1", "/bin/sh", "-c", "exec busybox sleep 1000"]).ok();
        let kept = host.skep(&["image", "prune", "-a", "-f"]).ok();
        assert!(!kept.contains("bb:1"), "a container uses it: {kept}");
        host.skep(&["rm", "-f", "user"]).ok();
        let kept = host.skep(&["image", "prune", "-a", "-f", "--filter", "label!=keep"]).ok();
        assert!(!kept.contains("bb:1"), "{kept}");
        let pruned = host.skep(&["image", "prune", "-a", "-f"]).ok();
        assert!(pruned.contains("untagged: bb:1") && !pruned.contains("space: 0B"), "{pruned}");
    }

    /// An archive with a file of its own, `layer<number>`, and one that all such layers have.
    fn small_layer(number: usize) -> Vec<u8> {
        let text = number.to_string();
        let mut builder = Builder::new(Vec::new());
        for path in [format!("layer{number}"), "top".to_owned()] {
            append(&mut builder, &path, text.as_bytes());
        }
        builder.into_inner().unwrap()
    }

    fn append(builder: &mut Builder<impl std::io::Write>, path: &str, bytes: &[u8]) {
        let mut header = Header::new_gnu();
        header.set_size(bytes.len() as u64);
        header.set_mode(0o644);
        builder.append_data(&mut header, path, bytes).unwrap();
    }

    /// Writes an archive in the format of `docker save`: a root file system, and small layers above it.
    fn docker_archive(root: &Path, layers: usize, archive: &Path) {
        let digest = |bytes: &[u8]| hex::encode(Sha256::digest(bytes));
        let mut contents = vec![fs::read(root).unwrap()];
        contents.extend((1..layers).map(small_layer));
        let names: Vec<_> = (0..layers).map(|number| format!("l{number}/layer.tar")).collect();
        let ids: Vec<_> = contents.iter().map(|layer| format!("sha256:{}", digest(layer))).collect();
        let architecture = if cfg!(target_arch = "aarch64") { "arm64" } else { "amd64" };
        let config = serde_json::json!({
            "architecture": architecture, "os": "linux", "created": "2024-01-02T03:04:05Z",
            "config": {"Entrypoint": ["/bin/sh", "-c"], "Cmd": ["echo saved; exec busybox sleep 1000"]},
            "rootfs": {"type": "layers", "diff_ids": ids},
        });
        let config = config.to_string().into_bytes();
        let name = format!("{}.json", digest(&config));
        let manifest = serde_json::json!([{"Config": name, "RepoTags": ["saved:1"], "Layers": names}]);
        let manifest = manifest.to_string().into_bytes();
        let mut builder = Builder::new(fs::File::create(archive).unwrap());
        append(&mut builder, &name, &config);
        names.iter().zip(&contents).for_each(|(name, layer)| append(&mut builder, name, layer));
        append(&mut builder, "manifest.json", &manifest);
        builder.finish().unwrap();
    }
}
