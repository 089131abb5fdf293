//! HTTP/1 for clients and tasks, written without the proxy's code.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::{Duration, Instant};

/// Only a failing test waits so long.
pub(crate) const PATIENCE: Duration = Duration::from_secs(60);

pub(crate) struct Wire<S = TcpStream>(pub(crate) BufReader<S>);

#[derive(Clone, Debug, Default)]
pub(crate) struct Message {
    pub(crate) head: String,
    pub(crate) body: String,
}

pub(crate) fn connect(address: SocketAddr) -> TcpStream {
    let stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    stream.set_nodelay(true).unwrap();
    stream
}

pub(crate) fn wait_until(what: &str, mut condition: impl FnMut() -> bool) {
    let began = Instant::now();
    while !condition() {
        assert!(began.elapsed() < PATIENCE, "waited in vain until {what}");
        std::thread::sleep(Duration::from_millis(10));
    }
}

impl<S: Read + Write> Wire<S> {
    pub(crate) fn new(stream: S) -> Self {
        Self(BufReader::new(stream))
    }

    pub(crate) fn send(&mut self, text: &str) {
        let _ = self.0.get_mut().write_all(text.as_bytes());
    }

    pub(crate) fn ask(&mut self, text: &str) -> Message {
        self.send(text);
        self.message().expect("no whole response")
    }

    /// Each of `fields` must end with CRLF.
    pub(crate) fn get(&mut self, url: &str, fields: &str) -> Message {
        let (host, path) = url.split_at(url.find('/').unwrap());
        self.ask(&format!("GET {path} HTTP/1.1\r\nHost: {host}\r\n{fields}\r\n"))
    }

    pub(crate) fn post(&mut self, path: &str, body: &str) -> Message {
        self.ask(&format!(
            "POST {path} HTTP/1.1\r\nHost: a.test\r\nContent-Length: {}\r\n\r\n{body}",
            body.len()
        ))
    }

    pub(crate) fn line(&mut self) -> Option<String> {
        let mut line = String::new();
        self.0.read_line(&mut line).ok().filter(|count| *count > 0).map(|_| line)
    }

    /// Also reads trailers.
    pub(crate) fn head(&mut self) -> Option<Message> {
        let mut head = String::new();
        loop {
            match self.line()? {
                line if line == "\r\n" => return Some(Message { head, body: String::new() }),
                line => head += &line,
            }
        }
    }

    pub(crate) fn message(&mut self) -> Option<Message> {
        let head = self.head()?;
        self.body(head)
    }

    /// Trailers are added to the head.
    pub(crate) fn body(&mut self, mut message: Message) -> Option<Message> {
        if message.field("transfer-encoding").is_some() {
            while let Some(chunk) = Some(self.chunk()?).filter(|chunk| !chunk.is_empty()) {
                message.body += &chunk;
            }
            message.head += &self.head()?.head;
        } else if let Some(length) = message.field("content-length") {
            message.body = self.exactly(length.parse().unwrap())?;
        }
        Some(message)
    }

    pub(crate) fn chunk(&mut self) -> Option<String> {
        let size = usize::from_str_radix(self.line()?.trim(), 16).unwrap();
        let chunk = self.exactly(size)?;
        assert!(size == 0 || self.line()? == "\r\n");
        Some(chunk)
    }

    pub(crate) fn is_closed(&mut self) -> bool {
        let timed_out = |error: std::io::Error| error.kind() == std::io::ErrorKind::WouldBlock;
        self.0.fill_buf().map_or_else(|error| !timed_out(error), <[u8]>::is_empty)
    }

    fn exactly(&mut self, length: usize) -> Option<String> {
        let mut bytes = vec![0; length];
        self.0.read_exact(&mut bytes).ok()?;
        String::from_utf8(bytes).ok()
    }
}

impl Message {
    /// The status of a response, or the target of a request.
    pub(crate) fn second_word(&self) -> &str {
        self.head.split(' ').nth(1).unwrap()
    }

    pub(crate) fn status(&self) -> u16 {
        self.second_word().parse().unwrap()
    }

    pub(crate) fn field(&self, name: &str) -> Option<&str> {
        let mut fields = self.head.lines().filter_map(|line| line.split_once(": "));
        fields.find(|(one, _)| one.eq_ignore_ascii_case(name)).map(|(_, value)| value)
    }

    pub(crate) fn cookie(&self) -> String {
        format!("Cookie: x=y; {}\r\n", self.field("set-cookie").unwrap().split(';').next().unwrap())
    }
}
