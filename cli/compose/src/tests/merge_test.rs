//! Tests tags, `extends` and `include`. tests/e2e compares their results with those of Compose itself.

use skep_model::MountKind;

use super::{World, service, sources, warnings};
use crate::{builds, config, outline};

fn with_files(files: &[(&'static str, &'static str)]) -> World {
    World { files: files.iter().copied().collect(), ..World::default() }
}

#[test]
fn tags_remove_and_replace_what_earlier_files_say() {
    let base = "services:
  db: {image: a, ports: ['5432:5432'], cap_add: [SYS_ADMIN], environment: [A=1, B=2], tty: true}
  gone: {image: a}";
    let over = "services:
  db:
    ports: !reset []
    cap_add: !override [CHOWN]
    environment: {A: !reset null}
    tty: !override false
  gone: !reset";
    let world = World::default();
    for loaded in
        [world.load(&[base, over]), world.up(&[base, over]), world.up(&[&format!("{base}\n---\n{over}")])]
    {
        let loaded = loaded.unwrap();
        let [db] = loaded.spec.services.as_slice() else { panic!("one service") };
        let container = &db.task.container;
        assert!(db.endpoint.ports.is_empty() && !container.tty);
        assert_eq!(
            (container.capability_add.join(" "), container.environment.join(" ")),
            ("CAP_CHOWN".into(), "B=2".into())
        );
    }
}

#[test]
fn other_tags_are_refused_outside_extensions() {
    let load = |text: &str| World::default().load(&[text]);
    for (text, words) in [
        ("services: {a: {image: !whatever x}}", "services.a.image: the tag !whatever is not known"),
        ("services: {x-a: {image: !!binary eA==}}", "the tag !!binary is not known"),
        ("services: {a: {image: a, !reset ports: []}}", "put it after the colon"),
        ("x-a: &a !override {tty: true}\nservices: {a: {image: a, <<: *a}}", "cannot be merged"),
        ("!override {services: {a: {image: a}}}", "a whole file cannot have a tag"),
    ] {
        let refused = load(text).unwrap_err();
        assert!(refused.contains(words), "{text}: {refused}");
    }
    let loaded =
        load("x-cloud: !Ref a\nservices: {a: {image: !!str 7, tty: !!bool true, dns: [!reset 1.1.1.1]}}")
            .unwrap();
    assert_eq!(service(&loaded, "a").task.container.image, "7");
    assert!(warnings(&loaded).contains("services.a.dns[0]: a tag inside a list"), "{}", warnings(&loaded));
}

#[test]
fn a_service_extends_those_of_its_own_file_and_of_others() {
    let common = "services:
  base: {image: base, env_file: base.env, volumes: ['./data:/data'], ports: ['80:80']}
  web: {extends: base, environment: {B: common}}
  unused: {imag: '${NO:?}'}";
    let world = with_files(&[("/srv/lib/common.yml", common), ("/srv/lib/base.env", "A=file\nB=file")]);
    let text = "services:
  copy: {extends: web, ports: !reset [], user: copy}
  web: {extends: {file: ../lib/common.yml, service: web}, volumes: ['./own:/own']}";
    let loaded = world.load(&[text]).unwrap();
    let (web, copy) = (service(&loaded, "web"), service(&loaded, "copy"));
    assert_eq!((web.endpoint.ports.len(), copy.endpoint.ports.len()), (1, 0));
    for container in [&web.task.container, &copy.task.container] {
        assert_eq!(container.environment, ["A=file", "B=common"]);
        let kinds: Vec<_> = container.mounts.iter().map(|mount| mount.kind.clone()).collect();
        assert_eq!(kinds, [MountKind::bind("/srv/lib/data"), MountKind::bind("/srv/app/own")]);
    }
    let printed = world.with(|caller| config(&sources(&[text]), caller, false)).unwrap().spec;
    assert_eq!(World::default().load(&[&printed]).unwrap().spec, loaded.spec, "{printed}");
}

#[test]
fn an_included_project_has_its_own_directory_and_variables() {
    let mut world = with_files(&[
        (
            "/srv/app/db/compose.yml",
            "name: other\nservices: {db: {build: {}, user: $WHO$TAG, ports: ['1:1']}}",
        ),
        ("/srv/app/db/.env", "WHO=db\nTAG=own"),
        ("/srv/app/a.yml", "services: {a: {image: $WHO, volumes: ['./x:/x', 'data:/y']}}\nvolumes: {data: }"),
        ("/srv/app/b.yml", "services: {a: {tty: true}}"),
        ("/srv/app/a.env", "WHO=named"),
    ]);
    world.variables.insert("TAG", "outer");
    let text = "include: [db/compose.yml, {path: [a.yml, b.yml], project_directory: /there, env_file: a.env}]
services: {db: {ports: !reset []}, web: {image: 'a${WHO:-}'}}";
    let loaded = world.up(&[text]).unwrap();
    let (db, a) = (service(&loaded, "db"), &service(&loaded, "a").task.container);
    assert_eq!((db.task.container.user.as_str(), db.endpoint.ports.len()), ("dbouter", 0));
    assert_eq!((a.image.as_str(), a.tty, &a.mounts[0].kind), ("named", true, &MountKind::bind("/there/x")));
    assert_eq!(service(&loaded, "web").task.container.image, "a");
    let built = world.with(|caller| builds(&sources(&[text]), caller)).unwrap();
    assert_eq!(built[0].context.to_str(), Some("/srv/app/db"));
    assert_eq!(world.with(|caller| outline(&sources(&[text]), caller)).services, ["db", "web", "a"]);
}

#[test]
fn the_backup_at_the_top_of_an_included_file_covers_its_services() {
    let included =
        "x-skep: {backup: daily}\nservices: {db: {image: a}, cache: {image: a, x-skep: {backup: none}}}";
    let world = with_files(&[("/srv/app/db.yml", included)]);
    let loaded = world.up(&["include: [db.yml]\nservices: {web: {image: a}}"]).unwrap();
    let is_saved = |name| service(&loaded, name).policy_for_all_data().is_some();
    assert_eq!(["db", "cache", "web"].map(is_saved), [true, false, false]);
}

#[test]
fn what_cannot_be_followed_is_refused_with_its_place() {
    let world = with_files(&[
        (
            "/srv/app/loop.yml",
            "include: [loop.yml]\nservices: {x: {extends: y}, y: {extends: {file: loop.yml, service: x}}}",
        ),
        ("/srv/app/wrong.yml", "services:\n  x: {imag: a}"),
        ("/srv/app/list.yml", "[a]"),
    ]);
    for (text, words) in [
        ("services: {a: {extends: b}, b: {extends: a}}", "services extend each other: a -> b -> a"),
        ("services: {a: {extends: {file: loop.yml, service: x}}}", "services extend each other: x -> y -> x"),
        (
            "services: {a: {extends: bse}, base: {image: a}}",
            "no service 'bse' in this file: did you mean 'base'?",
        ),
        ("services: {a: {extends: {file: wrong.yml}}}", "services.a.extends: the service is missing"),
        ("services: {a: {extends: {file: no.yml, service: x}}}", "extends.file: cannot read /srv/app/no.yml"),
        (
            "services: {a: {extends: {file: wrong.yml, service: x}}}",
            "/srv/app/wrong.yml:2:7: services.x.imag",
        ),
        ("include: [loop.yml]", "files include each other: /srv/app/loop.yml -> /srv/app/loop.yml"),
        ("include: [wrong.yml]", "/srv/app/wrong.yml:2:7: services.x.imag"),
        ("include: [list.yml]", "/srv/app/list.yml:1:1: must be a mapping"),
        (
            "include: ['oci://example.com/app']",
            "include[0]: 'oci://example.com/app' is not a file on this host",
        ),
        ("include: [{env_file: a}]", "include[0]: the file is missing"),
        ("include: [{path: wrong.yml, env_file: no.env}]", "cannot read /srv/app/no.env"),
        ("include: a.yml", "include: must be a list"),
    ] {
        let refused = world.up(&[text]).unwrap_err();
        assert!(refused.contains(words), "{text}: {refused}");
    }
}

#[test]
fn chains_and_copies_are_limited() {
    let chain: String = (0..2000).map(|index| format!("  s{index}: {{extends: s{}}}\n", index + 1)).collect();
    let refused = World::default().load(&[&format!("services:\n{chain}")]).unwrap_err();
    assert!(refused.contains("more than 32 levels deep"), "{refused:.300}");
    let copies: String = (0..100).map(|index| format!("  s{index}: {{extends: a}}\n")).collect();
    let text = format!("services:\n  a: {{image: a, user: {}}}\n{copies}", "x".repeat(1_000_000));
    assert!(World::default().load(&[&text]).unwrap_err().ends_with("the limit of 64 MiB"));
    // Each file includes the next one twice.
    let file = |level: usize| {
        let text = format!("x-a: {}\ninclude: [{1}.yml, {1}.yml]", "x".repeat(10_000), level + 1);
        (&*format!("/srv/app/{level}.yml").leak(), &*text.leak())
    };
    let world = World { files: (0..30).map(file).collect(), ..World::default() };
    assert!(world.load(&["include: [0.yml]"]).unwrap_err().ends_with("the limit of 64 MiB"));
}
