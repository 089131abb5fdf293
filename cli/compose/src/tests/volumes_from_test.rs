//! Tests `volumes_from`.

use skep_model::MountKind;

use super::{World, service, sources, warnings};
use crate::{Loaded, config};

fn mounts(loaded: &Loaded, key: &str) -> Vec<String> {
    let mounts = service(loaded, key).task.container.mounts.iter().map(|mount| {
        let source = match &mount.kind {
            MountKind::Volume(volume) => &volume.name,
            MountKind::Bind { source, .. } => source,
            MountKind::Tmpfs { .. } => "tmpfs",
        };
        format!("{source}:{}{}", mount.target, if mount.read_only { ":ro" } else { "" })
    });
    mounts.collect()
}

#[test]
fn mounts_are_passed_on_and_anonymous_volumes_get_names() {
    let text = "services:
  backup: {image: a, volumes_from: ['web:ro']}
  web: {image: a, volumes_from: [db], volumes: ['/own:/conf']}
  db: {image: a, volumes: ['data:/data', /var/log, '/etc/db:/conf', {type: tmpfs, target: /t}]}
volumes: {data: }";
    let world = World::default();
    let loaded = world.up(&[text]).unwrap();
    assert_eq!(
        mounts(&loaded, "db"),
        ["app_data:/data", "app_db_var_log:/var/log", "/etc/db:/conf", "tmpfs:/t"]
    );
    assert_eq!(mounts(&loaded, "web"), ["/own:/conf", "app_data:/data", "app_db_var_log:/var/log"]);
    assert_eq!(
        mounts(&loaded, "backup"),
        ["/own:/conf:ro", "app_data:/data:ro", "app_db_var_log:/var/log:ro"]
    );
    assert_eq!(service(&loaded, "backup").depends_on[0].service, "app_web");
    assert_eq!(warnings(&loaded), "");
    let printed = world.as_compose(|caller| config(&sources(&[text]), caller, false)).unwrap().spec;
    assert_eq!(world.up(&[&printed]).unwrap().spec, loaded.spec, "{printed}");
}

#[test]
fn what_cannot_be_shared_is_named() {
    let load = |a: &str, b: &str| {
        World::default().load(&[&format!("services: {{a: {{image: a, {a}}}, b: {{image: a, {b}}}}}")])
    };
    for (a, b, words) in [
        ("volumes_from: [c]", "", "a.volumes_from[0]: there is no service 'c'"),
        ("volumes_from: ['container:c']", "", "only services can share"),
        ("volumes_from: ['b:z']", "", "is not SERVICE, SERVICE:ro or SERVICE:rw"),
        ("volumes_from: [b]", "volumes_from: [a]", "takes its volumes from this one"),
        ("volumes_from: [b]", "profiles: [p]", "the service 'b' is left out"),
        ("volumes_from: [b]", "volumes: [/x-y, /x.y]", "would be named 'b_x_y', like another"),
    ] {
        let refused = load(a, b).unwrap_err();
        assert!(refused.contains(words), "{a}: {refused}");
    }
    assert!(warnings(&load("volumes_from: [b]", "").unwrap()).contains("'b' has no volumes in the file"));
    let scaled = load("volumes_from: [b], scale: 2", "volumes: [/x]").unwrap();
    assert!(warnings(&scaled).contains("on other nodes get an empty one"));
}
