//! Tests of codes, redaction, and the sentences of older versions.

use std::collections::BTreeSet;

use super::*;
use crate::TaskId;

fn hidden(mut reason: impl Reason) -> String {
    reason.replace_output("(hidden)");
    reason.to_string()
}

#[test]
fn no_code_is_used_twice() {
    for codes in [TaskErrorKind::CODES, TaskMessageKind::CODES, StopReasonKind::CODES, NodeMessageKind::CODES]
    {
        assert_eq!(BTreeSet::from_iter(codes).len(), codes.len(), "{codes:?}");
    }
}

#[test]
fn an_unknown_code_or_unfit_facts_are_no_reason() {
    assert_eq!(
        TaskError::from_facts("non-zero-exit", vec!["3".into()]),
        Some(TaskError::NonZeroExit { code: 3 })
    );
    for (code, facts) in
        [("from-the-future", vec![]), ("non-zero-exit", vec![]), ("non-zero-exit", vec!["x".into()])]
    {
        assert_eq!(TaskError::from_facts(code, facts), None);
    }
}

#[test]
fn output_stays_marked_wherever_it_is_quoted() {
    let error = TaskError::Unhealthy { code: 1, output: Redactable::output("pässword") };
    let step = TaskError::StepFailed { step: 1, steps: 2, error: Redactable::of(&error) };
    let stored = TaskError::from_facts(step.code(), step.facts()).unwrap();
    let mut quoted = Redactable::of(&stored).after("sérvice web: ").before("; it cannot be rolled back");
    assert!(quoted.contains("pässword"));
    quoted.replace_output("(hidden)");
    assert_eq!(*quoted, format!("sérvice web: {}", hidden(step)));
    assert!(!quoted.contains("ssword") && quoted.ends_with("(hidden)"), "{quoted}");
    assert_eq!(Redactable::of(&TaskError::NonZeroExit { code: 1 }).output_at(), None);
}

#[test]
fn a_wrong_offset_hides_everything() {
    for at in [1, 99] {
        assert_eq!(Redactable::new("ä secret".into(), Some(at)).output_at(), Some(0));
    }
}

#[test]
fn the_wording_of_older_errors_is_kept_and_understood() {
    use TaskErrorKind::*;
    let writer = format!("waiting for task {} of db to stop, which writes to volume data", TaskId::new(7));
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
        ("invalid mount config for type \"bind\": bind source path does not exist: /x", BindSourceMissing),
        ("task: non-zero exit (x)", Other),
    ] {
        let error = TaskError::from_legacy_text(text.into());
        assert_eq!((error.kind(), error.to_string().as_str()), (kind, text));
        assert!(!hidden(error).contains("secret"), "{text}");
    }
}

#[test]
fn older_messages_that_decide_something_are_recognised() {
    let message = TaskMessage::from_legacy_text("waiting for its health check, which fails: secret".into());
    assert!(message.kind() == TaskMessageKind::NeverHealthy && !hidden(message).contains("secret"));
    assert_eq!(
        StopReason::from_legacy_text("its node a is down".into()),
        StopReason::NodeDown { host: "a".into() }
    );
    assert_eq!(
        NodeMessage::from_legacy_text("the node's daemon is restarting".into()),
        NodeMessage::Restarting
    );
}
