//! Tests what the rollback of a stack brings back, and what is refused.

use skep_model::{
    Content, ContentSpec, FileTarget, NetworkSpec, NetworkTarget, Route, STACK_LABEL, SecretId,
    SecretReference, ServiceNetwork, ServiceSpec, StackContent, StackSpec,
};
use skep_runtime::Env;
use skep_store::testing::DirectProposer;

use super::{ControlApi, RevisionRequest, StackRequest, StackRolledBack};

/// Each release has a password, a network and a service of its own.
fn release(number: u8) -> StackSpec {
    let labels = || [(STACK_LABEL.to_owned(), "app".to_owned())].into();
    let network =
        NetworkSpec { name: format!("app_net{number}"), labels: labels(), ..NetworkSpec::default() };
    let service = |name: String| {
        let mut spec = ServiceSpec { name, labels: labels(), ..ServiceSpec::default() };
        spec.task.container.image = format!("web:{number}");
        let file = FileTarget { path: "key".into(), uid: "0".into(), gid: "0".into(), mode: 0o444 };
        spec.task.container.secrets =
            vec![SecretReference { id: None, name: "app_key".into(), version: 0, file }];
        spec.task.networks = vec![ServiceNetwork {
            target: NetworkTarget::Name(network.name.clone()),
            aliases: Vec::new(),
            options: Default::default(),
        }];
        spec
    };
    let key = ContentSpec { name: "app_key".into(), labels: labels(), ..ContentSpec::default() };
    StackSpec {
        name: "app".into(),
        services: vec![service(format!("app_only{number}")), service("app_web".into())],
        secrets: vec![StackContent { spec: key, content: Content(vec![number]) }],
        networks: vec![network],
        ..StackSpec::default()
    }
}

async fn five_releases() -> ControlApi {
    let api = ControlApi::new(Env::real(), DirectProposer::writer(Env::real()));
    for number in 1..=5 {
        assert_eq!(api.deploy_stack(release(number), true).await.unwrap().revision, u64::from(number));
    }
    api
}

async fn back_to(api: &ControlApi, revision: u64) -> StackRolledBack {
    api.rollback_stack("app", Some(revision), &RevisionRequest::default()).await.unwrap()
}

fn password(api: &ControlApi) -> u8 {
    let view = api.view();
    let key = &view.service_named("app_web").unwrap().spec.task.container.secrets[0];
    view.secret(key.id.unwrap()).unwrap().content(key.version).unwrap().0[0]
}

#[tokio::test]
async fn a_revision_has_all_that_it_needs_and_scaling_by_hand_stays() {
    let api = five_releases().await;
    api.scale_service("app_web", 7).await.unwrap();
    let done = back_to(&api, 2).await;
    assert_eq!((done.revision, done.warnings.len(), password(&api)), (6, 0, 2));
    let view = api.view();
    let mut names: Vec<_> =
        view.services().map(|it| (it.spec.name.as_str(), it.spec.mode.replicas().unwrap())).collect();
    names.sort_unstable();
    assert_eq!(names, [("app_only2", 1), ("app_web", 7)]);
    let networks: Vec<_> =
        view.networks().filter(|it| !it.removing).map(|it| it.spec.name.as_str()).collect();
    assert_eq!(networks, ["app_net2"]);
    assert_eq!(back_to(&api, 2).await.revision, 6, "nothing has to change");
    back_to(&api, 3).await;
    assert_eq!(api.view().service_named("app_web").unwrap().spec.mode.replicas(), Some(7));
}

#[tokio::test]
async fn suspending_a_schedule_is_no_revision_and_no_rollback_undoes_it() {
    let api = ControlApi::new(Env::real(), DirectProposer::writer(Env::real()));
    let deploy = async |number, total_completions| {
        let mut stack = release(number);
        stack.services[1].mode =
            skep_model::ServiceMode::ReplicatedJob { max_concurrent: 1, total_completions };
        stack.services[1].schedule =
            Some(skep_model::Schedule { cron: "@daily".into(), ..Default::default() }.into());
        api.deploy_stack(stack, true).await.unwrap().revision
    };
    let is_suspended = || api.view().service_named("app_web").unwrap().spec.mode.is_suspended_job();
    assert_eq!([deploy(1, 1).await, deploy(2, 1).await], [1, 2]);
    api.scale_service("app_web", 0).await.unwrap();
    assert_eq!(crate::current_revision(&api.view(), "app"), 2);
    assert_eq!((back_to(&api, 1).await.revision, is_suspended()), (3, true));
    api.scale_service("app_web", 1).await.unwrap();
    back_to(&api, 2).await;
    assert_eq!((back_to(&api, 3).await.revision, is_suspended()), (5, false));

    // What a file has said is undone.
    deploy(2, 0).await;
    back_to(&api, 5).await;
    assert!(!is_suspended());
}

#[tokio::test]
async fn a_purged_secret_is_in_no_revision() {
    let api = five_releases().await;
    assert_eq!(api.purge_content::<SecretId>("app_key").await.unwrap(), [1, 2, 3, 4]);
    api.rollback_service("app_web", None, Default::default()).await.unwrap();
    let warnings = back_to(&api, 2).await.warnings;
    assert!(password(&api) == 5 && warnings[0].contains("app_key keeps its current content"), "{warnings:?}");
}

#[tokio::test]
async fn what_was_not_planned_is_refused() {
    let api = five_releases().await;
    let unknown =
        api.rollback_stack("app", Some(9), &RevisionRequest::default()).await.unwrap_err().to_string();
    assert_eq!(unknown, "stack app has no revision 9; its history has: 1, 2, 3, 4, 5");
    let mut spec = ServiceSpec::clone(&api.view().service_named("app_web").unwrap().spec);
    spec.task.container.user = "ann".into();
    api.update_service("app_web", None, spec).await.unwrap();
    let planned_on = |revision| StackRequest {
        revision: RevisionRequest { if_revision: Some(revision), ..RevisionRequest::default() },
        ..release(6).into()
    };
    let stale = api.deploy_stack(planned_on(5), true).await.unwrap_err().to_string();
    assert!(stale.contains("it is at revision 6, not 5"), "{stale}");
    assert_eq!(api.deploy_stack(planned_on(6), true).await.unwrap().revision, 7);
    back_to(&api, 6).await;
    assert_eq!(api.view().service_named("app_web").unwrap().spec.task.container.user, "ann");
}

#[tokio::test]
async fn a_suspension_outlasts_deployments_and_rollbacks_but_a_stop_does_not() {
    for (label, lasts) in [(skep_model::SUSPENDED_LABEL, true), (skep_model::STOPPED_LABEL, false)] {
        let api = ControlApi::new(Env::real(), DirectProposer::writer(Env::real()));
        let deploy = async |number| {
            let mut stack = release(number);
            stack.services[1].mode = skep_model::ServiceMode::GlobalJob;
            stack.services[1].schedule =
                Some(skep_model::Schedule { cron: "@daily".into(), ..Default::default() }.into());
            api.deploy_stack(stack, true).await.unwrap().revision
        };
        let job = || ServiceSpec::clone(&api.view().service_named("app_web").unwrap().spec);
        assert_eq!([deploy(1).await, deploy(2).await], [1, 2]);
        let mut suspended = job();
        suspended.labels.insert(label.into(), "1".into());
        api.update_service("app_web", None, suspended).await.unwrap();
        assert_eq!((back_to(&api, 1).await.revision, job().is_suspended()), (3, true));
        assert_eq!((deploy(3).await, job().is_suspended()), (4, true), "it has not succeeded yet");
        super::failed_deployment_test::settle(&api).await;
        assert_eq!(job().is_suspended(), lasts);
        api.run_job("app_web").await.unwrap();
    }
}

#[tokio::test]
async fn an_automatic_rollback_keeps_a_rotated_secret() {
    let api = five_releases().await;
    api.rotate_content::<SecretId>("app_key", None, Content(vec![9]), Default::default()).await.unwrap();
    let view = api.view();
    let cause = skep_model::RevisionCause::AutomaticRollback;
    let new = skep_plan::NewRevision { cause, ..Default::default() };
    let mut after = skep_store::Scratch::new(view.clone());
    after.apply(
        skep_plan::roll_back(&view, view.stack_revision("app", 4).unwrap(), new, Default::default())
            .unwrap()
            .changes,
    );
    let [now, then] =
        [view, after.view()].map(|it| it.service_named("app_web").unwrap().spec.task.container.clone());
    assert_eq!((then.image.as_str(), &then.secrets), ("web:4", &now.secrets));
}

#[tokio::test]
async fn a_rollback_keeps_a_rotated_secret_unless_it_is_told_otherwise() {
    for (command, restore_secrets, wanted) in [
        ("service", false, ("web:4", 9)),
        ("service", true, ("web:4", 4)),
        ("stack", false, ("web:4", 9)),
        ("stack", true, ("web:5", 5)),
        ("revision 5", false, ("web:5", 9)),
        ("revision 5", true, ("web:5", 5)),
    ] {
        let api = five_releases().await;
        api.rotate_content::<SecretId>("app_key", None, Content(vec![9]), Default::default()).await.unwrap();
        let options = crate::RollbackOptions { restore_secrets, ..Default::default() };
        let request = RevisionRequest { options, ..RevisionRequest::default() };
        let refusal = match command {
            "service" => api.rollback_service("app_web", None, options).await.err(),
            "stack" => api.rollback_stack("app", None, &request).await.err(),
            _ => api.rollback_stack("app", Some(5), &request).await.err(),
        };
        let names_flag = refusal.is_some_and(|error| error.to_string().contains("--restore-secrets"));
        assert_eq!(names_flag, wanted == ("web:5", 9), "{command}");
        let image = api.view().service_named("app_web").unwrap().spec.task.container.image.clone();
        assert_eq!((image.as_str(), password(&api)), wanted, "{command}");
    }
}

#[tokio::test]
async fn no_rollback_claims_to_restore_the_password_of_a_route() {
    let users = |name: &str| Content(format!("{name}:$apr1$saltsalt$0123456789abcdefghijkl").into_bytes());
    let api = ControlApi::new(Env::real(), DirectProposer::writer(Env::real()));
    for number in 1..=2 {
        let mut stack = release(number);
        stack.secrets[0].content = users("ann");
        stack.services.remove(0);
        let web = &mut stack.services[0];
        let basic_auth = web.task.container.secrets.pop();
        web.routes = vec![Route { port: 80, basic_auth, ..Route::at("http://shop.test").unwrap() }];
        api.deploy_stack(stack, true).await.unwrap();
    }
    api.rotate_content::<SecretId>("app_key", None, users("bob"), Default::default()).await.unwrap();
    let request = |restore_secrets| RevisionRequest {
        options: crate::RollbackOptions { restore_secrets, ..Default::default() },
        ..RevisionRequest::default()
    };
    for restore_secrets in [false, true] {
        let refusal = api.rollback_stack("app", Some(2), &request(restore_secrets)).await.unwrap_err();
        assert!(refusal.to_string().ends_with("use skep secret update"), "{refusal}");
    }
    let done = api.rollback_stack("app", Some(1), &request(true)).await.unwrap();
    assert!(done.warnings.iter().any(|it| it.contains("current content of secret app_key")), "{done:?}");
}

#[tokio::test]
async fn no_deployment_brings_a_purged_secret_back() {
    let api = five_releases().await;
    let rotate =
        |content| api.rotate_content::<SecretId>("app_key", None, Content(vec![content]), Default::default());
    assert!(rotate(9).await.unwrap().warnings[0].contains("comes from a file of stack app"));
    api.purge_content::<SecretId>("app_key").await.unwrap();
    let refusal = api.deploy_stack(release(5), true).await.unwrap_err().to_string();
    assert!(refusal.contains("was purged") && password(&api) == 9, "{refusal}");
    rotate(5).await.unwrap();
    api.deploy_stack(release(5), true).await.unwrap();
}
