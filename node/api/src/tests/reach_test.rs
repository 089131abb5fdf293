//! Tests the ports and files of tasks, on this node and on others.

use std::io::{self, ErrorKind};
use std::time::Duration;

use axum::body::Body;
use axum::http::Request;
use http_body_util::BodyExt;
use skep_api_base::host::fake::swarm::NODE;
use skep_api_base::relay::reach::{Call, TaskAccess};
use skep_model::{CallPiece, Change, Node, NodeId, NodeState, Reach, Task, TaskId, TaskState};
use skep_rest::{ContainerSummary, PATH_STAT_HEADER, PathStat};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, UnixListener, UnixStream};

use super::bench::{Bench, update};

const OTHER: NodeId = NodeId::new(101);

/// A manager with the task `web.1`.
async fn with_task() -> (Bench, TaskId) {
    let bench = Bench::manager().await;
    bench.service("web").await;
    let task = bench.task("web", 7).await;
    bench.host.node().containers.push(ContainerSummary { id: "c7".into(), ..ContainerSummary::default() });
    (bench, task)
}

async fn change_task(bench: &Bench, id: TaskId, change: impl FnOnce(&mut Task)) {
    let mut task = Task::clone(bench.control.view().task(id).unwrap());
    change(&mut task);
    bench.write(vec![update(task)]).await;
}

/// Asks the API on a real socket for a port of `web.1`. Returns the status and the connection.
async fn forward(bench: &Bench, port: u16) -> (u16, UnixStream) {
    let directory = tempfile::tempdir().unwrap();
    let socket = directory.path().join("api.sock");
    let listeners = futures::stream::iter([UnixListener::bind(&socket).unwrap()]);
    let serving = crate::serve(
        bench.host.host(),
        bench.env.clone(),
        listeners,
        futures::stream::empty(),
        bench.shutdown.clone(),
    );
    bench.env.spawn("serve", serving).detach();
    let mut client = UnixStream::connect(socket).await.unwrap();
    let request = format!(
        "POST /tasks/web.1/forward?port={port} HTTP/1.1\r\nHost: skep\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n"
    );
    client.write_all(request.as_bytes()).await.unwrap();
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        head.push(client.read_u8().await.unwrap().into());
    }
    (head[9..12].parse().unwrap(), client)
}

async fn server() -> (TcpListener, u16) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    (listener, port)
}

async fn rest(mut stream: impl AsyncReadExt + Unpin) -> io::Result<String> {
    let mut text = String::new();
    stream.read_to_string(&mut text).await.map(|_| text)
}

#[tokio::test]
async fn either_side_can_end_its_direction_first() {
    let ((bench, _), (listener, port)) = (with_task().await, server().await);
    let (status, mut client) = forward(&bench, port).await;
    let (mut server, _) = listener.accept().await.unwrap();
    client.write_all(b"question").await.unwrap();
    client.shutdown().await.unwrap();
    assert_eq!((status, rest(&mut server).await.unwrap().as_str()), (101, "question"));
    server.write_all(b"answer").await.unwrap();
    drop(server);
    assert_eq!(rest(client).await.unwrap(), "answer");

    let (_, mut client) = forward(&bench, port).await;
    let (mut server, _) = listener.accept().await.unwrap();
    server.shutdown().await.unwrap();
    assert_eq!(rest(&mut client).await.unwrap(), "");
    client.write_all(b"last words").await.unwrap();
    drop(client);
    assert_eq!(rest(server).await.unwrap(), "last words");
}

#[tokio::test]
async fn a_client_that_does_not_read_stops_the_server() {
    let ((bench, _), (listener, port)) = (with_task().await, server().await);
    let (_, client) = forward(&bench, port).await;
    let (mut server, _) = listener.accept().await.unwrap();
    let (piece, mut sent) = (vec![b'x'; 1 << 20], 0);
    while let Ok(written) = tokio::time::timeout(Duration::from_millis(300), server.write(&piece)).await {
        sent += written.unwrap();
        assert!(sent < 128 << 20, "it is all taken");
    }
    drop(server);
    assert_eq!(rest(client).await.unwrap().len(), sent);
}

#[tokio::test]
async fn an_interrupted_call_resets_the_connection_to_the_server() {
    let ((bench, _), (listener, port)) = (with_task().await, server().await);
    let access = TaskAccess::new(bench.api.clone(), &bench.host.host());
    let mut call = Call::open(&access, "web.1", Reach::Port(port)).await.unwrap();
    call.answer().await.unwrap();
    let (server, _) = listener.accept().await.unwrap();
    drop(call);
    assert_eq!(rest(server).await.unwrap_err().kind(), ErrorKind::ConnectionReset);
}

#[tokio::test]
async fn wrong_ports_and_ended_tasks_are_refused() {
    let ((bench, task), (_listener, port)) = (with_task().await, server().await);
    for query in ["", "port=0", "port=65536", "port=-1", "port=db:80"] {
        let (status, message) = bench.post(&format!("/tasks/web.1/forward?{query}"), "").await.message();
        assert!(status == 400 && message.starts_with("invalid port"), "{query}: {message}");
    }
    assert!(bench.post("/tasks/web.1/forward?port=80", "").await.message().1.contains("Upgrade"));
    change_task(&bench, task, |task| task.status.state = TaskState::Failed).await;
    assert_eq!(forward(&bench, port).await.0, 409);
    assert_eq!(bench.get("/tasks/web.1/archive?path=/core").await.status, 200, "its files are still there");
}

#[tokio::test]
async fn archives_are_those_of_the_tasks_container() {
    let (bench, _) = with_task().await;
    let path = "/tasks/web.1/archive?path=/etc";
    for (method, body) in [("GET", "archive"), ("HEAD", "")] {
        let answer = bench.ask(method, path, "").await;
        let stat = PathStat::from_header(answer.headers[PATH_STAT_HEADER].as_bytes()).unwrap();
        assert_eq!((stat.name.as_str(), answer.text().as_str()), ("etc", body));
    }
    assert_eq!(bench.ask("PUT", path, "archive").await.status, 200);
    assert_eq!(bench.ask("PUT", path, "other").await.message(), (403, "/etc is read-only".into()));
    let broken = futures::stream::iter([Ok("archive"), Err(io::Error::other("gone"))]);
    assert_eq!(bench.ask("PUT", path, Body::from_stream(broken)).await.status, 400);
    assert_eq!(bench.get("/tasks/web.1/archive").await.status, 400);
    assert_eq!(bench.get("/tasks/web.2/archive?path=/").await.status, 404);
}

#[tokio::test]
async fn another_node_that_breaks_off_is_older_or_is_down_gives_an_error() {
    let (bench, task) = with_task().await;
    let mut node = Node::clone(bench.control.view().node(NODE).unwrap()).into_worker();
    (node.id, node.description.hostname) = (OTHER, "far".into());
    bench.write(vec![Change::Create(node.into())]).await;
    change_task(&bench, task, |task| task.node = Some(OTHER)).await;
    let (path, says) =
        ("/tasks/web.1/archive?path=/", |pieces| bench.host.node().others.insert(OTHER, pieces));

    let start =
        [CallPiece::Answer { status: 200, text: PathStat::default().to_header() }, CallPiece::Data(vec![1])];
    for (end, is_whole) in [(vec![CallPiece::DataEnd], true), (Vec::new(), false)] {
        says([&start[..], &end].concat());
        let response = bench.open(Request::get(path).body(Body::empty()).unwrap()).await;
        assert_eq!(response.into_body().collect().await.is_ok(), is_whole);
    }
    says(Vec::new());
    assert_eq!(bench.ask("PUT", path, "archive").await.status, 503);

    let mut node = Node::clone(bench.control.view().node(OTHER).unwrap());
    node.status.state = NodeState::Down;
    bench.write(vec![update(node)]).await;
    assert!(bench.get(path).await.message().1.ends_with("is on node far, which is down"));
}
