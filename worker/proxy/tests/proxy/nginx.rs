//! nginx as the oracle: for generated messages, client and task receive the same through both proxies. `normal` has the
//! differences, which docs/routes.md lists too. `SKEP_TEST_REQUESTS` sets the number of requests.

use std::io::Write;
use std::os::unix::net::UnixStream;
use std::process::{Child, Command};

use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{Rng, SeedableRng};

use crate::door::Door;
use crate::wire::{Message, Wire, wait_until};

const SEGMENTS: &[&str] = &[
    "a",
    "",
    "B.c",
    "%2f",
    "%7E%41",
    "https:",
    "a;b=c",
    "ä",
    "%C3%a4",
    "a/..",
    ".",
    "+",
    "a%20b",
    "@!$&'()*,=",
    "[|]",
];
const QUERIES: &[&str] = &["", "", "?", "?a=1&a=2", "?q={job=\"a\"}", "?/../%2f", "?a+b%20c", "?%"];
const OF_BOTH: &[&str] = &[
    "x-lower",
    "X-UPPER",
    "Sec-WebSocket-Protocol",
    "Via",
    "Cache-Control",
    "Content-Language",
    "X-Amz-Meta-a",
    "Link",
    "Warning",
];
const OF_REQUESTS: &[&str] =
    &["Cookie", "Accept", "Accept-Encoding", "Origin", "DNT", "X_Underscore", "Pragma"];
const OF_RESPONSES: &[&str] = &["Set-Cookie", "Vary", "X-XSS-Protection", "Content-Security-Policy", "Allow"];
const VALUES: &[&str] = &["a", "a, b", "a=b; c=\"d, e\"", "ä", "a  b", "a\tb", "W/\"1\"", "*/*;q=0.8", "x:y"];
const STATUSES: &[&str] = &[
    "200 OK",
    "200 Fine",
    "201 Created",
    "204 No Content",
    "304 Not Modified",
    "404 Not Found",
    "418 x",
    "503 Later",
    "599 y",
];

struct Nginx(Child);

impl Drop for Nginx {
    fn drop(&mut self) {
        drop((self.0.kill(), self.0.wait()));
    }
}

/// With the settings of a plain proxy that buffers nothing.
fn nginx(door: &Door) -> Nginx {
    let directory = door.directory.path().display();
    let paths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
        .map(|kind| format!("{kind}_temp_path {directory};"))
        .concat();
    let settings = format!(
        "daemon off; master_process off; user root; pid {directory}/pid; events {{}}
        http {{ access_log off; {paths} underscores_in_headers on; server {{ listen unix:{directory}/nginx;
            location / {{ proxy_pass http://127.0.0.1:{}; proxy_http_version 1.1; proxy_set_header Connection '';
                proxy_set_header Host $http_host; proxy_pass_header Server; proxy_pass_header Date;
                proxy_buffering off; proxy_request_buffering off; proxy_redirect off; }} }} }}",
        door.tasks.port
    );
    let file = door.directory.path().join("nginx.conf");
    std::fs::write(&file, settings).unwrap();
    Nginx(Command::new("nginx").args(["-e", "stderr", "-c"]).arg(file).spawn().unwrap())
}

fn fields(random: &mut StdRng, own: &[&str]) -> String {
    let names = [OF_BOTH, own].concat();
    (0..random.random_range(0..8))
        .map(|_| format!("{}: {}\r\n", names.choose(random).unwrap(), VALUES.choose(random).unwrap()))
        .collect()
}

/// The field that frames a body, the empty line, and the body.
fn body(random: &mut StdRng, longest: usize) -> String {
    let pieces: Vec<String> = (0..random.random_range(0..4))
        .map(|number| format!("{number}0\r\n").repeat(random.random_range(1..longest)))
        .collect();
    if random.random() {
        return format!("Content-Length: {}\r\n\r\n{}", pieces.concat().len(), pieces.concat());
    }
    let chunks: String = pieces.iter().map(|piece| format!("{:X};x=y\r\n{piece}\r\n", piece.len())).collect();
    format!("Transfer-Encoding: chunked\r\n\r\n{chunks}0\r\n\r\n")
}

/// It tells the task what to answer. Also returns whether the response has a body.
fn request(random: &mut StdRng) -> (String, bool) {
    let method = *["GET", "GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "PROPFIND"]
        .choose(random)
        .unwrap();
    let path: String =
        (0..random.random_range(0..5)).map(|_| format!("/{}", SEGMENTS.choose(random).unwrap())).collect();
    let status = STATUSES.choose(random).unwrap();
    let has_body = method != "HEAD" && !status.starts_with("204") && !status.starts_with("304");
    let end = if has_body { body(random, 40) } else { "\r\n".into() };
    let response =
        format!("HTTP/1.1 {status}\r\nServer: t\r\nDate: today\r\n{}{end}", fields(random, OF_RESPONSES));
    let (query, fields) = (QUERIES.choose(random).unwrap(), fields(random, OF_REQUESTS));
    let end = if method.starts_with('P') { body(random, 20_000) } else { "\r\n".into() };
    let answer = response.replace("\r\n", "|");
    (
        format!("{method} /x{path}{query} HTTP/1.1\r\nHost: a.test\r\nAnswer: {answer}\r\n{fields}{end}"),
        has_body,
    )
}

/// Leaves out the fields that say where a request came from, those of one connection, the framing, and the order of fields
/// with different names.
fn normal(message: &Message) -> (Vec<&str>, &str) {
    let name = |line: &str| line.split(':').next().unwrap().to_ascii_lowercase();
    let differs = ["x-forwarded-", "x-real-ip", "connection", "content-length", "transfer-encoding"];
    let mut lines: Vec<&str> = message
        .head
        .lines()
        .filter(|line| !differs.iter().any(|start| name(line).starts_with(start)))
        .collect();
    lines[1..].sort_by_key(|line| name(line));
    (lines, &message.body)
}

fn exchange(
    door: &Door,
    stream: impl std::io::Read + Write,
    (request, has_body): &(String, bool),
) -> [Message; 2] {
    let mut wire = Wire::new(stream);
    wire.send(request);
    let head = wire.head().unwrap();
    let response = if *has_body { wire.body(head).unwrap() } else { head };
    [door.tasks.take().unwrap_or_default(), response]
}

#[test]
fn both_sides_receive_what_they_would_through_nginx() {
    let door = Door::open(1);
    let (_nginx, socket) = (nginx(&door), door.directory.path().join("nginx"));
    wait_until("nginx listens", || UnixStream::connect(&socket).is_ok());
    for seed in 0..std::env::var("SKEP_TEST_REQUESTS").map_or(500, |count| count.parse().unwrap()) {
        let request = request(&mut StdRng::seed_from_u64(seed));
        let ours = exchange(&door, crate::wire::connect(door.proxy.http_address()), &request);
        let theirs = exchange(&door, UnixStream::connect(&socket).unwrap(), &request);
        for (ours, theirs) in ours.iter().zip(&theirs) {
            assert!(normal(ours) == normal(theirs), "seed {seed}:\n{}\nnginx:\n{}", ours.head, theirs.head);
        }
    }
}
