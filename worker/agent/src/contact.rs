//! Finds out whether managers are there.

use std::time::Duration;

use skep_model::SessionId;
use skep_runtime::Latest;

use crate::manager::{Manager, SessionError};
use crate::reporter::Outbox;

/// Tasks' questions whether a manager answers. Each is answered by a report that was sent after it, because a session
/// looks open for some seconds after its leader has died, and stays open while the leader cannot write.
#[derive(Clone, Debug)]
pub(crate) struct Contact(Latest<Questions>);

#[derive(Clone, Copy, Debug, Default)]
struct Questions {
    asked: u64,
    answered: u64,
    /// The uptime of the first question since the last answer.
    silent_since: Option<Duration>,
}

impl Questions {
    fn answer_up_to(&mut self, number: u64) {
        self.answered = number;
        self.silent_since = None;
    }
}

impl Contact {
    pub(crate) fn new() -> Self {
        Self(Latest::new(Questions::default()))
    }

    /// Returns the uptime since which managers have not answered, and a future that ends when they do.
    pub(crate) fn ask(&self, uptime: Duration) -> (Duration, impl Future<Output = ()> + Send + use<>) {
        let questions = self.0.clone();
        let mut number = 0;
        let mut silent_since = uptime;
        questions.update(|questions| {
            questions.asked += 1;
            number = questions.asked;
            silent_since = *questions.silent_since.get_or_insert(uptime);
        });
        (silent_since, async move { questions.until(|questions| questions.answered >= number).await })
    }

    /// Sends an empty report whenever there are open questions, until the session fails.
    pub(crate) async fn keep_asking(
        &self,
        manager: &dyn Manager,
        session: SessionId,
        outbox: &Outbox,
    ) -> SessionError {
        loop {
            let asked = self.0.wait_for(|questions| questions.asked > questions.answered).await.asked;
            if let Err(error) = manager.report(session, outbox.endpoints_version(), &[]).await {
                return error;
            }
            self.0.update(|questions| questions.answer_up_to(asked));
        }
    }

    /// A refusal is an answer too: the node was removed, or this host is a copy of it.
    pub(crate) fn refused(&self) {
        self.0.update(|questions| questions.answer_up_to(questions.asked));
    }
}
