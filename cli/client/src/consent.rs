//! Sends the user's consents with every change, and asks for those that the managers miss.

use skep_rest::ChangeFinding;

use crate::Client;

/// Asks the user whether to go ahead in spite of these findings.
pub type Ask = fn(&[ChangeFinding]) -> bool;

#[derive(Clone, Debug, Default)]
pub(crate) struct Consents {
    pub(crate) given: Vec<String>,
    ask: Option<Ask>,
}

impl Client {
    /// A copy of this client that has these consents, and no others. Without `ask`, a change that needs more fails.
    #[must_use]
    pub fn with_consents(&self, given: Vec<String>, ask: Option<Ask>) -> Self {
        let mut client = self.clone();
        client.consents = Consents { given, ask };
        client
    }

    /// Whether a change with these findings would be refused unless the user is asked.
    fn lacks_consent_to(&self, findings: &[ChangeFinding]) -> bool {
        let given = &self.consents.given;
        findings.iter().any(|finding| !finding.consent.is_empty() && !given.contains(&finding.consent))
    }

    /// A client with which to repeat a change that was refused for these findings; none unless the user agrees to them.
    pub(crate) fn consenting_to(&self, findings: &[ChangeFinding]) -> Option<Self> {
        let Consents { given, ask } = &self.consents;
        if !self.lacks_consent_to(findings) || !(*ask)?(findings) {
            return None;
        }
        let more = findings.iter().map(|finding| finding.consent.clone());
        Some(self.with_consents(given.iter().cloned().chain(more).collect(), *ask))
    }
}
