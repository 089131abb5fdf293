//! A fake daemon that accepts all requests of Docker's client and records them.

use std::io::{BufRead, BufReader, Read, Write};
use std::os::unix::net::{UnixListener, UnixStream};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;

use serde_json::{Value, json};
use skep_model::SecretId;

/// The requests that create something: the path without its API version, and the body.
pub(crate) type Asked = Vec<(String, Value)>;

pub(crate) struct Server {
    dir: tempfile::TempDir,
    asked: Arc<Mutex<Asked>>,
    thread: JoinHandle<()>,
}

impl Server {
    pub(crate) fn start() -> Self {
        let dir = tempfile::tempdir().unwrap();
        let listener = UnixListener::bind(dir.path().join("socket")).unwrap();
        let asked = Arc::new(Mutex::new(Asked::new()));
        let written = Arc::clone(&asked);
        let thread = std::thread::spawn(move || {
            let mut clients = Vec::new();
            for stream in listener.incoming() {
                let (stream, written) = (stream.unwrap(), Arc::clone(&written));
                // `finish` ends the server by opening a connection without a request.
                match first_line(&stream) {
                    Some(line) => clients.push(std::thread::spawn(move || serve(stream, line, &written))),
                    None => break,
                }
            }
            clients.into_iter().for_each(|client| client.join().unwrap());
        });
        Self { dir, asked, thread }
    }

    /// The temporary directory of the server.
    pub(crate) fn dir(&self) -> &std::path::Path {
        self.dir.path()
    }

    pub(crate) fn address(&self) -> String {
        format!("unix://{}", self.dir.path().join("socket").display())
    }

    /// Stops the server and returns the recorded requests.
    pub(crate) fn finish(self) -> Asked {
        drop(UnixStream::connect(self.dir.path().join("socket")).unwrap());
        self.thread.join().unwrap();
        std::mem::take(&mut self.asked.lock().unwrap())
    }
}

/// Reads byte by byte, so that nothing after the line is lost.
fn first_line(mut stream: &UnixStream) -> Option<String> {
    let mut line = Vec::new();
    let mut byte = [0];
    while stream.read(&mut byte).ok()? == 1 {
        if byte[0] == b'\n' {
            return Some(String::from_utf8(line).unwrap());
        }
        line.push(byte[0]);
    }
    None
}

fn serve(stream: UnixStream, first: String, asked: &Mutex<Asked>) {
    let mut reader = BufReader::new(stream.try_clone().unwrap());
    let mut next = Some(first);
    while let Some(request) = next.take() {
        let mut length = 0;
        loop {
            let mut header = String::new();
            reader.read_line(&mut header).unwrap();
            let header = header.trim().to_ascii_lowercase();
            if header.is_empty() {
                break;
            }
            if let Some(value) = header.strip_prefix("content-length:") {
                length = value.trim().parse().unwrap();
            }
        }
        let mut body = vec![0; length];
        reader.read_exact(&mut body).unwrap();
        let (method, target) = request.trim().split_once(' ').unwrap();
        let target = target.split(' ').next().unwrap();
        let path = match target.strip_prefix("/v") {
            Some(versioned) => &versioned[versioned.find('/').unwrap()..],
            None => target,
        };
        if method == "POST" {
            let body = serde_json::from_slice(&body).unwrap_or(Value::Null);
            asked.lock().unwrap().push((path.to_owned(), body));
        }
        let (status, answer) = answer(method, path);
        let text = if method == "HEAD" { String::new() } else { answer.to_string() };
        let head = "Api-Version: 1.51\r\nOstype: linux\r\nContent-Type: application/json";
        let length = text.len();
        let all = format!("HTTP/1.1 {status} x\r\n{head}\r\nContent-Length: {length}\r\n\r\n{text}");
        (&stream).write_all(all.as_bytes()).unwrap();
        let mut line = String::new();
        next = reader.read_line(&mut line).ok().filter(|&read| read > 0).map(|_| line);
    }
}

fn answer(method: &str, path: &str) -> (u16, Value) {
    let id = SecretId::new(7).to_string();
    let (plain, query) = path.split_once('?').unwrap_or((path, ""));
    match (method, plain.trim_start_matches('/').split('/').collect::<Vec<_>>().as_slice()) {
        ("GET", ["info"]) => {
            (200, json!({"Swarm": {"LocalNodeState": "active", "ControlAvailable": true, "NodeID": id}}))
        }
        ("GET", ["secrets" | "configs"]) => {
            let found = names(query).into_iter().map(|name| json!({"ID": id, "Spec": {"Name": name}}));
            (200, found.collect())
        }
        ("GET", ["secrets" | "configs", _]) => (404, json!({"message": "not found"})),
        ("GET", ["networks", name]) => (200, json!({"Name": name, "Id": id, "Scope": "swarm"})),
        ("GET", ["networks" | "services"]) => (200, json!([])),
        ("POST", _) => (201, json!({"ID": id, "Id": id})),
        _ => (200, json!({})),
    }
}

/// The names in `filters={"name":{"a":true}}`.
fn names(query: &str) -> Vec<String> {
    let text = query.split('&').find_map(|part| part.strip_prefix("filters=")).unwrap_or_default();
    let mut bytes = Vec::new();
    let mut rest = text.bytes();
    while let Some(byte) = rest.next() {
        bytes.push(match byte {
            b'%' => {
                let digits = [rest.next().unwrap(), rest.next().unwrap()];
                u8::from_str_radix(std::str::from_utf8(&digits).unwrap(), 16).unwrap()
            }
            other => other,
        });
    }
    let filters: Value = serde_json::from_slice(&bytes).unwrap_or_default();
    filters["name"].as_object().map(|names| names.keys().cloned().collect()).unwrap_or_default()
}
