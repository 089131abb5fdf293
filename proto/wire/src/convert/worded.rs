//! Conversions of values that have a text field and a second one for their meaning.
//!
//! A reason is written as its code and facts. Its text field is only read: old data has nothing else, and a newer version
//! fills it for a code that this one does not know.

use skep_model::{NodeMessage, Reason, Redactable, StopReason, TaskError, TaskMessage};

use crate::migration::FromSentence;
use crate::v1;

pub(crate) trait Worded {
    type Meaning;

    fn text(&self) -> String {
        String::new()
    }

    fn meaning(&self) -> Option<Self::Meaning>;

    fn read(text: String, meaning: Option<Self::Meaning>) -> Self;
}

macro_rules! reasons {
    ($($type:ty),+) => {$(
        impl Worded for $type {
            type Meaning = v1::Reason;

            fn meaning(&self) -> Option<v1::Reason> {
                (!self.code().is_empty()).then(|| v1::Reason { code: self.code().into(), facts: self.facts() })
            }

            fn read(text: String, meaning: Option<v1::Reason>) -> Self {
                meaning.and_then(|it| Self::from_facts(&it.code, it.facts)).unwrap_or_else(|| Self::from_sentence(text))
            }
        }
    )+};
}
reasons!(NodeMessage, StopReason, TaskError, TaskMessage);

impl Worded for Option<Box<TaskError>> {
    type Meaning = v1::Reason;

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
            None => Self::from_sentence(text),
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
        assert_eq!(form.error, "");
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
