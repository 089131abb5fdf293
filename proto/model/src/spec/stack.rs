//! Stack specs: services with their networks, secrets and configs.

use std::time::Duration;

use crate::{Content, ContentSpec, NetworkSpec, ServiceSpec};

/// The label that Docker's tools use to find the objects of a stack.
pub const STACK_LABEL: &str = "com.docker.stack.namespace";

/// Services that are deployed together, with their networks, secrets and configs.
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct StackSpec {
    /// Its name, which is the prefix of the names of its services.
    pub name: String,
    /// Its services, sorted by full name (`stack_service`).
    pub services: Vec<ServiceSpec>,
    /// Its own networks, sorted by full name.
    pub networks: Vec<NetworkSpec>,
    /// Its own secrets, sorted by full name.
    pub secrets: Vec<StackContent>,
    /// Its own configs, sorted by full name.
    pub configs: Vec<StackContent>,
    /// What happens if its deployment fails; the defaults if none.
    pub release: Option<ReleasePolicy>,
}

/// When the deployment of a stack has failed, and what happens then.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct ReleasePolicy {
    /// Whether one failed service takes the whole stack back.
    pub rolls_back: bool,
    /// A deployment that takes longer has failed.
    pub timeout: Option<Duration>,
}

impl StackSpec {
    /// The spec in the normalized form in which it is stored.
    #[must_use]
    pub fn normalized(mut self) -> Self {
        self.services =
            self.services.into_iter().map(|spec| spec.normalized().with_familiar_image()).collect();
        self
    }
}

/// A secret or config that is deployed with a stack.
#[derive(Clone, Debug, Default, PartialEq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct StackContent {
    /// Its name and other settings.
    pub spec: ContentSpec,
    pub content: Content,
}
