//! Tasks on 127.0.0.1 and the next addresses, all with the same port.

use std::net::{IpAddr, TcpListener, TcpStream};
use std::sync::Arc;

use parking_lot::Mutex;

use crate::wire::{Message, Wire};

pub(crate) struct Tasks {
    pub(crate) port: u16,
    seen: Arc<Mutex<Vec<Message>>>,
}

pub(crate) fn address(number: u8) -> IpAddr {
    [127, 0, 0, number].into()
}

impl Tasks {
    pub(crate) fn start(count: u8) -> Self {
        let mut tasks = Self { port: 0, seen: Arc::default() };
        (1..=count).for_each(|number| tasks.add(number));
        tasks
    }

    pub(crate) fn add(&mut self, number: u8) {
        let listener = TcpListener::bind((address(number), self.port)).unwrap();
        self.port = listener.local_addr().unwrap().port();
        let seen = Arc::clone(&self.seen);
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let seen = Arc::clone(&seen);
                std::thread::spawn(move || serve(stream, number, &seen));
            }
        });
    }

    pub(crate) fn seen(&self) -> Vec<Message> {
        self.seen.lock().clone()
    }

    pub(crate) fn take(&self) -> Option<Message> {
        self.seen.lock().pop()
    }

    pub(crate) fn last(&self) -> Message {
        self.seen().pop().unwrap()
    }
}

/// Answers with its number and the request's body, unless the path asks for something else.
fn serve(stream: TcpStream, number: u8, seen: &Mutex<Vec<Message>>) -> Option<()> {
    stream.set_nodelay(true).unwrap();
    let mut wire = Wire::new(stream);
    for earlier in 0.. {
        let head = wire.head()?;
        match head.second_word() {
            "/duplex" => return echo_chunks(&mut wire),
            "/early" => return last(wire, "HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n"),
            _ if head.field("expect").is_some() => wire.send("HTTP/1.1 100 Continue\r\n\r\n"),
            _ => {}
        }
        let request = wire.body(head)?;
        seen.lock().push(request.clone());
        let body = format!("{number}{}", request.body);
        let usual = |status| {
            format!("HTTP/1.1 {status} X\r\nServer: t\r\nContent-Length: {}\r\n\r\n{body}", body.len())
        };
        match request.second_word() {
            "/socket" => {
                wire.send("HTTP/1.1 101 X\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\nhello\n");
                loop {
                    let line = wire.line()?;
                    wire.send(&line);
                }
            }
            "/events" => wire.send("HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\n"),
            "/silent" => drop(wire.line()?),
            "/first-is-silent" if number == 1 => drop(wire.line()?),
            "/endless" => return endless(wire, seen),
            "/crash" => return None,
            "/stale" if earlier > 0 => return None,
            "/last" => return last(wire, &usual(200)),
            "/fail" => wire.send(&usual(500)),
            "/missing" => wire.send(&usual(404)),
            "/approve" => wire.send(&request.field("verdict")?.replace('|', "\r\n")),
            _ if let Some(answer) = request.field("answer") => wire.send(&answer.replace('|', "\r\n")),
            "/raw" => wire.send(&request.body),
            "/raw-last" => return last(wire, &request.body),
            _ if request.head.starts_with("HEAD") => {
                wire.send("HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n")
            }
            _ => wire.send(&usual(200)),
        }
    }
    None
}

fn echo_chunks(wire: &mut Wire) -> Option<()> {
    wire.send("HTTP/1.1 200 OK\r\nContent-Type: text/anything\r\nTransfer-Encoding: chunked\r\n\r\n");
    loop {
        let chunk = wire.chunk()?;
        wire.send(&format!("{:x}\r\n{chunk}\r\n", chunk.len()));
        if chunk.is_empty() {
            return wire.head().map(drop);
        }
    }
}

fn last(mut wire: Wire, text: &str) -> Option<()> {
    wire.send(text);
    None
}

/// Writes until its connection has taken nothing for a second, and then reports `/stalled`.
fn endless(mut wire: Wire, seen: &Mutex<Vec<Message>>) -> Option<()> {
    wire.send("HTTP/1.1 200 OK\r\n\r\n");
    wire.0.get_ref().set_write_timeout(Some(std::time::Duration::from_secs(1))).unwrap();
    let block = vec![b'x'; 1 << 20];
    (0..100).find(|_| std::io::Write::write_all(wire.0.get_mut(), &block).is_err())?;
    seen.lock().push(Message { head: "GET /stalled".into(), body: String::new() });
    None
}
