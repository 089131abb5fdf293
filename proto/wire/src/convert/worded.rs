//! Conversions of values that are written twice: as text, and with their meaning.
//!
//! Older versions know only the text. If they drop the meaning, it is read from the text again, so it needs no new format.

use skep_model::{FromLegacyText, NodeMessage, Reason, Redactable, StopReason, TaskError, TaskMessage};

use crate::v1;

pub(crate) trait Worded {
    type Meaning;

    fn text(&self) -> String;

    fn meaning(&self) -> Option<Self::Meaning>;

    fn read(text: String, meaning: Option<Self::Meaning>) -> Self;
}

macro_rules! reasons {
    ($($type:ty),+) => {$(
        impl Worded for $type {
            type Meaning = v1::Reason;

            fn text(&self) -> String {
                self.to_string()
            }

            fn meaning(&self) -> Option<v1::Reason> {
                (!self.code().is_empty()).then(|| v1::Reason { code: self.code().into(), facts: self.facts() })
            }

            fn read(text: String, meaning: Option<v1::Reason>) -> Self {
                meaning.and_then(|it| Self::from_facts(&it.code, it.facts)).unwrap_or_else(|| Self::from_legacy_text(text))
            }
        }
    )+};
}
reasons!(NodeMessage, StopReason, TaskError, TaskMessage);

impl Worded for Option<Box<TaskError>> {
    type Meaning = v1::Reason;

    fn text(&self) -> String {
        self.as_deref().map(Worded::text).unwrap_or_default()
    }

    fn meaning(&self) -> Option<v1::Reason> {
        self.as_deref()?.meaning()
    }

    fn read(text: String, meaning: Option<v1::Reason>) -> Self {
        (meaning.is_some() || !text.is_empty()).then(|| Box::new(TaskError::read(text, meaning)))
    }
}

impl Worded for Redactable {
    type Meaning = u64;

    fn text(&self) -> String {
        self.to_string()
    }

    fn meaning(&self) -> Option<u64> {
        self.output_at().map(|at| at as u64)
    }

    fn read(text: String, output_at: Option<u64>) -> Self {
        match output_at {
            Some(at) => Self::new(text, Some(usize::try_from(at).unwrap_or(0))),
            None => Self::from_legacy_text(text),
        }
    }
}

#[cfg(test)]
mod tests {
    use skep_model::TaskStatus;

    use super::*;
    use crate::Wire;

    #[test]
    fn a_reason_is_read_from_its_facts_and_only_otherwise_from_its_text() {
        let error = Some(Box::new(TaskError::NonZeroExit { code: 3 }));
        let form = TaskStatus { error: error.clone(), ..TaskStatus::default() }.to_wire();
        let read = |text: &str, error_reason| {
            TaskStatus::from_wire(v1::TaskStatus { error: text.into(), error_reason, ..form.clone() })
                .unwrap()
                .error
        };
        assert_eq!(read("in other words", form.error_reason.clone()), error);
        assert_eq!(read("task: non-zero exit (3)", None), error);
        let unknown = v1::Reason { code: "from-the-future".into(), facts: Vec::new() };
        assert_eq!(
            read("it is new", Some(unknown)),
            Some(Box::new(TaskError::Other { text: "it is new".into() }))
        );
        assert_eq!(read("", None), None);
    }
}
