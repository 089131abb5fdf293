//! Decides which services are deployed. One with `profiles` is only deployed if `COMPOSE_PROFILES` names one of them.

use std::collections::BTreeSet;

use crate::caller::Caller;
use crate::reader::{Diagnostics, Field};
use crate::yaml::{MappingEntry, Node, NodeKind};

/// The services that their profiles leave out.
#[derive(Debug, Default)]
pub(crate) struct Profiles {
    inactive: BTreeSet<String>,
}

impl Profiles {
    /// Warns of each service that is left out.
    pub(crate) fn read(root: &Node, caller: Caller<'_>, out: &mut Diagnostics) -> Self {
        let asked = (caller.variable)("COMPOSE_PROFILES").unwrap_or_default();
        let asked: BTreeSet<&str> = asked.split(',').map(str::trim).collect();
        let mut inactive = BTreeSet::new();
        for service in root.section("services") {
            let Some(entry) = service.value.entry("profiles") else { continue };
            let field = Field::of(entry, &Field::of(service, "services").path);
            let own: Vec<String> = field.items(out).iter().filter_map(|item| item.word(out)).collect();
            if !own.is_empty()
                && !asked.contains("*")
                && !own.iter().any(|name| asked.contains(name.as_str()))
            {
                let profiles = own.join(",");
                field.warn(
                    out,
                    format!("the service is left out: set COMPOSE_PROFILES={profiles} to deploy it"),
                );
                inactive.insert(service.key.clone());
            }
        }
        Self { inactive }
    }

    pub(crate) fn is_active(&self, service: &str) -> bool {
        !self.inactive.contains(service)
    }

    /// The services that are deployed.
    pub(crate) fn active<'n>(&self, root: &'n Node) -> impl Iterator<Item = &'n MappingEntry> {
        root.section("services").iter().filter(|service| self.is_active(&service.key))
    }

    /// The keys of the secrets or configs that only services use which are left out.
    pub(crate) fn idle(&self, root: &Node, section: &str) -> BTreeSet<String> {
        let used_by = |active: bool| {
            let services =
                root.section("services").iter().filter(move |it| self.is_active(&it.key) == active);
            let users = services.flat_map(|service| [Some(&service.value), service.value.get("build")]);
            let items = users.flatten().flat_map(|user| user.list(section));
            items.filter_map(|item| item.text_at("source")).collect::<BTreeSet<&str>>()
        };
        used_by(false).difference(&used_by(true)).map(|key| (*key).to_owned()).collect()
    }

    /// Removes the services that are left out, and the secrets and configs that only they use.
    pub(crate) fn remove_inactive(&self, root: &mut Node) {
        let (secrets, configs) = (self.idle(root, "secrets"), self.idle(root, "configs"));
        for (section, keys) in [("services", &self.inactive), ("secrets", &secrets), ("configs", &configs)] {
            if let Some(Node { kind: NodeKind::Mapping(entries), .. }) = root.get_mut(section) {
                entries.retain(|entry| !keys.contains(&entry.key));
            }
        }
    }
}
