//! Tests what keeps a project from moving.

use std::collections::BTreeMap;

use skep_model::StackSpec;
use skep_rest::{SwarmVolume, Volume};

use super::inventory::{Container, ContainerMount, Inventory};
use super::plan::MovePlan;
use crate::stack::ProjectFlags;

fn stack() -> StackSpec {
    let dir = tempfile::tempdir().unwrap();
    let file =
        "name: s\nservices: {db: {image: pg, volumes: ['data:/data', '/srv:/srv']}}\nvolumes: {data: }";
    std::fs::write(dir.path().join("compose.yml"), file).unwrap();
    ProjectFlags::default().open(Some(dir.path())).unwrap().file.spec("s").unwrap()
}

fn container() -> Container {
    let mounts = vec![
        ContainerMount { name: "s_data".into(), destination: "/data".into(), ..ContainerMount::default() },
        ContainerMount { source: "/srv".into(), destination: "/srv".into(), ..ContainerMount::default() },
    ];
    Container {
        name: "s-db-1".into(),
        service: "s_db".into(),
        slot: 1,
        is_running: true,
        image: "pg:latest".into(),
        mounts,
        ..Container::default()
    }
}

fn inventory() -> Inventory {
    let volume = Volume { name: "s_data".into(), driver: "local".into(), ..Volume::default() };
    Inventory {
        containers: vec![container()],
        docker_volumes: [("s_data".into(), volume)].into(),
        ..Inventory::default()
    }
}

fn obstacles(plan: MovePlan) -> String {
    Vec::from_iter(plan.obstacles).join("\n")
}

#[test]
fn no_data_is_left_behind_or_copied_while_others_write() {
    let after = |change: fn(&mut Inventory)| {
        let mut inventory = inventory();
        change(&mut inventory);
        obstacles(MovePlan::inward(&inventory, &stack(), &[]))
    };
    assert_eq!(after(|_| ()), "");
    assert!(after(|it| it.containers.clear()).contains("no container of project s"));
    assert!(after(|it| it.containers[0].image = "pg:12".into()).contains("in its image"));
    assert!(after(|it| it.containers[0].mounts[0].name = "old".into()).contains("mount at /data"));
    assert!(after(|it| it.containers[0].mounts[1].source = "/opt".into()).contains("mount at /srv"));
    assert!(after(|it| it.containers[0].service = "s_debug".into()).contains("--profile"));
    assert!(
        after(|it| it.containers[0].hostname_in_data = Some("0a1b".into()))
            .contains("add hostname: \"0a1b\"")
    );
    assert!(after(|it| it.containers[0].slot = 2).contains("deploy.replicas"));
    assert!(after(|it| it.others.push(container())).contains("also uses volume s_data"));
    assert!(
        after(|it| it.docker_volumes.get_mut("s_data").unwrap().driver = "ceph".into())
            .contains("driver ceph")
    );
}

#[test]
fn going_back_needs_all_data_here_and_a_place_for_it() {
    let record = |name: &str| SwarmVolume {
        name: name.into(),
        service: "s_db".into(),
        slot: 1,
        ..SwarmVolume::default()
    };
    let swarm_volumes = vec![
        SwarmVolume { node_id: "2".into(), hostname: "h2".into(), ..record("s_data") },
        SwarmVolume { target: "/cache".into(), ..record("abc") },
    ];
    let said =
        obstacles(MovePlan::outward(&Inventory { swarm_volumes, ..inventory() }, &stack(), &BTreeMap::new()));
    for part in ["s-db-1 runs in Docker", "s_data is on h2", "no volume for /cache of s_db.1"] {
        assert!(said.contains(part), "{said}");
    }
}
