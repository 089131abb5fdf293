//! A harm that a change would do, and the consent that overrides it.

use std::collections::BTreeSet;
use std::fmt;

use skep_model::ServiceSpec;

/// The codes of the findings to which a service consents for itself, separated by commas. Docker's clients can set it.
pub const CONSENT_LABEL: &str = "skep.consent";

/// What kind of harm it is. docs/consent.md lists the codes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FindingCode {
    /// The same program would run twice on the same data.
    SecondWriter,
    /// Further replicas would mount a volume that only one has written.
    SharedVolume,
    /// Requests that a route has restricted would take a more open one.
    OpenedRoute,
    /// A service would have nowhere to run.
    Stranded,
    /// A service would go on without data that it has written.
    LostData,
    /// An external volume does not exist, so its service would start on an empty one.
    MissingVolume,
    /// A `backup` would leave out a mount, and the file does not say so.
    UnsavedData,
    /// A path that has files on the client would start empty on the node.
    EmptyPath,
    /// A service would start on what its failed first import has left, and take that for a whole one.
    HalfFilled,
    /// A deployment would replace a task that may be converting its data.
    HalfConverted,
    /// A job would run at once, because it has lost its schedule.
    UnscheduledRun,
    /// A service writes where another one does, but they are not the same program on the same data.
    SharedData,
    /// Data stays where it is, but no task has it any more.
    LeftData,
    /// Tasks on different nodes have different files under one name.
    SplitData,
    /// Data does not get the backups or the failover that its spec asks for.
    UnprotectedData,
    /// Files that the client has do not reach the task.
    UnsentPath,
    /// A setting closes, stops or opens something, as it says.
    RiskySetting,
    IgnoredSetting,
    /// A route gets less protection, as its spec says.
    LoosenedRoute,
    PausedRoute,
    /// A service is down while its host reboots.
    Interrupted,
    CutOffDependant,
    /// Says where a service has its data.
    DataPlace,
    /// Says which image a service gets.
    MovedTag,
    /// Says that another service takes over a restricted route.
    KeptRoute,
}

impl FindingCode {
    /// Whether a change is refused for it.
    pub fn needs_consent(self) -> bool {
        matches!(
            self,
            Self::SecondWriter
                | Self::SharedVolume
                | Self::OpenedRoute
                | Self::Stranded
                | Self::LostData
                | Self::MissingVolume
                | Self::UnsavedData
                | Self::EmptyPath
                | Self::HalfFilled
                | Self::HalfConverted
                | Self::UnscheduledRun
        )
    }

    /// Whether it describes no harm, but a choice that was made for the user.
    pub fn is_note(self) -> bool {
        matches!(self, Self::DataPlace | Self::MovedTag | Self::KeptRoute)
    }

    pub fn word(self) -> &'static str {
        match self {
            Self::SecondWriter => "second-writer",
            Self::SharedVolume => "shared-volume",
            Self::OpenedRoute => "opened-route",
            Self::Stranded => "stranded",
            Self::LostData => "lost-data",
            Self::MissingVolume => "missing-volume",
            Self::UnsavedData => "unsaved-data",
            Self::EmptyPath => "empty-path",
            Self::HalfFilled => "half-filled",
            Self::HalfConverted => "half-converted",
            Self::UnscheduledRun => "unscheduled-run",
            Self::SharedData => "shared-data",
            Self::LeftData => "left-data",
            Self::SplitData => "split-data",
            Self::UnprotectedData => "unprotected-data",
            Self::UnsentPath => "unsent-path",
            Self::RiskySetting => "risky-setting",
            Self::IgnoredSetting => "ignored-setting",
            Self::LoosenedRoute => "loosened-route",
            Self::Interrupted => "interrupted",
            Self::PausedRoute => "paused-route",
            Self::CutOffDependant => "cut-off-dependant",
            Self::DataPlace => "data-place",
            Self::MovedTag => "moved-tag",
            Self::KeptRoute => "kept-route",
        }
    }

    pub(crate) fn is_in_label_of(self, spec: &ServiceSpec) -> bool {
        spec.labels
            .get(CONSENT_LABEL)
            .is_some_and(|list| list.split(',').any(|word| word.trim() == self.word()))
    }
}

/// Something that a user should know before a change is made.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    pub code: FindingCode,
    /// The name of the service that it is about.
    pub subject: String,
    /// Whole sentences, in which "it" is the subject.
    pub consequence: String,
    /// Whether the request itself, or a label of the subject, asks for exactly this.
    pub is_asked_for: bool,
}

impl Finding {
    pub(crate) fn new(code: FindingCode, subject: &str, consequence: impl Into<String>) -> Self {
        Self { code, subject: subject.to_owned(), consequence: consequence.into(), is_asked_for: false }
    }

    /// Whether the user is told of it after the change. A warning of what was asked for is only shown in plans.
    pub fn is_reported(&self) -> bool {
        self.code.needs_consent() || !self.is_asked_for
    }

    /// The word without which the change is refused, such as `second-writer:shop_db`. None for a warning.
    pub fn consent(&self) -> Option<String> {
        let is_needed = self.code.needs_consent() && !self.is_asked_for;
        is_needed.then(|| format!("{}:{}", self.code.word(), self.subject))
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "service {}: {}", self.subject, self.consequence)
    }
}

/// The text that every client gets when a change is refused for these findings.
pub(crate) fn refusal(findings: &[Finding]) -> String {
    let lines: String = findings.iter().map(|finding| format!("{finding}\n")).collect();
    let consents: BTreeSet<String> = findings.iter().filter_map(Finding::consent).collect();
    let codes: BTreeSet<&str> = findings.iter().map(|finding| finding.code.word()).collect();
    format!(
        "{lines}This change was not made. To go ahead, repeat the command with --consent {}. With a client other than skep, give \
         the service the label {CONSENT_LABEL}={}",
        Vec::from_iter(consents).join(","),
        Vec::from_iter(codes).join(",")
    )
}
