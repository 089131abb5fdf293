//! Chooses the update order of the services whose file names none.

use std::collections::BTreeSet;

use skep_model::{DEFAULT_ORDER_LABEL, DependencyCondition, ServiceMode, ServiceSpec, UpdateOrder};

use crate::Dialect;
use crate::reader::Field;

/// A service starts first if it has clients and competes for nothing. Under Swarm's rules, only those of a route count.
pub(super) fn choose_orders(services: &mut [(&Field<'_>, ServiceSpec)], dialect: Dialect) {
    let (mut called, mut never_doubled) = (BTreeSet::new(), BTreeSet::new());
    for (_, spec) in services.iter() {
        for dependency in &spec.depends_on {
            let is_migration = dependency.condition == DependencyCondition::CompletedSuccessfully;
            let names = if is_migration { &mut never_doubled } else { &mut called };
            names.insert(dependency.service.clone());
        }
        // Those that share its network follow only when its old task has stopped.
        never_doubled.insert(spec.task.network_of.clone());
    }
    for (field, spec) in services {
        let config = field.node.entry("deploy").and_then(|deploy| deploy.value.entry("update_config"));
        if config.is_some_and(|config| config.value.entry("order").is_some()) {
            continue;
        }
        let has_other_clients = dialect == Dialect::Compose
            && matches!(spec.mode, ServiceMode::Replicated { .. })
            && (spec.uses_ingress() || called.contains(&spec.name))
            && !never_doubled.contains(&spec.name);
        if spec.is_proxied() {
            spec.choose_order_for_routes();
        } else if has_other_clients && spec.competes_for_nothing() {
            spec.update.get_or_insert_default().order = UpdateOrder::StartFirst;
            spec.labels.insert(DEFAULT_ORDER_LABEL.into(), "true".into());
        }
    }
}
