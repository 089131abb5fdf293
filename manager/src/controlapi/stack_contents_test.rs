//! Tests of secrets and configs that are deployed with stacks.

use skep_model::{
    Content, ContentSpec, FileTarget, STACK_LABEL, SecretId, SecretReference, ServiceSpec, StackContent,
    StackSpec,
};
use skep_runtime::Env;
use skep_store::testing::DirectProposer;

use crate::{ContentKind, ContentsDeployed, ControlApi};

fn api() -> ControlApi {
    let env = Env::real();
    ControlApi::new(env.clone(), DirectProposer::writer(env))
}

fn service(name: &str, stack: &str, secret: &str) -> ServiceSpec {
    let mut spec = ServiceSpec { name: name.into(), ..ServiceSpec::default() };
    spec.labels.insert(STACK_LABEL.into(), stack.into());
    spec.task.container.image = "web:1".into();
    let file = FileTarget { path: "key".into(), uid: "0".into(), gid: "0".into(), mode: 0o400 };
    spec.task.container.secrets = vec![SecretReference { id: None, name: secret.into(), version: 0, file }];
    spec
}

fn stack(data: &str) -> StackSpec {
    let labels = [(STACK_LABEL.to_owned(), "app".to_owned())].into();
    let spec = ContentSpec { name: "app_key".into(), labels, templated: false };
    StackSpec {
        name: "app".into(),
        services: vec![service("app_web", "app", "app_key")],
        secrets: vec![StackContent { spec, content: Content(data.into()) }],
        ..StackSpec::default()
    }
}

fn version_of(api: &ControlApi, service: &str) -> u64 {
    api.view().service_named(service).unwrap().spec.task.container.secrets[0].version
}

#[tokio::test]
async fn a_changed_file_is_another_content_of_the_same_secret() {
    let api = api();
    let first = api.deploy_stack(stack("one"), false).await.unwrap();
    assert_eq!(first.secrets.created, ["app_key"]);
    api.create_service(service("other", "", "app_key")).await.unwrap();
    let same = api.deploy_stack(stack("one"), false).await.unwrap();
    assert_eq!((same.revision, same.unchanged.len(), same.secrets), (1, 1, ContentsDeployed::default()));

    let next = api.deploy_stack(stack("two"), false).await.unwrap();
    assert_eq!((next.revision, next.secrets.updated, next.updated.len()), (2, vec!["app_key".into()], 1));
    assert_eq!((version_of(&api, "app_web"), version_of(&api, "other")), (2, 2));
    let record = api.view().stack_named("app").unwrap().clone();
    assert!(record.spec.secrets[0].content.0.is_empty(), "a secret stands in one place");

    api.rollback_service("app_web", None, Default::default()).await.unwrap();
    assert_eq!(version_of(&api, "app_web"), 1);
    let view = api.view();
    assert_eq!(view.secret_named("app_key").unwrap().content(1), Some(&Content("one".into())));
}

#[tokio::test]
async fn what_others_use_outlives_the_stack() {
    let api = api();
    api.deploy_stack(stack("one"), false).await.unwrap();
    api.create_service(service("other", "", "app_key")).await.unwrap();
    assert!(api.remove_stack("app").await.unwrap().secrets.is_empty());
    assert!(api.view().secret_named("app_key").is_some());

    api.deploy_stack(stack("one"), false).await.unwrap();
    api.remove_service("other").await.unwrap();
    assert_eq!(api.remove_stack("app").await.unwrap().secrets, ["app_key"]);
    assert!(api.view().secret_named("app_key").is_none());
}

#[tokio::test]
async fn pruning_removes_what_no_file_names() {
    let api = api();
    api.deploy_stack(stack("one"), false).await.unwrap();
    let mut next = stack("one");
    next.secrets.clear();
    next.services[0].task.container.secrets.clear();
    let kept = api.deploy_stack(next.clone(), true).await.unwrap();
    assert!(kept.secrets.removed.is_empty(), "a rollback needs it");
    next.services[0].task.container.image = "web:2".into();
    api.deploy_stack(next.clone(), false).await.unwrap();
    next.services[0].task.container.image = "web:3".into();
    let view = api.view();
    let id: SecretId = view.secret_named("app_key").unwrap().id;
    let named = Vec::from_iter(view.references().flat_map(|reference| reference.spec.contents()));
    let gone = api.deploy_stack(next, true).await.unwrap().secrets.removed;
    assert_eq!(gone.is_empty(), named.contains(&id.version(1)));
}
