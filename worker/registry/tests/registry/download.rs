//! Tests downloads of files from web servers that are no registries.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use parking_lot::Mutex;
use skep_registry::{Error, Registries, Settings};

/// A web server that gives these answers, one for each connection.
struct Server {
    address: String,
    requests: Arc<Mutex<Vec<String>>>,
}

impl Server {
    fn start(answers: &[&str]) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let (requests, answers) =
            (Arc::<Mutex<Vec<String>>>::default(), answers.iter().map(ToString::to_string));
        let (seen, answers) = (Arc::clone(&requests), answers.collect::<Vec<_>>());
        std::thread::spawn(move || {
            for answer in answers {
                let (mut stream, _) = listener.accept().unwrap();
                let lines = BufReader::new(stream.try_clone().unwrap()).lines().map(Result::unwrap);
                let request: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
                seen.lock().push(request.join("\n").to_lowercase());
                stream.write_all(answer.as_bytes()).unwrap();
            }
        });
        Self { address, requests }
    }

    fn url(&self) -> String {
        format!("http://{}/a/file.txt?signature=secret", self.address)
    }

    fn request(&self, index: usize) -> String {
        self.requests.lock()[index].clone()
    }
}

fn client() -> Registries {
    Registries::new(Settings::default()).unwrap()
}

async fn read(mut download: skep_registry::Download) -> Result<String, Error> {
    let mut text = Vec::new();
    while let Some(bytes) = download.next().await? {
        text.extend_from_slice(&bytes);
    }
    Ok(String::from_utf8(text).unwrap())
}

const WHOLE: &str = "HTTP/1.1 200 OK\r\nContent-Length: 10\r\nETag: \"1\"\r\nLast-Modified: Thu, 01 Jan 1970 00:01:00 GMT\r\nConnection: close\r\n\r\n";

#[tokio::test]
async fn a_file_comes_with_its_time_and_mark() {
    let server = Server::start(&[&format!("{WHOLE}0123456789"), "HTTP/1.1 304 Not Modified\r\n\r\n"]);
    let download = client().download(&server.url(), None).await.unwrap().unwrap();
    assert_eq!(download.size(), Some(10));
    assert_eq!(download.modified, Some(UNIX_EPOCH + Duration::from_secs(60)));
    assert_eq!(download.etag.as_deref(), Some("\"1\""));
    assert_eq!(read(download).await.unwrap(), "0123456789");
    assert!(client().download(&server.url(), Some("\"1\"")).await.unwrap().is_none());
    assert!(server.request(1).contains("if-none-match: \"1\""), "{}", server.request(1));
}

#[tokio::test]
async fn a_lost_connection_is_continued() {
    let rest = "HTTP/1.1 206 Partial Content\r\nContent-Length: 6\r\nConnection: close\r\n\r\n456789";
    let server = Server::start(&[&format!("{WHOLE}0123"), rest]);
    let download = client().download(&server.url(), None).await.unwrap().unwrap();
    assert_eq!(read(download).await.unwrap(), "0123456789");
    assert!(server.request(1).contains("range: bytes=4-") && server.request(1).contains("if-range: \"1\""));
}

#[tokio::test]
async fn another_version_is_not_mixed_in() {
    let server = Server::start(&[&format!("{WHOLE}0123"), &format!("{WHOLE}abcdefghij")]);
    let download = client().download(&server.url(), None).await.unwrap().unwrap();
    assert!(matches!(read(download).await, Err(Error::Unreachable { .. })));
}

#[tokio::test]
async fn a_refusal_names_the_file_but_no_secret() {
    let server = Server::start(&["HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"]);
    let error = client().download(&server.url(), None).await.unwrap_err().to_string();
    let expected = format!("{0} refuses http://{0}/a/file.txt: not found (status 404)", server.address);
    assert_eq!(error, expected);
    for url in ["file:///etc/passwd", "a.txt", "http://"] {
        assert!(matches!(client().download(url, None).await, Err(Error::Name { .. })), "{url}");
    }
}
