//! Finds the services whose replicas have different files under one volume name, although their file expects the same.

use std::collections::{BTreeMap, BTreeSet};

use skep_model::{Check, Finding};
use skep_store::View;

use super::slot::{Slot, user_of};

/// Such replicas stay where they are, since nobody can merge their files.
pub fn split_volumes(view: &View) -> Vec<Finding> {
    let mut hosts = BTreeMap::<_, BTreeSet<&str>>::new();
    for record in view.volumes() {
        let Some(service) = user_of(view, record) else { continue };
        if Slot::of_service(view, service, record.slot).shares_with_replicas(&record.name) {
            hosts.entry((&record.service, &record.name)).or_default().insert(&record.hostname);
        }
    }
    let finding = |((service, name), hosts): ((&String, &String), BTreeSet<&str>)| {
        Finding::warning(Check::Services, format!("the replicas of {service} have different files in volume {name}"))
            .cause(format!("it exists on {}", Vec::from_iter(hosts).join(" and ")))
            .fix(format!(
                "scale it to 1, copy the files that you need to that replica, remove the other volumes with \"skep volume rm --node \
                 HOST {name}\", and scale it up again. If it is only a cache, list its path under x-skep.disposable"
            ))
            .at(name)
            .about(format!("split-{service}"))
            .advice()
    };
    hosts.into_iter().filter(|(_, hosts)| hosts.len() > 1).map(finding).collect()
}
