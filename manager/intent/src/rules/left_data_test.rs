//! Tests which changes would start a service without its data.

use skep_model::{Change, DISPOSABLE_LABEL, MountKind, Timestamp, Volume};

use crate::fixture::{NONE, Swarm, changed, db, in_directory, record, service, volume};

fn anonymous() -> Change {
    Change::Create(Volume { target: "/data0".into(), ..volume(1) }.into())
}

#[test]
fn a_changed_mount_needs_consent_from_every_client_also_after_the_service_was_removed() {
    let with = |places: &[&str]| service("shop_db", "postgres:16", places);
    let consent = vec!["lost-data:shop_db"];
    for (before, data, after) in [
        (with(&["rows"]), record(1), with(&["other"])),
        (with(&["rows"]), record(1), with(&[])),
        (with(&["/srv/1/pg"]), in_directory("/srv/1/pg"), with(&["/srv/2/pg"])),
        (with(&[]), anonymous(), with(&["named"])),
    ] {
        for mut swarm in [Swarm::with(std::slice::from_ref(&before)), Swarm::with(&[])] {
            assert_eq!(swarm.needs_for(&after), [NONE; 2], "it has no data yet");
            swarm.apply([data.clone()]);
            assert_eq!(swarm.needs_for(&after), [consent.clone(), consent.clone()], "{after:?}");
            assert_eq!(swarm.needs_for(&before), [NONE; 2]);
        }
    }
}

#[test]
fn a_changed_mount_asks_nothing_if_no_data_is_missed() {
    let with = |places: &[&str]| service("shop_db", "postgres:16", places);
    let reading = changed(db(), |spec| spec.task.container.mounts[0].read_only = true);
    let cache =
        changed(with(&["other"]), |spec| drop(spec.labels.insert(DISPOSABLE_LABEL.into(), "/data0".into())));
    for (before, after) in [
        (vec![db()], with(&["dumps", "rows"])),
        (vec![reading], with(&["other"])),
        (vec![db()], cache),
        (vec![db(), service("shop_web", "app", &["rows"])], with(&[])),
    ] {
        let mut swarm = Swarm::with(&before);
        swarm.apply([record(1)]);
        assert_eq!(swarm.needs_for(&after), [NONE; 2], "{after:?}");
    }
    let mut swarm = Swarm::with(&[]);
    swarm.apply([Change::Create(Volume { since: Timestamp::NEVER, ..volume(1) }.into())]);
    assert_eq!(swarm.needs_for(&with(&["other"])), [NONE; 2], "it has gone on without that data before");
}

#[test]
fn another_subpath_is_other_data() {
    let at = |subpath: &str| {
        changed(db(), |spec| {
            let MountKind::Volume(volume) = &mut spec.task.container.mounts[0].kind else { return };
            volume.subpath = subpath.into();
        })
    };
    let mut swarm = Swarm::with(&[at("project/data")]);
    swarm.apply([record(1)]);
    assert_eq!(swarm.needs_for(&at("project/pg")), [["lost-data:shop_db"]; 2]);
}

#[test]
fn a_renamed_service_does_not_start_without_its_anonymous_volume() {
    let mut swarm = Swarm::with(&[]);
    swarm.view = swarm.decide(&swarm.file(&[service("shop_db", "postgres", &[])], |_| {})).after;
    swarm.apply([anonymous()]);
    for prune in [true, false] {
        for (image, needed) in [("postgres", &["lost-data:shop_pg"][..]), ("redis", &[])] {
            assert_eq!(
                swarm.needs(&swarm.file(&[service("shop_pg", image, &[])], |it| it.prune = prune)),
                needed
            );
        }
    }
}

#[test]
fn a_service_that_was_removed_before_its_rename_does_not_lose_its_anonymous_volume_either() {
    let mut swarm = Swarm::with(&[]);
    swarm.apply([Change::Create(
        Volume { target: "/data0".into(), image: "postgres:16".into(), ..volume(1) }.into(),
    )]);
    let renamed = service("shop_pg", "postgres:17", &[]);
    assert_eq!(swarm.needs_for(&renamed), [["lost-data:shop_pg"]; 2]);
    assert_eq!(swarm.needs(&swarm.file(&[service("shop_db", "postgres:16", &[]), renamed], |_| {})), NONE);
    for other in [service("shop_cache", "redis", &[]), service("blog_pg", "postgres:16", &[])] {
        assert_eq!(swarm.needs_for(&other), [NONE; 2]);
    }
}

#[test]
fn a_removed_service_that_comes_back_with_new_names_for_itself_and_its_volume_needs_consent() {
    let mut swarm = Swarm::with(&[]);
    swarm.apply([Change::Create(Volume { image: "postgres:16".into(), ..volume(1) }.into())]);
    assert_eq!(swarm.needs_for(&service("shop_pg", "postgres:16", &["other"])), [["lost-data:shop_pg"]; 2]);
    for places in [&["rows"][..], &[]] {
        assert_eq!(swarm.needs_for(&service("shop_pg", "postgres:16", places)), [NONE; 2]);
    }
}

#[test]
fn a_service_that_comes_back_needs_the_subpath_that_it_has_written() {
    let mut swarm = Swarm::with(&[]);
    swarm.apply([Change::Create(Volume { path_in_file: "project/data".into(), ..volume(1) }.into())]);
    for (subpath, is_lost) in
        [("project/data", false), ("project", false), ("project/data2", true), ("", true)]
    {
        let spec = changed(db(), |spec| {
            let MountKind::Volume(volume) = &mut spec.task.container.mounts[0].kind else { return };
            volume.subpath = subpath.into();
        });
        assert_eq!(swarm.needs_for(&spec).map(|needed| !needed.is_empty()), [is_lost; 2], "{subpath}");
    }
}
