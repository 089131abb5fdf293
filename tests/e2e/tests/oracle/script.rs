//! The calls for both daemons. They depend on the seed, and not on any answer.

use std::path::Path;

use rand::rngs::StdRng;
use rand::seq::{IndexedRandom, SliceRandom};
use rand::{Rng, SeedableRng};
use serde_json::{Value, json};
use skep_harness::{Namespaces, busybox_archive, encoded};

use super::call::{Call, EXEC, Way};
use super::options::{self, merged};

pub(super) const IMAGE: &str = "base";
/// Each round has its own seed and containers, among which all settings are shared out.
const ROUNDS: u64 = 3;
const STEPS: usize = 25;

/// All calls, with the seeds from `first` on.
pub(super) fn calls(first: u64, files: &Path) -> Vec<Call> {
    let mut calls = setup();
    calls.extend(streams());
    for seed in first..first + ROUNDS {
        calls.extend(round(seed, files));
    }
    calls.extend(images());
    calls.extend(networks_and_volumes());
    calls.extend(mistakes());
    calls.extend(services(first));
    calls
}

/// Creates the image and the networks that containers use.
pub(super) fn setup() -> Vec<Call> {
    let changes = [
        r#"ENTRYPOINT ["env"]"#,
        r#"CMD ["sleep", "600"]"#,
        "ENV PATH=/bin B=image GONE=image",
        "EXPOSE 80",
        "VOLUME /volume",
        "LABEL both=image",
    ];
    let changes: String = changes.iter().map(|change| format!("&changes={}", encoded(change))).collect();
    let import = Call::new("import", format!("POST /images/create?fromSrc=-&repo={IMAGE}{changes}"));
    let network = |name: &str, number: u8| {
        let subnet =
            json!({ "Subnet": format!("10.200.{number}.0/24"), "Gateway": format!("10.200.{number}.1") });
        let options = json!({ "com.docker.network.driver.mtu": "1400" });
        let body =
            json!({ "Name": name, "IPAM": { "Driver": "default", "Config": [subnet] }, "Options": options });
        Call::new("new network", "POST /networks/create").with(body)
    };
    vec![import.by(Way::Upload(busybox_archive())), network("my.net", 1), network("second", 2)]
}

fn create(name: &str, mut body: Value) -> Call {
    body["Image"] = json!(IMAGE);
    Call::new("new container", format!("POST /containers/create?name={name}")).with(body)
}

fn inspect(name: &str) -> Call {
    Call::new("container", format!("GET /containers/{name}/json"))
}

fn act(name: &str, verb: &str) -> Call {
    Call::new("action", format!("POST /containers/{name}/{verb}"))
}

fn remove(name: &str) -> Call {
    Call::new("action", format!("DELETE /containers/{name}?force=1&v=1"))
}

/// Runs a script in a container. `tty` is for the exec and for its start.
fn exec(name: &str, script: &str, tty: (bool, bool), input: &'static str) -> Vec<Call> {
    let body = json!({ "Cmd": ["sh", "-c", script], "Tty": tty.0, "AttachStdin": !input.is_empty(),
        "AttachStdout": true, "AttachStderr": true });
    vec![
        Call::new("new exec", format!("POST /containers/{name}/exec")).with(body),
        Call::new("output", format!("POST /exec/{EXEC}/start"))
            .with(json!({ "Tty": tty.1 }))
            .by(Way::Stream(input)),
        Call::new("exec", format!("GET /exec/{EXEC}/json")).by(Way::Until(r#""Running":false"#)),
    ]
}

/// Two containers, and random steps with them, also such as their state does not allow.
fn round(seed: u64, files: &Path) -> Vec<Call> {
    let mut random = StdRng::seed_from_u64(seed);
    let names = [format!("first{seed}"), format!("second{seed}")];
    let owners: Vec<usize> = options::all("", files).iter().map(|_| random.random_range(0..2)).collect();
    let mut calls = Vec::new();
    for (index, name) in names.iter().enumerate() {
        let own = options::all(name, files).into_iter().zip(&owners).filter(|(_, owner)| **owner == index);
        let body = merged(&own.map(|(option, _)| option).collect::<Vec<_>>());
        calls.extend([create(name, body), inspect(name), act(name, "start"), inspect(name)]);
        let script = "id -u; id -g; pwd; echo $B $C $GONE; busybox grep -E 'CapBnd|NoNew' /proc/1/status; \
                      busybox grep ' /run ' /proc/mounts | busybox cut -d' ' -f4";
        calls.extend(exec(name, script, (false, false), ""));
    }
    for _ in 0..STEPS {
        let name = names.choose(&mut random).unwrap();
        calls.extend(step(name, &mut random));
    }
    calls.extend(names.iter().map(|name| remove(name)));
    calls
}

fn step(name: &str, random: &mut StdRng) -> Vec<Call> {
    let network = |verb: &str, settings: Value| {
        let body = json!({ "Container": name, "EndpointConfig": settings });
        Call::new("connection", format!("POST /networks/second/{verb}")).with(body)
    };
    let list = |query: &str| Call::new("containers", format!("GET /containers/json?{query}"));
    let mut calls = match random.random_range(0..10) {
        0 => vec![act(name, "start")],
        1 => vec![act(name, "stop?t=0")],
        2 => vec![act(name, "restart?t=0")],
        3 => vec![act(name, "pause"), inspect(name), list(""), act(name, "pause"), act(name, "unpause")],
        4 => vec![
            act(name, "unpause"),
            act(name, "rename?name=other"),
            inspect("other"),
            act("other", &format!("rename?name={name}")),
        ],
        5 => vec![
            network("connect", json!({ "Aliases": ["b"], "IPAMConfig": { "IPv4Address": "10.200.2.200" } })),
            inspect(name),
            Call::new("network", "GET /networks/second"),
            network("disconnect", Value::Null),
        ],
        6 => vec![
            Call { kind: "update", ..act(name, "update") }.with(json!({ "CpuShares": 256, "PidsLimit": 50 })),
        ],
        7 => vec![
            list("all=1"),
            list(&format!("filters={}", encoded(r#"{"label":["own=1"],"status":["running"]}"#))),
        ],
        8 => exec(name, "echo out; echo error >&2; exit 3", (false, false), ""),
        _ => vec![
            Call::new(
                "commit",
                format!(
                    "POST /commit?container={name}&repo=made&comment=why&author=me&changes={}",
                    encoded("ENV PATH=/opt:$PATH")
                ),
            ),
            Call::new("image", "GET /images/made/json"),
            Call::new("image removal", "DELETE /images/made"),
        ],
    };
    calls.push(inspect(name));
    calls
}

/// Exec, attach and logs.
fn streams() -> Vec<Call> {
    let attach =
        |name: &str, query: &str| Call::new("output", format!("POST /containers/{name}/attach?{query}"));
    let logs = |name: &str, query: &str| Call::new("output", format!("GET /containers/{name}/logs?{query}"));
    let wait = |name: &str| Call::new("exit", format!("POST /containers/{name}/wait"));
    let start = |name: &str| Box::new(act(name, "start"));
    let shell = |script: &str, more: Value| merged(&[json!({ "Cmd": ["sh", "-c", script] }), more]);
    let reads = json!({ "OpenStdin": true, "StdinOnce": true });
    let mut calls = vec![
        create(
            "short",
            shell("echo one; echo two; echo error >&2; busybox touch /data/new; exit 4", json!({})),
        ),
        attach("short", "stream=1&stdout=1&stderr=1").by(Way::Around(start("short"), "")),
        wait("short"),
        inspect("short"),
        logs("short", "stdout=1&stderr=1"),
        logs("short", "stdout=1&tail=9"),
        logs("short", ""),
        attach("short", "logs=1&stderr=1").by(Way::Stream("")),
        Call::new("changes", "GET /containers/short/changes"),
        create("reader", shell("echo before; cat", reads.clone())),
        act("reader", "start"),
        logs("reader", "stdout=1").by(Way::Until("before")),
    ];
    for tty in [(false, false), (true, true), (true, false), (false, true)] {
        calls.extend(exec("reader", "echo out", tty, ""));
    }
    calls.extend(exec("reader", "cat", (false, false), "typed\n"));
    calls.extend([
        attach("reader", "logs=1&stream=1&stdin=1&stdout=1").by(Way::Stream("after\n")),
        wait("reader"),
        create("typist", shell("cat", reads)),
        attach("typist", "stream=1&stdin=1").by(Way::Around(start("typist"), "only input\n")),
        wait("typist"),
        logs("typist", "stdout=1"),
        create(
            "bare",
            json!({ "Entrypoint": [""], "Cmd": ["true"], "HostConfig": { "NetworkMode": "none" } }),
        ),
        inspect("bare"),
        Call::new("prune", "POST /containers/prune"),
    ]);
    calls
}

fn images() -> Vec<Call> {
    vec![
        Call::new("image", format!("GET /images/{IMAGE}/json")),
        Call::new("action", format!("POST /images/{IMAGE}/tag?repo=example.com/other&tag=2")),
        Call::new("images", "GET /images/json"),
        Call::new("images", format!("GET /images/json?filters={}", encoded(r#"{"reference":["*/other"]}"#))),
        Call::new("history", format!("GET /images/{IMAGE}/history")),
        Call::new("image removal", "DELETE /images/example.com/other:2"),
        Call::new("image", "GET /images/example.com/other:2/json"),
    ]
}

fn networks_and_volumes() -> Vec<Call> {
    let labelled = format!("filters={}", encoded(r#"{"label":["a=b"]}"#));
    let volume = json!({ "Name": "kept", "Labels": { "a": "b" }, "DriverOpts": { "type": "tmpfs", "device": "tmpfs" } });
    let network = json!({ "Name": "test 01", "Internal": true, "Attachable": true, "Labels": { "a": "b" }, "CheckDuplicate": true });
    vec![
        Call::new("new network", "POST /networks/create").with(network.clone()),
        Call::new("new network", "POST /networks/create").with(network),
        Call::new("network", "GET /networks/test%2001"),
        Call::new("network", "GET /networks/my.net?scope=swarm"),
        Call::new("network", format!("GET /networks?{labelled}")),
        Call::new("action", "DELETE /networks/bridge"),
        Call::new("action", "DELETE /networks/second"),
        Call::new("prune", format!("POST /networks/prune?{labelled}")),
        Call::new("volume", "POST /volumes/create").with(volume),
        Call::new("volume", "POST /volumes/create").with(json!({ "Name": "plain" })),
        Call::new("volume", "GET /volumes/kept"),
        Call::new("volumes", format!("GET /volumes?{labelled}")),
        Call::new("action", "DELETE /volumes/kept"),
        Call::new("action", "DELETE /volumes/kept"),
    ]
}

/// Requests that both should refuse.
fn mistakes() -> Vec<Call> {
    let host = |settings: Value| create("wrong", json!({ "HostConfig": settings }));
    vec![
        create("a", json!({})),
        create("twice", json!({})),
        create("twice", json!({})),
        create("wrong", json!({ "StopSignal": "SIGNOTHING" })),
        Call::new("new container", "POST /containers/create").with(json!({ "Image": "missing" })),
        host(json!({ "RestartPolicy": { "Name": "often" } })),
        host(json!({ "AutoRemove": true, "RestartPolicy": { "Name": "always" } })),
        host(json!({ "Memory": 1000 })),
        host(json!({ "Mounts": [{ "Type": "volume", "Target": "relative" }] })),
        host(json!({ "PortBindings": { "80/tcp": [{ "HostPort": "x" }] } })),
        act("twice", "kill"),
        act("missing", "start"),
        inspect("missing"),
        Call::new("action", format!("DELETE /images/{IMAGE}")),
        remove("twice"),
    ]
}

fn services(seed: u64) -> Vec<Call> {
    let mut random = StdRng::seed_from_u64(seed);
    let swarm =
        json!({ "ListenAddr": "0.0.0.0:2377", "AdvertiseAddr": format!("{}:2377", Namespaces::HOST) });
    let mut calls = vec![
        Call::new("action", "POST /swarm/init").with(swarm),
        // Without a driver, on a manager.
        Call::new("new network", "POST /networks/create").with(json!({ "Name": "plain" })),
        Call::new("network", "GET /networks/plain"),
    ];
    let mut all = options::of_service();
    all.shuffle(&mut random);
    for (number, own) in all.chunks(5).enumerate() {
        let path = format!("/services/web{number}");
        let plain = json!({ "Name": format!("web{number}"), "Mode": { "Replicated": { "Replicas": 0 } },
            "TaskTemplate": { "ContainerSpec": { "Image": format!("{IMAGE}:latest") } } });
        let create =
            Call::new("new service", "POST /services/create").with(merged(&[&[plain], own].concat()));
        let shown = Call::new("service", format!("GET {path}?insertDefaults=1"));
        let update =
            |query: &str| Call::new("service update", format!("POST {path}/update?{query}")).by(Way::Update);
        calls.extend([create.clone(), create, shown.clone()]);
        calls.extend([update("rollback=none").with(json!({ "Labels": { "new": "1" } })), shown.clone()]);
        calls.extend([Call::new("action", format!("DELETE {path}")), shown]);
    }
    calls
}
