//! What instructions do to the configuration.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::site::{Site, args};

/// Instructions on top of the image `base`, a key of its settings, and its value afterwards.
#[tokio::test]
async fn instructions_change_the_settings() {
    let table = [
        ("ENV A=new B=$A", "Env", json!(["PATH=/bin", "A=new", "B=base"])),
        ("ARG A=arg\nENV C=$A", "Env", json!(["PATH=/bin", "A=base", "C=arg"])),
        ("ARG A=arg\nENV A=env\nENV C=$A", "Env", json!(["PATH=/bin", "A=env", "C=env"])),
        ("ARG X=1 Y=${X}2\nLABEL y=$Y", "Labels", json!({"y": "12"})),
        ("ARG TARGETARCH\nLABEL a=$TARGETARCH", "Labels", json!({"a": "amd64"})),
        ("LABEL a=$TARGETARCH", "Labels", json!({"a": ""})),
        ("CMD new $A", "Cmd", json!(["/bin/sh", "-c", "new $A"])),
        ("CMD [\"a\", \"b\"]", "Cmd", json!(["a", "b"])),
        ("CMD []", "Cmd", Value::Null),
        ("ENTRYPOINT [\"e\"]", "Cmd", Value::Null),
        ("CMD [\"c\"]\nENTRYPOINT [\"e\"]", "Cmd", json!(["c"])),
        ("SHELL [\"/bin/bash\", \"-ec\"]\nENTRYPOINT x", "Entrypoint", json!(["/bin/bash", "-ec", "x"])),
        ("WORKDIR sub\nWORKDIR ../other/.", "WorkingDir", json!("/srv/other")),
        ("USER $A:staff", "User", json!("base:staff")),
        (
            "ENV P=\"80 53/UDP\"\nEXPOSE $P 90-91",
            "ExposedPorts",
            json!({"80/tcp": {}, "53/udp": {}, "90/tcp": {}, "91/tcp": {}}),
        ),
        ("VOLUME /data /$A", "Volumes", json!({"/data": {}, "/base": {}})),
        ("STOPSIGNAL SIGINT", "StopSignal", json!("SIGINT")),
        ("HEALTHCHECK NONE", "Healthcheck", json!({"Test": ["NONE"]})),
        (
            "HEALTHCHECK --interval=2s --retries=3 CMD ok",
            "Healthcheck",
            json!({"Test": ["CMD-SHELL", "ok"], "Interval": 2_000_000_000_u64, "Retries": 3}),
        ),
        ("ONBUILD RUN a $B", "OnBuild", json!(["RUN a $B"])),
        ("USER x", "Extra", json!(1)),
    ];
    let site = Site::new(&[]);
    for (text, key, expected) in table {
        let mut request = site.request(&format!("FROM base\n{text}\n"));
        request.platform.architecture = "amd64".to_owned();
        site.run(request).await.unwrap();
        assert_eq!(site.config()["config"][key], expected, "{text}");
    }
}

#[tokio::test]
async fn wrong_values_are_refused_with_their_place() {
    let site = Site::new(&[]);
    let table = [
        ("EXPOSE 0", "EXPOSE needs ports"),
        ("EXPOSE 80/x", "EXPOSE needs ports"),
        ("STOPSIGNAL ?", "STOPSIGNAL must be"),
        ("WORKDIR $NONE", "WORKDIR needs a path"),
        ("VOLUME $NONE", "VOLUME needs a path"),
        ("ENV $NONE=1", "can't be the name"),
        ("LABEL a=\"${B:?is missing}\"", "is missing"),
        ("RUN --security=insecure a", "not in this version"),
        ("USER nobody\nWORKDIR /new", "no user \"nobody\""),
    ];
    for (text, message) in table {
        let error = site.error(&format!("FROM base\n{text}")).await;
        let line = 1 + text.lines().count();
        assert!(error.starts_with(&format!("Dockerfile:{line}:1: ")) && error.contains(message), "{error}");
    }
    assert!(site.error("FROM base\nRUNN x").await.starts_with("Dockerfile:2:1: "));
    assert!(site.error("ARG I\nFROM $I").await.contains("is empty"));
    assert!(site.error("FROM missing").await.contains("there is no image missing"));
    assert!(site.error("FROM --platform=plan9/mips base").await.contains("plan9/mips"));
}

#[tokio::test]
async fn the_history_has_every_instruction() {
    let site = Site::new(&[("a", "a")]);
    let text = "FROM base\nMAINTAINER me\nARG V=1\nCOPY a /a\nRUN write x 1\nRUN nothing\nCMD [\"a\"]";
    let mut request = site.request(text);
    request.labels = BTreeMap::from([("l".to_owned(), "1".to_owned())]);
    site.run(request).await.unwrap();
    let config = site.config();
    let entry = |entry: &Value| {
        let text = entry["created_by"].as_str().unwrap().to_owned();
        (text, entry["empty_layer"].as_bool().unwrap_or_default())
    };
    let history: Vec<_> = config["history"].as_array().unwrap().iter().map(entry).collect();
    let expected = [
        ("", false),
        ("MAINTAINER me", true),
        ("ARG V=1", true),
        ("COPY a /a", false),
        ("RUN |1 V=1 /bin/sh -c write x 1", false),
        ("RUN |1 V=1 /bin/sh -c nothing", true),
        ("CMD [\"a\"]", true),
    ];
    assert_eq!(history, expected.map(|(text, empty)| (text.to_owned(), empty)));
    assert_eq!(site.layers().len(), 3);
    assert_eq!(config["author"], "me");
    assert_eq!(config["config"]["Labels"], json!({"l": "1"}));
    assert_eq!(config["rootfs"], json!({"type": "layers", "diff_ids": []}));
}

#[tokio::test]
async fn arguments_before_from_are_only_for_from() {
    let site = Site::new(&[]);
    let text = "ARG NAME=none\nARG V=1\nFROM $NAME\nLABEL a=$V\nARG V\nLABEL b=$V";
    let mut request = site.request(text);
    request.args = args(&[("NAME", "base"), ("OTHER", "1"), ("HTTP_PROXY", "p")]);
    let built = site.run(request).await.unwrap();
    assert_eq!(site.config()["config"]["Labels"], json!({"a": "", "b": "1"}));
    assert_eq!(built.warnings, ["no ARG declares these build arguments, so they do nothing: OTHER"]);
}

#[tokio::test]
async fn an_image_from_nothing_has_defaults() {
    let site = Site::new(&[("a", "a")]);
    site.build("FROM scratch\nCOPY a /x/").await;
    assert_eq!(site.files(), ["755 0:0 x", "644 0:0 x/a a"]);
    assert!(site.config()["config"]["Env"][0].as_str().unwrap().starts_with("PATH=/usr/local/sbin"));
    assert_eq!(site.config()["os"], "linux");
}
