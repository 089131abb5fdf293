//! Tests keys that Docker Swarm ignores but Skep supports, and warnings about keys without an effect.

use skep_model::{
    DependencyCondition, Device, MountKind, NamespaceMode, NetworkMode, PullPolicy, RestartCondition,
    SeccompMode, ServiceMode, ServiceSpec,
};

use super::World;
use super::world::{service, warnings};

fn web(body: &str) -> (ServiceSpec, Vec<String>) {
    let text = format!("services:\n  web:\n    image: a\n    {body}\n  db: {{image: b}}\n");
    let loaded = World::default().load(&[&text]).unwrap_or_else(|error| panic!("{body}: {error}"));
    let warnings = loaded.warnings.iter().map(ToString::to_string).collect();
    (loaded.spec.services.into_iter().find(|service| service.name == "app_web").unwrap(), warnings)
}

/// The spec of a service whose keys must all have an effect.
fn whole(body: &str) -> ServiceSpec {
    let (spec, warnings) = web(body);
    assert!(warnings.is_empty(), "{body}: {warnings:?}");
    spec
}

#[test]
fn what_a_container_uses_of_its_node_is_asked_for() {
    let spec = whole(
        "privileged: true
    pid: host
    ipc: host
    uts: host
    userns_mode: host
    shm_size: 1g
    pull_policy: always
    security_opt: [no-new-privileges:true, seccomp=unconfined, apparmor:unconfined]
    devices: [/dev/a, /dev/b:/dev/c:r, {source: /dev/d, target: /dev/e}]
    extra_hosts: {node: host-gateway}",
    );
    let container = &spec.task.container;
    let host = NamespaceMode::Host;
    assert_eq!((container.pid_mode, container.ipc_mode, container.uts_mode), (host, host, host));
    assert!(container.privileged && container.no_new_privileges);
    assert_eq!((container.seccomp, container.pull), (SeccompMode::Unconfined, PullPolicy::Always));
    assert_eq!((container.shm_bytes, container.apparmor.as_str()), (1 << 30, "unconfined"));
    let device = |source: &str, target: &str, permissions: &str| Device {
        source: source.into(),
        target: target.into(),
        permissions: permissions.into(),
    };
    let wanted = [
        device("/dev/a", "/dev/a", "rwm"),
        device("/dev/b", "/dev/c", "r"),
        device("/dev/d", "/dev/e", "rwm"),
    ];
    assert_eq!(container.devices, wanted);
    assert_eq!(container.hosts, ["host-gateway node"]);
}

#[test]
fn bounds_of_single_containers_count_unless_deploy_says_them() {
    let bounds =
        "cpus: 1.5\n    mem_limit: 64m\n    memswap_limit: 96m\n    mem_reservation: 32m\n    pids_limit: 9";
    let resources = whole(bounds).task.resources;
    assert_eq!((resources.limits.nano_cpus, resources.limits.memory_bytes), (1_500_000_000, 64 << 20));
    assert_eq!((resources.limits.pids, resources.limits.swap_bytes), (9, Some(32 << 20)));
    assert_eq!(resources.reservations.memory_bytes, 32 << 20);
    let both = whole(&format!("{bounds}\n    deploy: {{resources: {{limits: {{memory: 128m}}}}}}"));
    let limits = both.task.resources.limits;
    assert_eq!((limits.memory_bytes, limits.nano_cpus), (128 << 20, 1_500_000_000));
}

#[test]
fn restart_and_scale_count_unless_deploy_says_them() {
    for (body, condition, attempts) in [
        ("restart: no", RestartCondition::None, 0),
        ("restart: unless-stopped", RestartCondition::Any, 0),
        ("restart: on-failure:3", RestartCondition::OnFailure, 3),
        ("restart: on-failure:3\n    deploy: {restart_policy: {condition: none}}", RestartCondition::None, 0),
    ] {
        let policy = whole(body).task.restart;
        assert_eq!((policy.condition, policy.attempts_max), (condition, attempts), "{body}");
    }
    assert_eq!(whole("scale: 4\n    deploy: {labels: {a: b}}").mode, ServiceMode::Replicated { replicas: 4 });
}

#[test]
fn services_wait_for_others() {
    let needs = whole("depends_on: {db: {condition: service_healthy}}").depends_on;
    let [db] = needs.as_slice() else { panic!("{needs:?}") };
    assert_eq!((db.service.as_str(), db.condition), ("app_db", DependencyCondition::Healthy));
    assert!(db.required);
    assert_eq!(whole("depends_on: [db]").depends_on[0].condition, DependencyCondition::Started);
    let circle = "services: {a: {image: a, depends_on: [b]}, b: {image: b, depends_on: [a]}}";
    let reported = World::default().load(&[circle]).unwrap_err();
    assert!(reported.contains("these services wait for each other: app_a -> app_b -> app_a"), "{reported}");
}

#[test]
fn the_nodes_own_network_has_no_published_ports() {
    for (body, mode) in [
        ("network_mode: host", NetworkMode::Host),
        ("network_mode: none", NetworkMode::None),
        ("network_mode: default", NetworkMode::Swarm),
    ] {
        let spec = whole(body);
        assert_eq!(
            (spec.task.network_mode, spec.task.networks.is_empty()),
            (mode, mode != NetworkMode::Swarm)
        );
    }
    let (spec, warnings) = web("network_mode: host\n    ports: [80]");
    assert!(
        spec.endpoint.ports.is_empty() && warnings[0].contains("web.ports: has no effect"),
        "{warnings:?}"
    );
    let text =
        "services: {web: {image: a, networks: [node]}}\nnetworks: {node: {external: true, name: host}}";
    let spec = World::default().load(&[text]).unwrap().spec;
    assert_eq!((spec.services[0].task.network_mode, spec.networks.len()), (NetworkMode::Host, 0));
}

#[test]
fn directories_in_memory_are_mounts() {
    let mounts = whole("tmpfs: [/run, \"/tmp:size=1m,mode=755\"]").task.container.mounts;
    assert_eq!(mounts[0].kind, MountKind::Tmpfs { size_bytes: None, mode: None, options: Vec::new() });
    assert_eq!(
        mounts[1].kind,
        MountKind::Tmpfs { size_bytes: Some(1 << 20), mode: Some(0o755), options: Vec::new() }
    );
}

#[test]
fn what_has_no_effect_is_reported_once_with_its_place() {
    for (body, reported) in [
        ("container_name: x", "compose.yml:4:5: services.web.container_name: has no effect: "),
        ("build: {cache_to: [a]}", "services.web.build.cache_to: has no effect: results of earlier builds"),
        ("pid: \"service:db\"", "compose.yml:4:5: services.web.pid: 'service:db' has no effect"),
        (
            "volumes: [\"/a:/b:odd\"]",
            "compose.yml:4:15: services.web.volumes[0]: the option 'odd' has no effect",
        ),
        (
            "volumes: [\"/a:b\"]",
            "compose.yml:4:15: services.web.volumes[0]: 'b' is not an absolute path: '/b' is used",
        ),
        ("depends_on: [other]", "services.web.depends_on.other: has no effect: there is no service 'other'"),
        ("security_opt: [label=type:x]", "services.web.security_opt[0]: 'label=type:x' has no effect"),
        ("deploy: {placement: {preferences: [{spread: zone}]}}", "'zone' has no effect"),
        ("secrets: []\n    pull_policy: daily", "'daily' has no effect"),
    ] {
        let (_, warnings) = web(body);
        assert!(warnings.len() == 1 && warnings[0].contains(reported), "{body}: {warnings:?}");
    }
    assert!(web("links: []").1.is_empty());
}

#[test]
fn a_service_with_a_profile_runs_if_it_is_asked_for() {
    let text = "services: {a: {image: a}, b: {image: b, profiles: [debug]}}";
    let count = |profiles| {
        let world = World { variables: [("COMPOSE_PROFILES", profiles)].into(), ..World::default() };
        let loaded = world.load(&[text]).unwrap();
        (loaded.spec.services.len(), loaded.warnings.len())
    };
    assert_eq!((count(""), count("x,debug")), ((1, 1), (2, 0)));
}

#[test]
fn skep_up_takes_reserved_devices_for_graphics_cards() {
    let text = "
services:
  ollama:
    image: a
    deploy:
      resources:
        reservations:
          devices:
            - {driver: nvidia, count: 1, capabilities: [gpu]}
            - {driver: cdi, device_ids: [vendor.com/card=one], capabilities: [gpu]}
            - {capabilities: [tpu]}
";
    let cards = |loaded: &crate::Loaded| {
        format!("{:?}", service(loaded, "ollama").task.container.host_settings.vendor_devices)
    };
    let up = World::default().up(&[text]).unwrap();
    assert_eq!(cards(&up), r#"[Gpus(Some(1)), Named("vendor.com/card=one")]"#);
    assert!(up.warnings.len() == 1 && warnings(&up).contains("devices[2]"), "{}", warnings(&up));
    let deployed = World::default().load(&[text]).unwrap();
    assert!(cards(&deployed) == "[]" && warnings(&deployed).contains("no effect under skep stack deploy"));
}

#[test]
fn cpus_disks_and_graphics_cards_are_shared_as_with_run() {
    let spec = whole(
        "cpu_shares: 512
    cpuset: 0-1
    domainname: example.com
    cgroup: host
    mem_swappiness: -1
    gpus: [{count: 2}]
    devices: [vendor.com/card=one]
    blkio_config: {device_read_bps: [{path: /dev/sda, rate: 1mb}]}",
    );
    let own = spec.task.container.host_settings;
    assert_eq!((own.shares.cpu_shares, &own.shares.cpus[..], own.shares.swappiness), (512, "0-1", None));
    assert!(own.node_cgroups && own.domain == "example.com");
    assert_eq!(format!("{:?}", own.vendor_devices), r#"[Gpus(Some(2)), Named("vendor.com/card=one")]"#);
    assert_eq!((&own.disks[0].path[..], own.disks[0].value), ("/dev/sda", 1 << 20));
}

#[test]
fn device_rules_quotas_and_seccomp_profiles_take_effect() {
    let spec = whole("device_cgroup_rules: ['c 189:* rmw']\n    cpu_quota: 25000\n    cpu_period: 50ms");
    assert_eq!(spec.task.container.host_settings.device_rules[0].major, Some(189));
    assert_eq!(spec.task.resources.limits.nano_cpus, 500_000_000);
    assert_eq!(whole("cpu_quota: 25000").task.resources.limits.nano_cpus, 250_000_000);
    assert_eq!(whole("cpu_quota: 25000\n    cpus: 2").task.resources.limits.nano_cpus, 2_000_000_000);

    let files =
        [("/srv/app/good.json", "{ \"defaultAction\": \"SCMP_ACT_ALLOW\" }"), ("/srv/app/bad.json", "[]")];
    let world = World { files: files.into(), ..World::default() };
    let load = |keys: &str| world.load(&[&format!("services:\n  web: {{image: a, {keys}}}")]);
    let loaded = load("security_opt: [seccomp=./good.json]").unwrap();
    let profile = loaded.spec.services[0].task.container.host_settings.seccomp_profile.as_deref();
    assert_eq!(profile, Some(r#"{"defaultAction":"SCMP_ACT_ALLOW"}"#));
    for (keys, error) in [
        ("security_opt: [seccomp=bad.json]", "bad.json is not a seccomp profile"),
        ("security_opt: [seccomp=gone.json]", "cannot read /srv/app/gone.json"),
        ("device_cgroup_rules: [everything]", "is not a rule like"),
    ] {
        assert!(load(keys).unwrap_err().contains(error), "{keys}");
    }
}
