//! Tells a refusal from an unknown outcome. The doubt stays for the rest of the command: if a repeated request is refused,
//! the first one may still have been carried out.

use std::sync::atomic::Ordering;

use http::Method;

use crate::Client;
use crate::failure::Failure;
use crate::hung_daemon::HANGS;

impl Client {
    /// Notes that the command can no longer say that nothing has changed.
    pub fn may_have_changed(&self) {
        self.is_in_doubt.store(true, Ordering::Relaxed);
    }

    /// The failure with which the command ends.
    pub fn verdict(&self, mut failure: Failure) -> Failure {
        // Of a stream, hyper says only that it could not be read.
        if let Failure::Operation { reason, .. } = &mut failure
            && self.connections.last_hang.is_recent()
        {
            *reason = HANGS.to_owned();
        }
        let is_of_call = matches!(
            failure,
            Failure::NotRunning { .. }
                | Failure::Unreachable { .. }
                | Failure::Daemon { .. }
                | Failure::Operation { .. }
        );
        match is_of_call && self.is_in_doubt.load(Ordering::Relaxed) {
            true => Failure::Unknown(failure.to_string()),
            false => failure,
        }
    }

    pub(crate) fn lost_answer(&self, method: &Method, path: &str) {
        let only_prepares = method == Method::POST && (path.ends_with("/plan") || path.contains("/build?"));
        // The path begins with the API's version.
        let is_dry_run = path.split('/').nth(2) == Some("plan");
        if !method.is_safe() && !only_prepares && !is_dry_run {
            self.may_have_changed();
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::UnixListener;

    use super::*;

    #[tokio::test]
    async fn only_a_change_without_a_clear_answer_is_unknown() {
        for (path, answer, is_unknown) in [
            ("/services/create", "", true),
            ("/services/create", "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n{", true),
            (
                "/services/create",
                "HTTP/1.1 503 No\r\n\r\n{\"message\": \"\", \"code\": \"outcome-unknown\"}",
                true,
            ),
            ("/services/create", "HTTP/1.1 503 No\r\n\r\nno leader", false),
            ("/stacks/shop/plan", "", false),
            ("/plan/services/web/update", "", false),
        ] {
            let dir = tempfile::tempdir().unwrap();
            let socket = dir.path().join("s");
            let listener = UnixListener::bind(&socket).unwrap();
            let client = Client::new(Some(&format!("unix://{}", socket.display())), false).unwrap();
            let client = client.for_any_version();
            let daemon = async {
                let (mut stream, _) = listener.accept().await.unwrap();
                while stream.read_u8().await.unwrap() != b']' {}
                stream.write_all(answer.as_bytes()).await.unwrap();
            };
            let (outcome, ()) = tokio::join!(client.post::<()>(path, &[0]), daemon);
            let verdict = client.verdict(outcome.unwrap_err());
            assert_eq!(matches!(verdict, Failure::Unknown(_)), is_unknown, "{path} {answer}");
        }
    }
}
