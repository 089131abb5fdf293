//! Tests that an intent is written only with the consents that its dry run names.

use skep_intent::services::CreateService;
use skep_model::{Change, KEEP_DATA_LABEL, Mount, MountKind, NodeState, ServiceSpec, Transaction};
use skep_runtime::Env;
use skep_store::testing::DirectProposer;

use super::{ControlApi, ControlError, Ticket};
use crate::StackRequest;
use crate::objects_test::node;

fn database(name: &str) -> ServiceSpec {
    let mut spec = ServiceSpec { name: name.into(), ..ServiceSpec::default() };
    spec.task.container.image = "postgres".into();
    spec.task.container.mounts.push(Mount {
        target: "/data".into(),
        kind: MountKind::bind("/srv/pg"),
        read_only: false,
    });
    spec
}

async fn swarm_with(spec: ServiceSpec) -> ControlApi {
    let env = Env::real();
    let api = ControlApi::new(env.clone(), DirectProposer::writer(env));
    let mut node = node(1, 1, "10.0.0.1", NodeState::Ready);
    node.description.hostname = "a".into();
    api.writer.unchecked.write(Transaction { changes: vec![Change::Create(node.into())] }).await.unwrap();
    api.create_service(spec).await.unwrap();
    api
}

#[tokio::test]
async fn a_refusal_has_the_findings_of_the_dry_run_and_changes_nothing() {
    let api = swarm_with(database("db")).await;
    let intent = CreateService::new(database("pg").into(), &|| 7).unwrap();
    let version = api.view().version();
    let findings = api.dry_run(&api.view(), &intent).unwrap().findings;
    for consent in ["", "second-writer", "second-writer:db", "lost-data:pg"] {
        let refusal = api.carry_out(&intent, &[consent.into()]).await.unwrap_err();
        assert_eq!(refusal, ControlError::NeedsConsent(findings.clone()));
        assert!(refusal.to_string().contains("--consent second-writer:pg."), "{refusal}");
    }
    assert_eq!(api.view().version(), version);
    assert_eq!(api.carry_out(&intent, &["second-writer:pg".into()]).await.unwrap().findings, findings);
    assert!(api.view().service_named("pg").is_some());
}

#[tokio::test]
async fn no_update_or_deployment_drops_the_rules_for_data_by_leaving_them_out() {
    let mut kept = database("shop_db");
    kept.labels.insert(skep_model::STACK_LABEL.into(), "shop".into());
    let plain = kept.clone();
    kept.labels.insert(KEEP_DATA_LABEL.into(), "true".into());
    let api = swarm_with(kept).await;
    let is_labelled =
        || api.view().service_named("shop_db").unwrap().spec.labels.contains_key(KEEP_DATA_LABEL);

    api.update_service("shop_db", None, plain.clone()).await.unwrap();
    assert!(is_labelled());
    let file =
        skep_model::StackSpec { name: "shop".into(), services: vec![plain.clone()], ..Default::default() };
    api.deploy_stack(file, false).await.unwrap();
    assert!(is_labelled());
    let mut emptied = plain;
    emptied.labels.insert(KEEP_DATA_LABEL.into(), String::new());
    api.update_service("shop_db", None, emptied).await.unwrap();
    assert!(!is_labelled());
}

fn member(name: &str) -> ServiceSpec {
    let mut spec = ServiceSpec { name: format!("shop_{name}"), ..ServiceSpec::default() };
    spec.task.container.image = "web".into();
    spec.labels.insert(skep_model::STACK_LABEL.into(), "shop".into());
    spec
}

/// Deploys one service of a file that also has the other.
fn only(name: &str, other: &str) -> StackRequest {
    let spec =
        skep_model::StackSpec { name: "shop".into(), services: vec![member(name)], ..Default::default() };
    StackRequest { left_out: vec![format!("shop_{other}")], ..spec.into() }
}

#[tokio::test]
async fn pruning_spares_the_services_that_a_deployment_leaves_out() {
    let api = swarm_with(member("orphan")).await;
    api.create_service(member("db")).await.unwrap();
    let done = api.deploy_stack(only("web", "db"), true).await.unwrap();
    assert_eq!((done.removed, done.kept), (vec!["shop_orphan".to_owned()], vec!["shop_db".to_owned()]));
}

#[tokio::test]
async fn deployments_of_different_services_overtake_each_other_only_if_one_would_remove_an_orphan() {
    let api = swarm_with(member("web")).await;
    let ticket = Ticket::new(&api.view(), "shop", api.now());
    let slow = |other| {
        let mut request = only("web", other);
        request.revision.ticket = Some(ticket);
        request
    };
    tokio::time::sleep(std::time::Duration::from_millis(2)).await;
    api.create_service(member("db")).await.unwrap();
    api.deploy_stack(only("db", "web"), true).await.unwrap();
    assert!(matches!(api.deploy_stack(slow("other"), true).await, Err(ControlError::Overtaken(_))));
    api.deploy_stack(slow("db"), true).await.unwrap();
}
