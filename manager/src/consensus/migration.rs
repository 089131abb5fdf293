//! Writes the conversions of `skep_plan::migration`, and then the format of the last release.
//!
//! A new leader does this before it plans or serves agents, and users' writes wait for it. So no decision is ever made on
//! the state of an older format.

use skep_model::{Change, Cluster, Transaction};
use skep_store::{ProposeError, StoreWriter, View, WriteError};
use skep_wire::OLDEST_LIVE_FORMAT;

/// Maximum number of conversions in one transaction.
const CHANGES_MAX: usize = 256;

/// Whether the state is that of an older format, in whole or in part.
pub(crate) fn is_due(view: &View) -> bool {
    older_cluster(view).is_some() || skep_plan::migration::is_due(view)
}

/// Returns when nothing is left to convert. Another leader goes on where this one has stopped.
pub(crate) async fn run(writer: &StoreWriter) -> Result<(), WriteError> {
    let mut room = CHANGES_MAX;
    while is_due(&writer.view()) {
        match writer.change(|view| Ok((next_step(view, room), ()))).await {
            Err(WriteError::Propose(ProposeError::TooLarge { .. })) if room > 1 => room /= 2,
            written => written?,
        }
    }
    Ok(())
}

fn next_step(view: &View, room: usize) -> Transaction {
    let mut changes: Vec<Change> = skep_plan::migration::changes(view).take(room).collect();
    if changes.is_empty()
        && let Some(cluster) = older_cluster(view)
    {
        tracing::info!(from = cluster.format, to = OLDEST_LIVE_FORMAT, "migrating the swarm's state");
        changes.push(Change::Update(Cluster { format: OLDEST_LIVE_FORMAT, ..cluster.clone() }.into()));
    }
    Transaction { changes }
}

fn older_cluster(view: &View) -> Option<&Cluster> {
    view.cluster().map(|cluster| &**cluster).filter(|cluster| cluster.format < OLDEST_LIVE_FORMAT)
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use skep_model::{ClusterSpec, NodeDescription, NodeSpec, Service, ServiceId, ServiceSpec};
    use skep_runtime::Env;
    use skep_store::testing::DirectProposer;

    use super::*;
    use crate::ca::{FirstNode, new_swarm};

    #[tokio::test]
    async fn every_service_gets_its_releases_and_the_swarm_its_format() {
        let env = Env::real();
        let first = FirstNode {
            description: NodeDescription::default(),
            spec: NodeSpec::default(),
            address: String::new(),
        };
        let writer = DirectProposer::writer(env.clone());
        writer.write(new_swarm(&env, first, ClusterSpec::default()).unwrap().transaction).await.unwrap();
        assert!(!is_due(&writer.view()));
        let cluster = Cluster { format: 2, ..Cluster::clone(writer.view().cluster().unwrap()) };
        let mut changes = vec![Change::Update(cluster.into())];
        for id in 1..=300 {
            let spec = Arc::new(ServiceSpec { name: format!("s{id}"), ..ServiceSpec::default() });
            let (service, release) = Service::new(ServiceId::new(id), spec, env.now());
            let old = Service { releases: Box::default(), ..service };
            changes.extend([Change::Create(old.into()), Change::Create(release.into())]);
        }
        writer.write(Transaction { changes }).await.unwrap();

        run(&writer).await.unwrap();
        let view = writer.view();
        assert_eq!(view.cluster().unwrap().format, OLDEST_LIVE_FORMAT);
        assert_eq!(view.services().filter(|service| service.releases.wanted.number == 1).count(), 300);
    }
}
