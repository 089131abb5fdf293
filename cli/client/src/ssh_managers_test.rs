//! Tests the choice of a manager. Sockets take the place of ssh.

use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::UnixListener;

use super::*;

fn context(managers: &[&str]) -> Context {
    Context {
        host: "ssh://a".into(),
        nodes: ["a", "b", "c"].map(|name| (name.to_owned(), name.to_owned())).into(),
        swarm_id: "ours".into(),
        managers: managers.iter().map(ToString::to_string).collect(),
        ..Context::default()
    }
}

/// Each host is "off", "silent", "cut off" from its quorum, or a manager of the swarm with that id. Managers say that every node is down.
fn with_hosts(
    context: &Context,
    scope: Scope,
    states: [&'static str; 3],
) -> (SshManagers, tempfile::TempDir) {
    let directory = tempfile::tempdir().unwrap();
    let own = Connections::new(Endpoint::Unix(directory.path().into()));
    let mut managers = SshManagers::of("shop", context, &own, scope, |_| {}).unwrap();
    for (host, state) in managers.hosts.iter_mut().zip(states).filter(|(_, state)| *state != "off") {
        let socket = directory.path().join(&host.node_id);
        tokio::spawn(serve(UnixListener::bind(&socket).unwrap(), state));
        host.connections = Connections::new(Endpoint::Unix(socket));
    }
    (managers, directory)
}

async fn serve(listener: UnixListener, swarm: &str) {
    if swarm == "silent" {
        return std::future::pending().await;
    }
    let id = swarm.replace("cut off", "ours");
    let body = serde_json::json!({"Swarm": {"NodeID": "c", "Managers": 3, "Cluster": {"ID": id}}, "Status": {"State": "down"}});
    loop {
        let mut lines = BufReader::new(listener.accept().await.unwrap().0).lines();
        let needs_quorum = lines.next_line().await.unwrap().is_some_and(|line| line.contains("/nodes"));
        let status = if needs_quorum && swarm == "cut off" { 503 } else { 200 };
        while lines.next_line().await.is_ok_and(|line| line.is_some_and(|line| !line.is_empty())) {}
        // The client may have chosen another host by now.
        let _ = lines.get_mut().write_all(format!("HTTP/1.1 {status} -\r\n\r\n{body}").as_bytes()).await;
    }
}

#[tokio::test]
async fn only_a_manager_of_the_same_swarm_stands_in() {
    let older = Context { swarm_id: String::new(), ..context(&[]) };
    for (context, states, expected) in [
        (context(&["a", "b"]), ["ours", "silent", "silent"], None),
        (context(&["a", "b"]), ["silent", "other", "ours"], Some("ssh://c")),
        (context(&["a", "b"]), ["other", "ours", "silent"], Some("ssh://b")),
        (context(&["b"]), ["silent", "ours", "silent"], Some("ssh://b")),
        (context(&[]), ["cut off", "off", "ours"], Some("ssh://c")),
        (context(&[]), ["other", "cut off", "off"], Some("ssh://b")),
        (older, ["off", "other", "ours"], Some("ssh://c")),
    ] {
        let (managers, _sockets) = with_hosts(&context, Scope::Swarm, states);
        managers.route(&Method::GET, "/v1/services").await.unwrap();
        assert_eq!(managers.stand_in(), expected, "{states:?}");
    }
    let (managers, _sockets) = with_hosts(&context(&[]), Scope::Swarm, ["off", "other", "other"]);
    let failure = managers.route(&Method::GET, "/v1/services").await.unwrap_err();
    assert!(failure.to_string().contains("ssh://b: it belongs to another swarm"), "{failure}");
}

#[tokio::test]
async fn calls_about_a_host_never_reach_another() {
    for own in ["silent", "other"] {
        let (managers, _sockets) = with_hosts(&context(&["b"]), Scope::Host, [own, "ours", "ours"]);
        let failure = managers.route(&Method::GET, "/v1/info").await.unwrap_err();
        assert!(failure.to_string().contains("about that host alone"), "{failure}");
    }
    let (managers, _sockets) = with_hosts(&context(&[]), Scope::Swarm, ["off", "ours", "ours"]);
    for path in ["/v1/volumes/prune?all=1", "/v1/containers/web/stop", "/v1/swarm/leave", "/v1/system/drain"]
    {
        assert!(managers.route(&Method::POST, path).await.unwrap_err().is_not_found(), "{path}");
    }
    managers.route(&Method::POST, "/v1/swarm/volumes/db/failover").await.unwrap();
}

#[test]
fn a_context_that_was_pointed_elsewhere_does_not_fall_back_on_its_former_swarm() {
    let moved = Context { host: "ssh://elsewhere".into(), ..context(&["b"]) };
    assert!(
        SshManagers::of("shop", &moved, &Connections::new(Endpoint::Unix("/".into())), Scope::Swarm, |_| {})
            .is_none()
    );
}

#[tokio::test]
async fn a_host_that_is_no_manager_still_answers_for_its_containers() {
    let (managers, _sockets) = with_hosts(&context(&["b"]), Scope::Swarm, ["cut off", "ours", "silent"]);
    for (path, position) in
        [("containers/db/exec", OWN), ("exec/1/start", OWN), ("tasks/1/exec", 1), ("exec/2/start", 1)]
    {
        let chosen = managers.route(&Method::POST, &format!("/v1/{path}")).await.unwrap();
        assert!(std::ptr::eq(chosen, &managers.hosts[position].connections), "{path}");
    }
}

#[tokio::test]
async fn after_a_new_swarm_on_its_host_a_context_has_no_stand_in_until_it_knows_that_swarm() {
    let mut context = context(&["b"]);
    for (scope, own, path) in [
        (Scope::Host, "ours", "swarm/init"),
        (Scope::Swarm, "off", "services"),
        (Scope::Swarm, "new", "services"),
    ] {
        let (managers, _sockets) = with_hosts(&context, scope, [own, "ours", "ours"]);
        assert_eq!(managers.route(&Method::POST, &format!("/v1/{path}")).await.is_ok(), own != "off");
        managers.note_success(&Method::POST, &format!("/v1/{path}"));
        managers.update(&mut context);
    }
    assert_eq!((context.swarm_id.as_str(), context.is_unverified), ("new", false));
}

#[tokio::test]
async fn the_only_host_of_a_context_is_refused_in_another_swarm() {
    let single = Context { nodes: [("a".into(), "a".into())].into(), ..context(&["a"]) };
    for scope in [Scope::Host, Scope::Swarm] {
        let (managers, _sockets) = with_hosts(&single, scope, ["other"; 3]);
        assert!(
            managers.route(&Method::GET, "/v1/info").await.unwrap_err().to_string().contains("another swarm")
        );
    }
}
