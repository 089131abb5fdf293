//! What became of each router.

use std::collections::{BTreeMap, BTreeSet};

use super::router::RouterId;

#[derive(Debug, Default)]
pub(super) struct Report<'s> {
    /// The first reason why routes do not serve all that a router served.
    lost: BTreeMap<RouterId<'s>, String>,
    /// How the routes of a router differ from it.
    remarks: BTreeMap<RouterId<'s>, BTreeSet<String>>,
    /// The routers that get some requests.
    pub(super) used: BTreeSet<RouterId<'s>>,
}

impl<'s> Report<'s> {
    pub(super) fn lose(&mut self, router: &RouterId<'s>, reason: impl Into<String>) {
        self.lost.entry(router.clone()).or_insert_with(|| format!("is not translated: {}", reason.into()));
    }

    /// For a router whose place is served, but not as it served it.
    pub(super) fn alter(&mut self, router: &RouterId<'s>, how: &str) {
        self.lost.entry(router.clone()).or_insert_with(|| format!("works differently: {how}"));
    }

    pub(super) fn remark(&mut self, router: &RouterId<'s>, text: String) {
        self.remarks.entry(router.clone()).or_default().insert(text);
    }

    pub(super) fn has_lost(&self, service: &str) -> bool {
        self.lost.keys().any(|router| router.service == service)
    }

    /// Sentences, each with the service that it is about.
    pub(super) fn lines(&self) -> impl Iterator<Item = (&'s str, String)> {
        let lost = self.lost.iter().map(|(id, reason)| (id, reason.clone()));
        let remarks =
            self.remarks.iter().flat_map(|(id, all)| all.iter().map(move |text| (id, text.clone())));
        lost.chain(remarks).map(|(id, text)| (id.service, format!("Traefik's router {} {text}", id.name)))
    }
}
