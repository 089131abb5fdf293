//! Queries for users, tokens, grants and the audit log in a view.

use std::sync::Arc;

use skep_model::{
    AuditClass, AuditEntry, Credential, CredentialId, Kind, Object, ObjectKey, Quota, StackAccess,
    StackRevision,
};

use crate::reads::View;
use crate::tables::Tables;

impl View {
    /// The receivers of alerts and what they were sent; none if the swarm never had one.
    pub fn alerting(&self) -> Option<&Arc<skep_model::Alerting>> {
        self.reading(&[Kind::Alerting]).alerting.values().next()
    }

    pub fn credential(&self, id: CredentialId) -> Option<&Arc<Credential>> {
        self.reading_one(ObjectKey::Credential(id)).credentials.get(&id)
    }

    pub fn credentials(&self) -> impl Iterator<Item = &Arc<Credential>> {
        self.reading(&[Kind::Credential]).credentials.values()
    }

    pub fn stack_access(&self, stack: &str) -> Option<&Arc<StackAccess>> {
        let id = StackRevision::id_of(stack);
        self.reading_one(ObjectKey::StackAccess(id)).stack_access.get(&id).filter(|own| own.stack == stack)
    }

    /// The same, with no grants and no volumes for a stack that has no record.
    pub fn access_of(&self, stack: &str) -> StackAccess {
        self.stack_access(stack).map_or_else(|| StackAccess::new(stack), |known| StackAccess::clone(known))
    }

    /// The revision at which a stack of this name was last removed, or 0.
    pub fn removed_revision(&self, stack: &str) -> u64 {
        self.stack_access(stack).map_or(0, |access| access.removed_revision)
    }

    /// Whether the stack was removed and not deployed again. Secrets and configs with its label may have stayed.
    pub fn is_removed_stack(&self, stack: &str) -> bool {
        self.removed_revision(stack) != 0
            && self.stack_named(stack).is_none()
            && self.stack_revisions(stack).next().is_none()
            && self.stack_services(stack).is_empty()
    }

    pub fn quota_of(&self, stack: &str) -> Option<&Quota> {
        self.cluster()?.quota_of(stack)
    }

    pub fn all_stack_access(&self) -> impl Iterator<Item = &Arc<StackAccess>> {
        self.reading(&[Kind::StackAccess]).stack_access.values()
    }

    /// The audit entries of a class, oldest first. They never change, so no write depends on them.
    pub fn audit(&self, class: AuditClass) -> impl DoubleEndedIterator<Item = &Arc<AuditEntry>> {
        self.reading(&[]).audit.range(class.ids()).map(|(_, entry)| entry)
    }

    /// A view of the same moment in which only these objects exist.
    #[must_use]
    pub fn with_only(&self, objects: impl IntoIterator<Item = Object>) -> Self {
        Self::new(Arc::new(Tables::of(self.version(), objects)))
    }
}
