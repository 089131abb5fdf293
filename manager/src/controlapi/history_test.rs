//! Tests what a rollback returns to, and what is kept for it.

use skep_model::{NetworkSpec, NetworkTarget, ServiceMode, ServiceNetwork, ServiceSpec};
use skep_runtime::Env;
use skep_store::testing::DirectProposer;

use super::ControlApi;

fn web(image: &str) -> ServiceSpec {
    let mut spec = ServiceSpec { name: "web".into(), ..ServiceSpec::default() };
    spec.task.container.image = image.into();
    spec
}

#[tokio::test]
async fn scaling_is_no_part_of_the_history() {
    let api = ControlApi::new(Env::real(), DirectProposer::writer(Env::real()));
    api.create_service(web("web:1")).await.unwrap();
    api.scale_service("web", 5).await.unwrap();
    api.rollback_service("web", None, Default::default()).await.unwrap();
    assert_eq!(*api.view().service_named("web").unwrap().spec, web("web:1"), "there is nothing else to undo");
    api.update_service("web", None, web("web:2")).await.unwrap();
    let read = api.view().service_named("web").unwrap().meta.version;
    for replicas in [0, 3] {
        api.scale_service("web", replicas).await.unwrap();
    }
    assert!(api.update_service("web", Some(read), web("web:3")).await.is_err(), "it would undo the scaling");
    api.rollback_service("web", None, Default::default()).await.unwrap();
    let wanted = ServiceSpec { mode: ServiceMode::Replicated { replicas: 3 }, ..web("web:1") };
    assert_eq!(*api.view().service_named("web").unwrap().spec, wanted);
}

#[tokio::test]
async fn pruning_spares_what_a_rollback_needs_and_one_that_cannot_work_is_refused() {
    let api = ControlApi::new(Env::real(), DirectProposer::writer(Env::real()));
    api.create_network(NetworkSpec { name: "old".into(), ..NetworkSpec::default() }).await.unwrap();
    let mut first = web("web:1");
    first.task.networks = vec![ServiceNetwork {
        target: NetworkTarget::Name("old".into()),
        aliases: Vec::new(),
        options: Default::default(),
    }];
    api.create_service(first).await.unwrap();
    api.update_service("web", None, web("web:2")).await.unwrap();
    assert!(api.prune_networks(|_| true).await.unwrap().is_empty());
    api.remove_network("old").await.unwrap();
    let refused = api.rollback_service("web", None, Default::default()).await.unwrap_err().to_string();
    assert!(
        refused.starts_with("service web cannot be rolled back, because its previous spec's network "),
        "{refused}"
    );
}
