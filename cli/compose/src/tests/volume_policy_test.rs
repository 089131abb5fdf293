//! Tests of the `x-skep` of volumes.

use std::time::Duration;

use skep_model::Retention;

use super::World;

fn file(own: &str) -> String {
    format!(
        "services:\n  db: {{image: a, volumes: ['db:/d']}}\n  web: {{image: a}}\nvolumes:\n  db: {{x-skep: {own}}}\n"
    )
}

#[test]
fn the_services_that_mount_a_volume_get_its_policy() {
    let load = |own| World::default().load(&[&file(own)]).unwrap().spec.services;
    let short = load("{backup: daily, copies: 2}");
    let (policy, backup) =
        (&short[0].volume_policies[0], short[0].volume_policies[0].backup.as_ref().unwrap());
    assert_eq!((policy.copies, backup.cron.as_str(), backup.keep), (2, "@daily", Retention::default()));
    assert!(policy.volume.ends_with("_db") && short[1].volume_policies.is_empty() && !short[0].is_leased());
    let long = load(
        "{backup: {schedule: 'hourly Europe/Berlin', to: far, keep: 7d 4w, before: dump -a}, copies: 1, every: 10s, \
         failover: auto, max_loss: 1m}",
    );
    let (policy, backup) = (&long[0].volume_policies[0], long[0].volume_policies[0].backup.as_ref().unwrap());
    assert_eq!(
        [&backup.cron, &backup.zone, &backup.target, &backup.keep.to_string()],
        ["@hourly", "Europe/Berlin", "far", "7d 4w"]
    );
    assert_eq!((backup.before.len(), policy.every), (2, Some(Duration::from_secs(10))));
    assert!(long[0].is_leased());
}

#[test]
fn what_is_wrong_with_a_policy_is_said() {
    for (own, said) in [
        ("{backup: {before: a, command: b}}", "use one of them"),
        ("{backup: {command: ''}}", "is empty"),
        ("{backup: sometimes}", "not a schedule"),
        ("{backup: {keep: forever}}", "not a retention"),
        ("{backup: {to: 's3://host/bucket'}}", "not the name of a backup target"),
        ("{bakup: daily}", "backup"),
        ("{copies: 99}", "at most 8"),
        ("{failover: auto}", "needs a copy"),
        ("{copies: 1, failover: yes}", "auto or manual"),
        ("{every: 5s}", "add 'copies: 1'"),
    ] {
        let error = format!("{:?}", World::default().load(&[&file(own)]).map(drop).unwrap_err());
        assert!(error.replace('\\', "").contains(said), "{own}: {error}");
    }
}

#[test]
fn a_service_gets_the_backup_of_the_stack_unless_it_has_its_own() {
    let file = "x-skep: {backup: daily}\nservices:\n  a: {image: a}\n  b: {image: a, x-skep: {backup: hourly}}\n  \
                c: {image: a, x-skep: {backup: none}}\n  d: {image: a, deploy: {mode: global}}\n";
    let services = World::default().load(&[file]).unwrap().spec.services;
    let schedules = services.iter().map(|it| Some(it.policy_for_all_data()?.backup.as_ref()?.cron.as_str()));
    assert_eq!(Vec::from_iter(schedules), [Some("@daily"), Some("@hourly"), None, Some("@daily")]);
    for (right, wrong, said) in
        [("daily", "{before: x}", "every service"), ("hourly", "{command: x}", "one volume")]
    {
        let error = World::default().load(&[&file.replace(right, wrong)]).unwrap_err();
        assert!(format!("{error:?}").contains(said), "{error:?}");
    }
}
