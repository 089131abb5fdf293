//! Tests the words of plans.

use std::time::Duration;

use proptest::prelude::*;
use skep_model::{
    Hook, Mount, MountKind, PortConfig, PortMode, Protocol, ServiceMode, ServiceSpec, VolumeMount,
};
use skep_store::Store;

use super::changes;

fn differences(before: &ServiceSpec, after: &ServiceSpec) -> Vec<String> {
    let all = changes(&Store::default().view(), Some(before), after).into_iter();
    let line = |it: skep_rest::SettingChange| {
        let [from, to] = [it.before, it.after].map(|value| value.unwrap_or_else(|| "-".into()));
        format!("{} {}: {from} > {to} {}", it.field, it.item, it.danger).trim_end().to_owned()
    };
    all.map(line).collect()
}

#[test]
fn changes_have_the_keys_and_units_of_stack_files_and_danger_comes_first() {
    let with = |volume: &str| {
        let mut spec = ServiceSpec::default();
        let kind = MountKind::Volume(VolumeMount { name: volume.into(), ..VolumeMount::default() });
        spec.task.container.mounts.push(Mount { target: "/data".into(), kind, read_only: false });
        spec
    };
    let mut after = with("new");
    after.task.container.command = vec!["sh".into(), "-c".into(), "echo hi".into()];
    (after.task.resources.limits.memory_bytes, after.task.resources.limits.nano_cpus) =
        (64 << 20, 500_000_000);
    after.task.restart.delay = Duration::from_secs(5400);
    let mut found = differences(&with("old"), &after);
    found[1..].sort();
    assert_eq!(
        found,
        [
            "volumes /data: volume old > volume new Tasks no longer see the data in volume old. Volume new would start empty.",
            "command : - > sh -c \"echo hi\"",
            "deploy.resources.limits.cpus : - > 0.5",
            "deploy.resources.limits.memory : - > 64M",
            "deploy.restart_policy.delay : 5s > 1h30m",
        ]
    );
}

fn with_volume(options: &[(&str, &str)], read_only: bool) -> ServiceSpec {
    let options = options.iter().map(|(key, value)| ((*key).into(), (*value).into())).collect();
    let kind = MountKind::Volume(VolumeMount { name: "data".into(), options, ..VolumeMount::default() });
    let mut spec = ServiceSpec::default();
    spec.task.container.mounts.push(Mount { target: "/data".into(), kind, read_only });
    spec
}

#[test]
fn a_volume_at_another_path_is_still_seen_and_one_without_a_mount_keeps_its_copies() {
    let mut before = with_volume(&[], false);
    before.volume_policies.push(skep_model::VolumePolicy {
        volume: "data".into(),
        copies: 1,
        ..Default::default()
    });
    let mut moved = before.clone();
    moved.task.container.mounts[0].target = "/other".into();
    assert!(!differences(&before, &moved).concat().contains("no longer see"));
    assert!(!differences(&before, &ServiceSpec::default()).concat().contains("are deleted"));
    assert!(differences(&before, &with_volume(&[], false)).concat().contains("are deleted"));
}

#[test]
fn stopping_and_closing_are_dangers_and_a_volume_that_stays_is_none() {
    let mut before = with_volume(&[], false);
    let (protocol, mode) = (Protocol::Tcp, PortMode::Ingress);
    before.endpoint.ports.push(PortConfig { protocol, target: 80, published: 443, mode, address: None });
    let after = ServiceSpec { mode: ServiceMode::Replicated { replicas: 0 }, ..with_volume(&[], true) };
    let found = changes(&Store::default().view(), Some(&before), &after);
    let mut dangers: Vec<_> = found.iter().map(|change| change.danger.as_str()).collect();
    dangers.sort_unstable();
    assert_eq!(dangers, ["", "All tasks stop.", "Port 443/tcp closes."]);
}

#[test]
fn whatever_may_hold_a_password_is_marked() {
    let mut spec = with_volume(&[("o", "password=hidden")], false);
    let environment = vec!["A=hidden".to_owned()];
    spec.task.container.pre_stop.push(Hook { environment: environment.clone(), ..Hook::default() });
    spec.task.container.environment = environment;
    let found = changes(&Store::default().view(), None, &spec).into_iter();
    let having = found.filter(|change| change.after.as_ref().is_some_and(|value| value.contains("hidden")));
    assert_eq!(having.map(|change| change.sensitive).collect::<Vec<_>>(), [true; 3]);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(32))]

    #[test]
    fn any_two_specs_can_be_compared(one: ServiceSpec, other: ServiceSpec) {
        prop_assert!(differences(&one, &one).is_empty());
        prop_assert_eq!(differences(&one, &other).is_empty(), differences(&other, &one).is_empty());
    }
}

#[test]
fn a_backup_that_moves_from_a_volume_to_its_service_goes_on() {
    let [of_volume, of_service] = ["data", skep_model::VolumePolicy::ALL_DATA].map(|volume| {
        let policy = skep_model::VolumePolicy {
            volume: volume.into(),
            backup: Some(Box::new(skep_model::BackupPolicy { cron: "@daily".into(), ..Default::default() })),
            ..Default::default()
        };
        ServiceSpec { volume_policies: vec![policy], ..with_volume(&[], false) }
    });
    assert!(!differences(&of_volume, &of_service).concat().contains("no more backups"));
    assert!(differences(&of_volume, &with_volume(&[], false)).concat().contains("no more backups"));

    for (mut before, after) in [(of_volume.clone(), &of_service), (of_service.clone(), &of_volume)] {
        let backup = before.volume_policies[0].backup.as_mut().unwrap();
        backup.keep.yearly += 5;
        backup.before = vec!["sync".into()];
        let said = differences(&before, after).concat();
        assert!(
            said.contains("may remove older ones") && said.contains("no longer run their command"),
            "{said}"
        );
    }
}
