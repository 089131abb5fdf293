//! Tests `depends_on` and constraints that would leave a release waiting, or not waiting.

use skep_model::RestartCondition;

use super::World;

fn stack(migrate: &str, web: &str) -> String {
    format!("services:\n  migrate: {{image: a, {migrate}}}\n  web: {{image: a, {web}}}\n")
}

#[test]
fn a_service_that_is_awaited_as_completed_runs_once() {
    let awaits = "depends_on: {migrate: {condition: service_completed_successfully}}";
    for (migrate, web, condition, warns) in [
        ("", awaits, RestartCondition::None, false),
        ("", "depends_on: [migrate]", RestartCondition::Any, false),
        ("restart: on-failure", awaits, RestartCondition::OnFailure, false),
        ("deploy: {restart_policy: {max_attempts: 3}}", awaits, RestartCondition::OnFailure, false),
        ("deploy: {mode: replicated-job}", awaits, RestartCondition::OnFailure, false),
        ("restart: always", awaits, RestartCondition::Any, true),
        ("deploy: {restart_policy: {condition: any}}", awaits, RestartCondition::Any, true),
    ] {
        let loaded = World::default().load(&[&stack(migrate, web)]).unwrap();
        let conditions: Vec<_> = loaded.spec.services.iter().map(|it| it.task.restart.condition).collect();
        assert_eq!(conditions, [condition, RestartCondition::Any], "{migrate}");
        assert_eq!(loaded.spec.services[0].mode.is_job(), migrate.contains("job"), "the mode stays");
        let warned = loaded.warnings.iter().any(|warning| warning.message.contains("always restarted"));
        assert_eq!(warned, warns, "{migrate}");
    }
}

#[test]
fn a_misspelt_dependency_is_refused() {
    let load = |needs: &str| World::default().load(&[&stack("", &format!("depends_on: {needs}"))]);
    for settings in
        ["condition: service_completed_successfully", "condition: service_healthy", "required: true"]
    {
        let reported = load(&format!("{{migarte: {{{settings}}}}}")).unwrap_err();
        assert!(
            reported.ends_with("there is no service 'migarte' in the stack: did you mean 'migrate'?"),
            "{reported}"
        );
    }
    assert!(load("{other: {condition: service_healthy, required: false}}").unwrap().warnings.is_empty());
    let as_docker = load("[migarte]").unwrap().warnings;
    assert!(as_docker[0].message.ends_with("did you mean 'migrate'?"), "{as_docker:?}");
}

#[test]
fn a_constraint_that_no_node_can_meet_gives_a_warning() {
    let text = stack("", "deploy: {placement: {constraints: [node.lable.x==1, node.labels.x==1]}}");
    let loaded = World::default().load(&[&text]).unwrap();
    let [warning] = loaded.warnings.as_slice() else { panic!("{:?}", loaded.warnings) };
    assert!(warning.message.starts_with("no node can meet the constraint 'node.lable.x == 1'"), "{warning}");
    assert_eq!(loaded.spec.services[1].task.placement.constraints.len(), 2);
}
