//! Tests what stays as it was when one service of a deployment is proven and another fails.

use std::collections::BTreeSet;
use std::time::Duration;

use skep_model::{
    Change, PortConfig, PortMode, Protocol, RestartCondition, Route, STACK_LABEL, ServiceSpec, StackSpec,
    Task, TaskState, TaskStatus, Transaction,
};
use skep_runtime::Env;
use skep_store::testing::DirectProposer;

use super::{ControlApi, ControlError};

/// Runs the planners. Tasks need no node here: those of the image `bad` fail, and the others run. Returns the
/// images of all tasks that there have been.
pub(super) async fn settle(api: &ControlApi) -> BTreeSet<String> {
    let mut images = BTreeSet::new();
    for round in 0..12 {
        let now = api.now().plus(Duration::from_secs(10 * round));
        let plan = api.writer.change(|view| Ok::<_, ControlError>((skep_plan::plan_once(view, now).0, ())));
        plan.await.unwrap();
        let report = api.writer.change(|view| {
            let next_state = |task: &Task| match view.task_spec(task)?.task.container.image.as_str() {
                _ if !task.is_wanted() => Some(TaskState::Shutdown),
                "bad:latest" | "bad" => Some(TaskState::Failed),
                _ => Some(TaskState::Running),
            };
            let changes = view.tasks().filter(|task| !task.status.state.is_ended()).filter_map(|task| {
                let state = next_state(task).filter(|state| *state != task.status.state)?;
                let status = TaskStatus { state, at: now, ..TaskStatus::default() };
                Some(Change::Update(Task { status, ..Task::clone(task) }.into()))
            });
            Ok::<_, ControlError>((Transaction { changes: changes.collect() }, ()))
        });
        report.await.unwrap();
        let view = api.view();
        images.extend(view.tasks().map(|task| view.task_spec(task).unwrap().task.container.image.clone()));
    }
    images
}

fn service(name: &str, image: &str) -> ServiceSpec {
    let labels = [(STACK_LABEL.into(), "shop".into())].into();
    let mut spec = ServiceSpec { name: format!("shop_{name}"), labels, ..ServiceSpec::default() };
    spec.task.container.image = image.into();
    spec.task.restart.condition = RestartCondition::None;
    spec
}

fn routed(name: &str, image: &str, url: &str) -> ServiceSpec {
    ServiceSpec { routes: vec![Route { port: 80, ..Route::at(url).unwrap() }], ..service(name, image) }
}

fn private_web() -> ServiceSpec {
    let mut web = routed("web", "v1", "http://shop");
    web.routes[0].allow.push("10.0.0.0/8".into());
    let port = PortConfig {
        protocol: Protocol::Tcp,
        target: 80,
        published: 8080,
        mode: PortMode::Ingress,
        address: None,
    };
    web.endpoint.ports.push(port);
    web
}

async fn deploy(api: &ControlApi, services: Vec<ServiceSpec>) -> BTreeSet<String> {
    api.deploy_stack(StackSpec { name: "shop".into(), services, ..StackSpec::default() }, true)
        .await
        .unwrap();
    settle(api).await
}

async fn private_shop() -> ControlApi {
    let api = ControlApi::new(Env::real(), DirectProposer::writer(Env::real()));
    deploy(&api, vec![private_web()]).await;
    api
}

/// Whether each route that is served for the service is restricted.
fn restricted(api: &ControlApi, name: &str) -> Vec<bool> {
    api.view().service_named(name).unwrap().served_routes().iter().map(Route::is_restricted).collect()
}

#[tokio::test]
async fn only_a_successful_deployment_lifts_the_restriction_and_frees_the_port() {
    let api = private_shop().await;
    let open_web = |image| routed("web", image, "http://shop");
    deploy(&api, vec![open_web("v2"), service("worker", "bad")]).await;
    assert_eq!(api.view().service_named("shop_web").unwrap().proven, 2);
    for image in ["v3", "bad"] {
        api.update_service("shop_web", None, open_web(image)).await.unwrap();
        settle(&api).await;
        assert_eq!(restricted(&api, "shop_web"), [true]);
    }
    api.rollback_service("shop_web", None, Default::default()).await.unwrap();
    settle(&api).await;
    assert_eq!(restricted(&api, "shop_web"), [true]);
    let rival = ServiceSpec {
        labels: Default::default(),
        endpoint: private_web().endpoint,
        ..service("rival", "v1")
    };
    assert!(api.create_service(rival.clone()).await.unwrap_err().to_string().contains("already in use"));

    deploy(&api, vec![open_web("v3")]).await;
    assert_eq!(restricted(&api, "shop_web"), [false]);
    api.create_service(rival).await.unwrap();
}

#[tokio::test]
async fn a_new_service_gets_its_path_when_it_is_proven_and_opens_it_when_all_are() {
    let api = private_shop().await;
    for (image, worker, wanted) in [("bad", "v1", &[][..]), ("v1", "bad", &[true]), ("v1", "v1", &[false])] {
        deploy(&api, vec![routed("api", image, "http://shop/api"), private_web(), service("worker", worker)])
            .await;
        assert_eq!(restricted(&api, "shop_api"), wanted, "{image} {worker}");
    }
}

fn image(api: &ControlApi, name: &str) -> String {
    api.view().service_named(name).unwrap().spec.task.container.image.clone()
}

#[tokio::test]
async fn a_rollback_leaves_all_revisions_that_it_skips() {
    let api = ControlApi::new(Env::real(), DirectProposer::writer(Env::real()));
    for image in ["v1", "v2", "v3", "v4"] {
        deploy(&api, vec![service("web", image)]).await;
    }
    for (revision, wanted) in [(Some(2), "v2:latest"), (None, "v1:latest")] {
        api.rollback_stack("shop", revision, &Default::default()).await.unwrap();
        settle(&api).await;
        assert_eq!(image(&api, "shop_web"), wanted);
    }
}

#[tokio::test]
async fn a_failed_hotfix_makes_no_task_of_the_release_that_was_stopped() {
    let api = ControlApi::new(Env::real(), DirectProposer::writer(Env::real()));
    deploy(&api, vec![service("worker", "harmful")]).await;
    api.scale_service("shop_worker", 0).await.unwrap();
    settle(&api).await;
    assert_eq!(deploy(&api, vec![service("worker", "bad")]).await, ["bad:latest".to_owned()].into());
    assert_eq!(api.view().tasks().count(), 0);
}
