//! Tests of codes and redaction.

use std::collections::BTreeSet;

use super::*;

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
