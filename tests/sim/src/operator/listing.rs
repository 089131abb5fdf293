//! Logs each change of what `volume ls --swarm` shows, because a finding about data cannot be understood without it.

use std::collections::BTreeSet;

use skep_store::View;

use crate::events::Events;

#[derive(Debug, Default)]
pub(super) struct Listing {
    rows: BTreeSet<String>,
}

impl Listing {
    pub(super) fn log_changes(&mut self, view: &View, events: &Events) {
        let volumes = view.volumes().map(|it| {
            let (service, data) = (&it.service, it.data);
            let id = format!("{}/{}", data.history, data.branch);
            format!("volume {} of {service}.{} on {} {}, data {id}", it.name, it.slot, it.hostname, it.node)
        });
        let groups = view.volume_groups().map(|it| {
            let operation = it.active().map(|it| format!(", {:?} to {}", it.kind, it.to)).unwrap_or_default();
            format!("volumes {:?} on {} {}{operation}", it.names(), it.hostname, it.node)
        });
        let rows: BTreeSet<String> = volumes.chain(groups).collect();
        self.rows.difference(&rows).for_each(|row| events.note(format_args!("- {row}")));
        rows.difference(&self.rows).for_each(|row| events.note(format_args!("+ {row}")));
        self.rows = rows;
    }
}
