//! Who makes a request.

use skep_model::{Credential, CredentialId, Rights, Role};

/// Who makes a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Caller {
    pub name: String,
    /// An IP address, or the socket.
    pub source: String,
    /// None for those who have all rights by their way in: the socket, or a certificate of the operator's CA.
    pub credential: Option<CredentialId>,
    pub rights: Rights,
}

impl Caller {
    pub fn of(credential: &Credential, source: String) -> Self {
        let Credential { id, name, rights, .. } = credential.clone();
        Self { name, source, credential: Some(id), rights }
    }

    /// Says that the caller may not do this, and who can change that.
    pub fn lacks(&self, doing: &str, role: Role, stack: Option<&str>) -> String {
        let (stacks, flag) = match stack {
            Some(stack) if stack.ends_with('*') => (format!("stacks {stack}"), format!(" --stack '{stack}'")),
            Some(stack) => (format!("stack {stack}"), format!(" --stack {stack}")),
            None => ("all stacks".to_owned(), String::new()),
        };
        format!(
            "permission denied: {doing} needs role {role} for {stacks}, but {} has {}. An admin can give it with \
             \"skep token create --role {role}{flag}\" or \"skep user add\"",
            self.name, self.rights
        )
    }
}
