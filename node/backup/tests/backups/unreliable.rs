//! A server that is down, slow or overloaded.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::thread;
use std::time::Duration;

use skep_backup::{
    BucketSigner, Error, Location, Progress, ReadRange, Result, RetryPolicy, S3Storage, Storage,
};

use crate::fixture::{Network, credentials, on_own_thread};

const QUICK: RetryPolicy =
    RetryPolicy { attempts: 3, pause: Duration::from_millis(1), stall: Duration::from_mins(1) };

fn get(network: &Network, patience: RetryPolicy, progress: &Progress) -> Result<Vec<u8>> {
    let location = Location::parse("s3+http://127.0.0.1:9000/bucket", None).unwrap();
    let signer = Arc::new(BucketSigner::new(&location, credentials(), "root"));
    let storage = S3Storage::new(network.runtime.handle().clone(), network.client.clone(), signer);
    let result = storage.with_patience(patience).get("file", ReadRange::Whole { max_bytes: 100 }, progress);
    assert!(!format!("{result:?}").contains("X-Amz"), "{result:?}");
    result
}

/// Gives each answer to one request, and then closes the port. Returns the lines of the requests.
fn serve(answers: &[String]) -> thread::JoinHandle<Vec<String>> {
    let (listener, answers) = (TcpListener::bind("127.0.0.1:9000").unwrap(), answers.to_vec());
    thread::spawn(move || {
        let mut lines = Vec::new();
        for answer in answers {
            let (mut stream, _) = listener.accept().unwrap();
            lines.extend(
                BufReader::new(&stream).lines().map(Result::unwrap).take_while(|line| !line.is_empty()),
            );
            stream.write_all(answer.as_bytes()).unwrap();
        }
        lines
    })
}

fn answer(status: u16, body: &str) -> String {
    format!("HTTP/1.1 {status} Status\r\nConnection: close\r\nContent-Length: {}\r\n\r\n{body}", body.len())
}

fn refusal(status: u16, code: &str) -> String {
    answer(status, &format!("<Error><Code>{code}</Code><Message>/file?X-Amz-Signature=1</Message></Error>"))
}

#[test]
fn passing_failures_are_retried_and_lasting_ones_are_not() {
    on_own_thread(|| {
        let network = Network::private();
        let outcome = |answers: &[String]| {
            let server = serve(answers);
            let result = get(&network, QUICK, &Progress::default());
            server.join().unwrap();
            result.map_or_else(|error| error.to_string(), |body| String::from_utf8(body).unwrap())
        };
        let (busy, cut_off) = (refusal(503, "SlowDown"), answer(200, "whole").replace("whole", "wh"));
        assert_eq!(outcome(&[busy.clone(), cut_off, answer(200, "whole")]), "whole");
        assert!(
            outcome(&vec![busy; 3]).ends_with("cannot be reached: cannot read file: SlowDown (HTTP 503)")
        );
        assert!(outcome(&[refusal(403, "AccessDenied")]).contains("refused to read file: AccessDenied"));
        assert!(outcome(&[refusal(507, "XMinioStorageFull")]).contains("is full"));
        let explained =
            answer(400, "<Error><Code>InvalidRequest</Code><Message>No checksum</Message></Error>");
        assert!(outcome(&[explained]).ends_with("InvalidRequest (HTTP 400); No checksum"));
        assert!(outcome(&[refusal(400, "InvalidRequest")]).ends_with("InvalidRequest (HTTP 400)"));
        assert!(outcome(&[]).contains("http://127.0.0.1:9000: Connection refused"));
    });
}

#[test]
fn a_stall_ends_by_itself_or_when_it_is_cancelled() {
    on_own_thread(|| {
        let (network, progress) = (Network::private(), Progress::default());
        let silent = TcpListener::bind("127.0.0.1:9000").unwrap();
        thread::scope(|scope| {
            let patience = RetryPolicy { stall: Duration::MAX, ..QUICK };
            let (network, progress) = (&network, &progress);
            let call = scope.spawn(move || get(network, patience, progress));
            let _open = silent.accept().unwrap();
            progress.cancelled.store(true, Relaxed);
            assert_eq!(call.join().unwrap(), Err(Error::Cancelled));
        });
        let error =
            get(&network, RetryPolicy { stall: Duration::from_millis(20), ..QUICK }, &Progress::default());
        assert!(error.unwrap_err().to_string().contains("no answer for 20ms"));
    });
}

#[test]
fn an_upload_has_a_checksum() {
    on_own_thread(|| {
        let network = Network::private();
        let server = serve(&[answer(200, "")]);
        let location = Location::parse("s3+http://127.0.0.1:9000/bucket", None).unwrap();
        let signer = Arc::new(BucketSigner::new(&location, credentials(), "root"));
        let storage = S3Storage::new(network.runtime.handle().clone(), network.client.clone(), signer);
        storage.put("file", Vec::new().into(), &Progress::default()).unwrap();
        let checksum = server.join().unwrap().into_iter().find(|line| line.starts_with("content-md5"));
        assert_eq!(checksum.unwrap(), "content-md5: 1B2M2Y8AsgTpgAmY7PhCfg==");
    });
}
