//! One call of the API, and its answer as JSON.

use std::io::{Read, Write};
use std::net::Shutdown;

use serde_json::{Value, json};
use skep_harness::{Api, until};

/// The newest version of the API that Debian's dockerd has.
const VERSION: &str = "/v1.41";
/// Stands in a path for the id of the exec that was created last.
pub(super) const EXEC: &str = "{exec}";

/// A call that goes to both daemons.
#[derive(Clone, Debug)]
pub(super) struct Call {
    /// The kind of its answer, as docs/api.md names it.
    pub(super) kind: &'static str,
    /// The method and the path.
    pub(super) line: String,
    pub(super) body: Value,
    pub(super) way: Way,
}

/// How a call is made.
#[derive(Clone, Debug)]
pub(super) enum Way {
    Plain,
    /// With an archive as its body.
    Upload(Vec<u8>),
    /// Repeated until the answer contains this text.
    Until(&'static str),
    /// It takes the connection over, sends this input, and reads to the end.
    Stream(&'static str),
    /// The same, but it makes this other call when it is attached.
    Around(Box<Call>, &'static str),
    /// It sends the object's spec back with the body's fields in it, and with the object's version.
    Update,
}

impl Call {
    pub(super) fn new(kind: &'static str, line: impl Into<String>) -> Self {
        Self { kind, line: line.into(), body: Value::Null, way: Way::Plain }
    }

    pub(super) fn with(self, body: Value) -> Self {
        Self { body, ..self }
    }

    pub(super) fn by(self, way: Way) -> Self {
        Self { way, ..self }
    }

    /// Returns the status and the body. `exec` keeps the id of the last exec.
    pub(super) fn make(&self, api: &Api, exec: &mut String) -> (u16, Value) {
        let (method, path) = self.line.split_once(' ').unwrap();
        let path = format!("{VERSION}{}", path.replace(EXEC, exec));
        let send = |path: &str, kind: &str, body: &[u8]| {
            let answer = api.answer(method, path, kind, body).unwrap();
            (answer.status, parsed(answer.body.as_bytes()))
        };
        let body = if self.body.is_null() { String::new() } else { self.body.to_string() };
        let plain = || send(&path, "application/json", body.as_bytes());
        let answer = match &self.way {
            Way::Plain => plain(),
            Way::Upload(archive) => send(&path, "application/x-tar", archive),
            Way::Until(text) => until(&self.line, || {
                Some(plain()).filter(|(status, body)| *status != 200 || body.to_string().contains(text))
            }),
            Way::Stream(input) => self.stream(api, &path, input, || {}),
            Way::Around(other, input) => self.stream(api, &path, input, || drop(other.make(api, exec))),
            Way::Update => {
                let object = api.get(path.split("/update").next().unwrap()).unwrap();
                let spec = super::options::merged(&[object["Spec"].clone(), self.body.clone()]);
                send(
                    &format!("{path}&version={}", object["Version"]["Index"]),
                    "application/json",
                    spec.to_string().as_bytes(),
                )
            }
        };
        if path.ends_with("/exec") {
            answer.1["Id"].as_str().unwrap_or("none").clone_into(exec);
        }
        answer
    }

    fn stream(&self, api: &Api, path: &str, input: &str, meanwhile: impl FnOnce()) -> (u16, Value) {
        let (status, mut connection) = api.take_over(path, &self.body).unwrap();
        let mut output = Vec::new();
        if status == 101 {
            meanwhile();
            if !input.is_empty() {
                connection.get_mut().write_all(input.as_bytes()).unwrap();
                connection.get_mut().shutdown(Shutdown::Write).unwrap();
            }
            connection.read_to_end(&mut output).unwrap();
        }
        (status, parsed(&output))
    }
}

/// JSON, or output: as it is, or the text of each stream if it has frames.
fn parsed(mut bytes: &[u8]) -> Value {
    if let Ok(value) = serde_json::from_slice(bytes) {
        return value;
    }
    let mut streams = [String::new(), String::new()];
    while let [stream @ (1 | 2), 0, 0, 0, 0, 0, high, low, rest @ ..] = bytes {
        let text;
        (text, bytes) = rest.split_at(usize::from(u16::from_be_bytes([*high, *low])));
        streams[usize::from(*stream) - 1].push_str(&String::from_utf8_lossy(text));
    }
    json!({ "stdout": streams[0], "stderr": streams[1], "raw": String::from_utf8_lossy(bytes) })
}
