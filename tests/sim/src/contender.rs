//! A user who sends requests that exclude each other to all managers at once.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use skep_manager::{ControlApi, ControlError};
use skep_model::{
    NetworkAttachment, NetworkSpec, NetworkTarget, PortConfig, PortMode, Protocol, ServiceMode, ServiceSpec,
};

use crate::world::{Stream, World};

/// The network that is created, used and removed.
const NETWORK: &str = "contested";
/// The number of this user's stream of chance among the clients'.
const NUMBER: u64 = 99;

/// Sends requests until this time of the run. `invariants/no_conflicts.rs` checks what became of them.
pub(crate) async fn contend(world: Arc<World>, limit: Duration) {
    let chance = world.stream(Stream::Clients, NUMBER);
    loop {
        tokio::time::sleep(chance.millis(200, 2_000)).await;
        if world.events.elapsed() >= limit {
            return;
        }
        let requests = world.managers.all_running().into_iter().map(|manager| {
            manager.life.spawn(request(
                manager.core.control(),
                chance.below(8),
                format!("x{}", chance.below(3)),
            ))
        });
        let answers = join_all(requests).await;
        let done = answers.iter().filter(|answer| matches!(answer, Ok(Ok(())))).count();
        world.events.note(format_args!("{done} of {} contending requests are done", answers.len()));
    }
}

async fn request(control: ControlApi, kind: u64, name: String) -> Result<(), ControlError> {
    let mut spec =
        ServiceSpec { name, mode: ServiceMode::Replicated { replicas: 0 }, ..ServiceSpec::default() };
    spec.task.container.image = "web:1".into();
    match kind {
        0 => {
            return control
                .create_network(NetworkSpec { name: NETWORK.into(), ..Default::default() })
                .await
                .map(drop);
        }
        1 => return control.remove_network(NETWORK).await,
        2..=4 => return control.remove_service(&spec.name).await.map(drop),
        5 => spec
            .task
            .networks
            .push(NetworkAttachment { target: NetworkTarget::Name(NETWORK.into()), aliases: Vec::new() }),
        _ => {
            let (protocol, mode) = (Protocol::Tcp, PortMode::Ingress);
            spec.endpoint.ports.push(PortConfig {
                protocol,
                target: 80,
                published: 8080,
                mode,
                address: None,
            });
        }
    }
    control.create_service(spec).await.map(drop)
}
