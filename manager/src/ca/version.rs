//! Checks that a swarm is new enough for this node to become one of its managers.

use std::time::Duration;

use skep_model::version::TooOld;
use skep_runtime::Backoff;
use skep_wire::OLDEST_LIVE_FORMAT;

use super::client::CaCallError;

/// How often a manager that does not answer is asked.
const ATTEMPTS: u32 = 4;
const WAITS: Backoff = Backoff::new(Duration::from_millis(100), Duration::from_secs(1));

/// Fails unless the manager at `address` reads the format of the last release. `ask_format` makes one call to it.
pub(super) async fn require_supported<F>(
    address: &str,
    mut ask_format: impl FnMut() -> F,
) -> Result<(), CaCallError>
where
    F: Future<Output = Result<u32, CaCallError>>,
{
    let mut failures = 0;
    loop {
        match ask_format().await {
            Ok(format) if format >= OLDEST_LIVE_FORMAT => return Ok(()),
            Ok(_) => return Err(TooOld::Daemon(format!("the manager at {address}")).into()),
            Err(CaCallError::Unreachable { .. }) if failures + 1 < ATTEMPTS => failures += 1,
            Err(error) => return Err(error),
        }
        tokio::time::sleep(WAITS.wait_after(failures)).await;
    }
}

#[cfg(test)]
mod tests {
    use std::future::ready;
    use std::io::{Error, ErrorKind};

    use super::*;

    /// The result after these answers, where `None` is a lost call, and how many of them were not needed.
    async fn check(answers: &[Option<u32>]) -> (Result<(), CaCallError>, usize) {
        let lost = || CaCallError::Unreachable {
            address: "a:2377".into(),
            source: Error::from(ErrorKind::ConnectionReset).into(),
        };
        let mut answers = answers.iter();
        let checked = require_supported("a:2377", || ready(answers.next().unwrap().ok_or_else(lost))).await;
        (checked, answers.len())
    }

    #[tokio::test]
    async fn a_manager_from_before_the_last_release_is_refused_at_once() {
        let (checked, unused) = check(&[Some(OLDEST_LIVE_FORMAT - 1), Some(OLDEST_LIVE_FORMAT)]).await;
        let refusal = checked.unwrap_err().to_string();
        assert!(refusal.starts_with("the manager at a:2377 runs"), "{refusal}");
        assert_eq!(unused, 1);
    }

    #[tokio::test]
    async fn a_lost_call_is_repeated() {
        assert!(matches!(check(&[None, None, Some(OLDEST_LIVE_FORMAT)]).await, (Ok(()), 0)));
    }

    #[tokio::test]
    async fn a_silent_manager_does_not_pass() {
        assert!(matches!(check(&[None; 5]).await, (Err(CaCallError::Unreachable { .. }), 1)));
    }
}
