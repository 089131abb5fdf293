//! Reads the sentences that versions up to 0.4 stored in place of reasons.
//!
//! These texts are history: they stay as they are when a reason is reworded. Only what a decision depends on is recognised.

use skep_model::{NodeMessage, Redactable, StopReason, TaskError, TaskMessage};

pub(crate) trait FromSentence {
    /// Never loses a word of the text.
    fn from_sentence(text: String) -> Self;
}

impl FromSentence for Redactable {
    fn from_sentence(text: String) -> Self {
        let ends =
            ["unhealthy container: ", "hook failed: "].map(|words| Some(text.find(words)? + words.len()));
        Self::new(text, ends.into_iter().flatten().min())
    }
}

impl FromSentence for TaskMessage {
    fn from_sentence(text: String) -> Self {
        match text.as_str() {
            "" => Self::None,
            "starting" => Self::Starting,
            "waiting for its health check to pass" => Self::WaitingForHealth,
            _ if let Some(output) = text.strip_prefix("waiting for its health check, which fails: ") => {
                Self::NeverHealthy { output: Redactable::output(output) }
            }
            _ if let Some(awaited) = text.strip_prefix("waiting for ") => {
                Self::WaitingForPort { awaited: awaited.into() }
            }
            _ if let Some(awaited) = text.strip_prefix("started without ") => {
                Self::StartedWithoutPort { awaited: awaited.into() }
            }
            _ => Self::Other { text: Redactable::from_sentence(text) },
        }
    }
}

impl FromSentence for TaskError {
    fn from_sentence(text: String) -> Self {
        let text = Redactable::from_sentence(text);
        if let Some(error) = parse_process_error(&text).or_else(|| parse_scheduler_error(&text)) {
            return error;
        }
        // The errors of a node hold plain text, from which a program's output could not be redacted.
        if text.output_at().is_none()
            && let Some(error) = parse_node_error(&text)
        {
            return error;
        }
        Self::Other { text }
    }
}

fn parse_process_error(text: &str) -> Option<TaskError> {
    let text = text.strip_prefix("task: ")?;
    let (code, rest) = match text.strip_prefix("non-zero exit (").and_then(|rest| rest.split_once(')')) {
        Some((code, "")) => return Some(TaskError::NonZeroExit { code: code.parse().ok()? }),
        Some((code, ": out of memory")) => return Some(TaskError::OutOfMemory { code: code.parse().ok()? }),
        Some((code, rest)) => (code.parse().ok()?, rest.strip_prefix(": ")?),
        None => (0, text),
    };
    let output = Redactable::output(rest.strip_prefix("dockerexec: unhealthy container: ")?);
    Some(TaskError::Unhealthy { code, output })
}

fn parse_scheduler_error(text: &str) -> Option<TaskError> {
    if let Some(rest) = text.strip_prefix("waiting for service ") {
        let (service, goal) = rest.split_once(" to ")?;
        return Some(TaskError::WaitingForDependency {
            service: service.into(),
            new_release: false,
            goal: goal.into(),
        });
    }
    let (task, rest) = text.strip_prefix("waiting for task ")?.split_once(" of ")?;
    let (service, volume) = rest.split_once(" to stop, which writes to volume ")?;
    Some(TaskError::WaitingForWriter {
        task: task.parse().ok()?,
        service: service.into(),
        volume: volume.into(),
    })
}

fn parse_node_error(text: &str) -> Option<TaskError> {
    if text.starts_with("No such image") {
        Some(TaskError::Image { detail: text.into() })
    } else if text.contains("bind source path does not exist") {
        Some(TaskError::BindSourceMissing { detail: text.into() })
    } else {
        None
    }
}

impl FromSentence for StopReason {
    fn from_sentence(text: String) -> Self {
        match text.strip_prefix("its node ").and_then(|rest| rest.strip_suffix(" is down")) {
            Some(host) => Self::NodeDown { host: host.into() },
            None => Self::Other { text: Redactable::from_sentence(text) },
        }
    }
}

impl FromSentence for NodeMessage {
    fn from_sentence(text: String) -> Self {
        match text.as_str() {
            "" => Self::None,
            "heartbeat failure: the node's agent does not answer" => Self::Silent,
            "the node's daemon is restarting" => Self::Restarting,
            "the node is shutting down gracefully" => Self::ShuttingDown,
            _ => Self::Other { text },
        }
    }
}

#[cfg(test)]
mod tests {
    use skep_model::{Reason, TaskErrorKind, TaskId, TaskMessageKind};

    use super::*;

    fn hidden(mut reason: impl Reason) -> String {
        reason.replace_output("(hidden)");
        reason.to_string()
    }

    #[test]
    fn the_wording_of_older_errors_is_kept_and_understood() {
        use TaskErrorKind::*;
        let writer =
            format!("waiting for task {} of db to stop, which writes to volume data", TaskId::new(7));
        for (text, kind) in [
            ("task: non-zero exit (3)", NonZeroExit),
            ("task: non-zero exit (137): out of memory", OutOfMemory),
            ("task: non-zero exit (137): dockerexec: unhealthy container: secret", Unhealthy),
            ("task: dockerexec: unhealthy container: secret", Unhealthy),
            ("task: post-start hook failed: secret: bind source path does not exist", Other),
            ("pre_start step 1 of 1 failed: task: dockerexec: unhealthy container: secret", Other),
            ("waiting for service db to be healthy", WaitingForDependency),
            (&writer, WaitingForWriter),
            ("No such image: web is not on this node", Image),
            (
                "invalid mount config for type \"bind\": bind source path does not exist: /x",
                BindSourceMissing,
            ),
            ("task: non-zero exit (x)", Other),
        ] {
            let error = TaskError::from_sentence(text.into());
            assert_eq!((error.kind(), error.to_string().as_str()), (kind, text));
            assert!(!hidden(error).contains("secret"), "{text}");
        }
    }

    #[test]
    fn older_messages_that_decide_something_are_recognised() {
        let message = TaskMessage::from_sentence("waiting for its health check, which fails: secret".into());
        assert!(message.kind() == TaskMessageKind::NeverHealthy && !hidden(message).contains("secret"));
        assert_eq!(
            StopReason::from_sentence("its node a is down".into()),
            StopReason::NodeDown { host: "a".into() }
        );
        assert_eq!(
            NodeMessage::from_sentence("the node's daemon is restarting".into()),
            NodeMessage::Restarting
        );
    }
}
