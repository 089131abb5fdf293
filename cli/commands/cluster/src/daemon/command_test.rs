//! Tests how the daemon's flags and configuration file become its options.

use clap::Parser;

use super::*;

#[derive(Debug, Parser)]
struct Line {
    #[command(flatten)]
    daemon: Daemon,
}

fn options(words: &[&str], file: &str) -> Result<DaemonSettings, Failure> {
    let line = Line::try_parse_from(["daemon"].iter().chain(words)).unwrap();
    let file = serde_json::from_str(file).unwrap();
    line.daemon.refuse_twice(&file)?;
    line.daemon.options(file)
}

#[test]
fn defaults_follow_the_exec_root() {
    let plain = options(&[], "{}").unwrap();
    assert_eq!(plain.hosts, ["unix:///run/skep/skep.sock"]);
    assert_eq!(plain.pidfile, Path::new("/run/skep/skep.pid"));
    assert_eq!(plain.data_root, Path::new("/var/lib/skep"));
    let moved = options(&["--exec-root", "/tmp/x"], "{}").unwrap();
    assert_eq!(moved.hosts, ["unix:///tmp/x/skep.sock"]);
    assert_eq!(moved.pidfile, Path::new("/tmp/x/skep.pid"));
}

#[test]
fn flags_and_file_come_together() {
    let text = r#"{"data-root": "/d", "log-level": "warn", "labels": ["a=b"], "debug": true}"#;
    let both = options(&["-H", "unix:///a", "-H", "unix:///b", "--log-format", "json"], text).unwrap();
    assert_eq!(both.hosts, ["unix:///a", "unix:///b"]);
    assert_eq!(both.labels, ["a=b"]);
    assert!(both.log_json && both.debug);
    assert_eq!((both.log_level.as_str(), both.data_root), ("warn", "/d".into()));
}

#[test]
fn what_a_node_has_comes_from_flags_or_the_file() {
    let flags = options(&["--node-generic-resource", "GPU=a", "--node-generic-resource", "SSD=3"], "{}");
    let file = options(&[], r#"{"node-generic-resources": ["GPU=a", "SSD=3"]}"#);
    assert_eq!(flags.unwrap().generic, file.unwrap().generic);
    assert!(options(&["--node-generic-resource", "GPU"], "{}").unwrap_err().to_string().contains("'GPU'"));
}

#[test]
fn what_is_said_twice_is_refused() {
    let failure =
        options(&["--data-root", "/a", "-l", "info"], r#"{"data-root": "/b", "log-level": "info"}"#);
    let text = failure.unwrap_err().to_string();
    assert!(text.contains("data-root, log-level"), "{text}");
}

#[test]
fn mistakes_are_reported() {
    assert!(
        serde_json::from_str::<ConfigFile>(r#"{"data-rot": "/b"}"#)
            .unwrap_err()
            .to_string()
            .contains("data-rot")
    );
    for words in [
        ["-H", "http://0.0.0.0:2375"],
        ["--tlscert", "a"],
        ["--label", "x"],
        ["-l", "loud"],
        ["--log-format", "xml"],
    ] {
        assert!(options(&words, "{}").is_err(), "{words:?}");
    }
}

#[test]
fn the_limits_of_kept_logs_are_flags_or_keys() {
    let file = options(&[], r#"{"log-retention": "2d", "log-budget": "5g"}"#).unwrap();
    let flags = options(&["--log-retention", "48h", "--log-budget", "5g"], "{}").unwrap();
    for set in [file, flags] {
        assert_eq!((set.log_retention.unwrap().as_secs(), set.log_budget), (2 * 24 * 3600, Some(5 << 30)));
    }
    let wrong = options(&[], r#"{"log-retention": "long"}"#).unwrap_err().to_string();
    assert!(wrong.starts_with("log-retention: "), "{wrong}");
}

#[test]
fn registries_are_set_as_with_dockerd() {
    let text = r#"{"registry-mirrors": ["https://m"], "insecure-registries": ["r:5000"], "max-concurrent-downloads": 2, "image-budget": "5g"}"#;
    let file = options(&[], text).unwrap();
    let flags = "--registry-mirror https://m --insecure-registry r:5000 --max-concurrent-downloads 2 --image-budget 5g";
    let flags = options(&flags.split(' ').collect::<Vec<_>>(), "{}").unwrap();
    assert_eq!((&flags.mirrors, &flags.insecure_registries), (&file.mirrors, &file.insecure_registries));
    assert_eq!((flags.downloads, flags.image_budget), (file.downloads, file.image_budget));
    assert_eq!((flags.downloads, flags.uploads, flags.image_budget), (Some(2), None, 5 << 30));
    let twice = options(&["--registry-mirror", "https://n"], text).unwrap_err().to_string();
    assert!(twice.contains("registry-mirrors"), "{twice}");
}

#[test]
fn ports_come_with_certificates_and_a_socket() {
    let words = "-H tcp://0.0.0.0:2376 --tlsverify --tlscacert ca --tlscert cert --tlskey key";
    let flags = options(&words.split(' ').collect::<Vec<_>>(), "{}").unwrap();
    let text = r#"{"hosts": ["tcp://0.0.0.0:2376"], "tlsverify": true, "tlscacert": "ca", "tlscert": "cert", "tlskey": "key"}"#;
    let file = options(&[], text).unwrap();
    assert_eq!((&flags.hosts, &flags.tls), (&file.hosts, &file.tls));
    assert_eq!(flags.hosts, ["tcp://0.0.0.0:2376", "unix:///run/skep/skep.sock"]);
    assert_eq!(flags.tls.unwrap().key, Path::new("key"));
    assert!(options(&[], r#"{"tlsverify": false}"#).unwrap_err().to_string().contains("always verified"));
}

#[test]
fn default_ulimits_are_set_as_with_dockerd() {
    let text = r#"{"default-ulimits": {"nofile": {"Name": "nofile", "Soft": 10, "Hard": 20}}}"#;
    let flag = ["--default-ulimit", "nofile=10:20"];
    let expected = [Ulimit { name: "nofile".into(), soft: 10, hard: 20 }];
    assert_eq!(options(&[], text).unwrap().default_ulimits, expected);
    assert_eq!(options(&flag, "{}").unwrap().default_ulimits, expected);
    assert!(options(&flag, text).is_err(), "given twice");
    let unknown = options(&[], r#"{"default-ulimits": {"files": {"soft": 1, "hard": 1}}}"#).unwrap_err();
    assert!(unknown.to_string().starts_with("default-ulimits: 'files' is not one of"), "{unknown}");
}

#[test]
fn errors_name_the_file_and_the_key() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let path = file.path().to_str().unwrap();
    let read = |flags: &[&str], text: &str| {
        std::fs::write(path, text).unwrap();
        let line = Line::try_parse_from(["daemon", "--config-file", path].iter().chain(flags)).unwrap();
        line.daemon.read().map_err(|failure| failure.to_string())
    };
    assert_eq!(read(&[], r#"{"log-level": "INFO"}"#).unwrap().log_level, "info");
    for (text, reported) in [
        (r#"{"log-level": "loud"}"#, "log-level: 'loud' is not one of info"),
        (
            r#"{"max-concurrent-uploads": 4.0}"#,
            "max-concurrent-uploads: invalid type: floating point `4.0`, expected a whole",
        ),
        ("{} {}", "trailing characters"),
    ] {
        let error = read(&[], text).unwrap_err();
        assert!(error.starts_with(&format!("the configuration file {path}: {reported}")), "{error}");
    }
    assert!(read(&["-l", "loud"], "{}").unwrap_err().starts_with("log-level: 'loud'"));
}
