//! Tests of `build`.

use std::path::PathBuf;

use super::world::World;

fn world() -> World {
    World { variables: [("TAG", "7"), ("TOKEN", "x")].into(), files: [("/srv/app/key.txt", "k")].into() }
}

#[test]
fn images_are_built_for_services() {
    let text = "
services:
  web: {build: ./web}
  api:
    image: team/api:$TAG
    build:
      context: .
      dockerfile: docker/api
      args: [A=1, TOKEN, EMPTY]
      target: final
      tags: ['team/api:latest']
      secrets: [key, {source: word, target: password}]
  old: {image: a, profiles: [old], build: .}
  plain: {image: b}
secrets: {key: {file: key.txt}, word: {environment: TOKEN}}
";
    let built = world().builds(text).unwrap();
    assert_eq!(built.iter().map(|build| build.service.as_str()).collect::<Vec<_>>(), ["web", "api"]);
    let [web, api] = built.as_slice() else { panic!() };
    assert_eq!((web.names.join(" "), web.is_named), ("app-web".into(), false));
    assert_eq!((web.context.clone(), web.dockerfile.clone()), (PathBuf::from("/srv/app/web"), None));
    assert_eq!(api.names, ["team/api:7", "team/api:latest"]);
    assert_eq!(api.dockerfile, Some(PathBuf::from("/srv/app/docker/api")));
    assert_eq!((api.args["A"].as_deref(), api.args["TOKEN"].as_deref()), (Some("1"), Some("x")));
    assert_eq!((api.args["EMPTY"].clone(), api.target.as_deref()), (None, Some("final")));
    assert_eq!(api.secrets, ["id=key,src=/srv/app/key.txt", "id=password,env=TOKEN"]);
    assert_eq!(api.secret_variables["TOKEN"], "x");
    let spec = world().load(&[text]).unwrap().spec;
    let image = |name: &str| {
        spec.services.iter().find(|service| service.name == name).unwrap().task.container.image.clone()
    };
    assert_eq!((image("app_web"), image("app_api")), ("app-web".into(), "team/api:7".into()));
}

#[test]
fn an_image_is_built_after_those_that_it_uses_as_contexts() {
    let text = "
services:
  web: {build: {additional_contexts: {from: 'service:base', old: 'oci-layout:///a'}}}
  other: {build: .}
  base: {image: team/base, build: {additional_contexts: ['tools=service:tools']}}
  tools: {build: ., profiles: [tools]}
";
    let mut built = world().builds(text).unwrap();
    let order = |built: &[crate::StackBuild]| Vec::from_iter(built.iter().map(|it| it.service.clone()));
    assert_eq!(order(&built), ["tools", "base", "web", "other"]);
    assert_eq!(built[2].contexts, ["from=docker-image://team/base"]);
    crate::retain_builds(&mut built, |build| build.service == "web");
    assert_eq!(order(&built), ["tools", "base", "web"]);
    let warnings = format!("{:?}", world().load(&[text]).unwrap().warnings);
    assert!(warnings.contains("additional_contexts.old"), "{warnings}");
}

#[test]
fn what_cannot_be_built_is_reported() {
    for (build, reported) in [
        ("https://example.com/app.git", "clone it, and name its directory"),
        ("{dockerfile: a, dockerfile_inline: FROM b}", "exclude each other"),
        ("{contex: .}", "did you mean 'context'?"),
        ("{additional_contexts: {a: 'service:nobody'}}", "service:nobody must name a service with 'build'"),
        ("{additional_contexts: {a: 'service:web'}}", "that does not need this one"),
        ("{secrets: [nobody]}", "'nobody' is not declared"),
    ] {
        let refused = world().builds(&format!("services: {{web: {{build: {build}}}}}")).unwrap_err();
        assert!(refused.contains(reported), "{build}: {refused}");
    }
}
