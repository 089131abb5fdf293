//! Keeps the reservations of stacks within their quota. The kernel caps what they use, but what they reserve would still
//! keep other stacks' tasks off the nodes. All tasks may land on one node, so all of them count.

use std::collections::BTreeMap;

use skep_model::{Change, Object, Quota, ServiceMode};
use skep_store::{Scratch, View};

/// Stacks that are over their quota can still be changed, as long as they reserve no more.
pub(super) fn check(before: &View, changes: &[Change]) -> Result<(), String> {
    let quotas = changes.iter().filter_map(|change| match change {
        Change::Create(Object::Service(new)) | Change::Update(Object::Service(new)) => {
            before.quota_of(new.spec.stack()?)
        }
        _ => None,
    });
    let quotas: BTreeMap<_, _> = quotas.map(|quota| (&quota.stacks, quota)).collect();
    for quota in quotas.into_values() {
        let mut after = Scratch::new(before.clone());
        after.apply(changes.iter().cloned());
        let amounts = reserved(before, quota).into_iter().zip(reserved(&after.view(), quota));
        for ((old, new), (what, most)) in
            amounts.zip([("memory", quota.memory_bytes), ("CPUs", quota.nano_cpus)])
        {
            if most != 0 && new > most.max(old) {
                return Err(format!(
                    "permission denied: the tasks would reserve more {what} than the {quota}. Lower their reservations or \
                     replicas, or ask an admin to raise it with \"skep stack quota\""
                ));
            }
        }
    }
    Ok(())
}

/// Memory and CPUs.
fn reserved(view: &View, quota: &Quota) -> [u64; 2] {
    let own =
        view.services().filter(|it| it.spec.stack().and_then(|stack| view.quota_of(stack)) == Some(quota));
    own.fold([0_u64; 2], |[memory, cpus], service| {
        let spec = &service.spec;
        let tasks = match spec.mode {
            ServiceMode::Replicated { replicas } => replicas,
            ServiceMode::ReplicatedJob { max_concurrent, .. } => max_concurrent,
            ServiceMode::Global | ServiceMode::GlobalJob => 1,
        };
        let each = &spec.task.resources.reservations;
        // Until the wanted release is proven, tasks may be of either.
        let proven =
            view.release(service.id, service.proven).map_or(each, |it| &it.spec.task.resources.reservations);
        [(memory, each.memory_bytes.max(proven.memory_bytes)), (cpus, each.nano_cpus.max(proven.nano_cpus))]
            .map(|(sum, one)| sum.saturating_add(one.saturating_mul(tasks)))
    })
}
