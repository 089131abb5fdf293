//! Tests how files, variables and names are found. tests/e2e compares the same with Compose itself.

use tempfile::TempDir;

use super::*;

const WEB: &str = "services: {web: {image: 'nginx:${TAG:-1}'}}";

/// A directory `My App` with these files.
fn written(files: &[(&str, &str)]) -> (TempDir, PathBuf) {
    let outer = tempfile::tempdir().unwrap();
    let directory = outer.path().join("My App");
    for (name, text) in files {
        let path = directory.join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
    }
    (outer, directory)
}

fn open(path: &Path, environment: &[(&str, &str)]) -> Result<Project, Failure> {
    let variables = environment.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
    ProjectFlags::default().open_with(Some(path), variables.collect())
}

fn image(project: &Project) -> String {
    project.file.spec(&project.name).unwrap().services.remove(0).task.container.image
}

#[test]
fn the_name_comes_from_the_variable_the_file_or_the_directory() {
    for (head, dot_env, name, former) in [
        ("", "", "myapp", None),
        ("name: own\n", "", "own", Some("myapp")),
        ("name: Own\n", "", "own", Some("myapp")),
        ("name: own\n", "COMPOSE_PROJECT_NAME=live", "live", Some("myapp")),
        ("", "COMPOSE_PROJECT_NAME=live", "live", Some("myapp")),
        ("name: $COMPOSE_PROJECT_NAME\n", "COMPOSE_PROJECT_NAME=live", "live", Some("myapp")),
    ] {
        let (_outer, directory) = written(&[("compose.yml", &format!("{head}{WEB}")), (".env", dot_env)]);
        let project = open(&directory, &[]).unwrap();
        assert_eq!(
            (project.name.as_str(), project.default_name.as_deref()),
            (name, former),
            "{head}{dot_env}"
        );
    }
}

#[test]
fn a_link_gives_its_own_name() {
    let (outer, directory) = written(&[("compose.yml", WEB)]);
    std::os::unix::fs::symlink(directory, outer.path().join("current")).unwrap();
    let project = open(&outer.path().join("current"), &[]).unwrap();
    assert_eq!((project.name.as_str(), project.default_name.as_deref()), ("current", Some("myapp")));
}

#[test]
fn the_override_file_is_read_unless_a_file_is_named() {
    let over = "services: {web: {image: other}}";
    let (_outer, directory) =
        written(&[("compose.yml", WEB), ("docker-compose.yml", ""), ("compose.override.yaml", over)]);
    let both = open(&directory, &[]).unwrap();
    assert_eq!(image(&both), "other");
    assert!(both.notice.unwrap().ends_with("compose.override.yaml"));
    assert!(both.file.warnings[0].contains("docker-compose.yml is not read"));
    let one = open(&directory.join("compose.yml"), &[]).unwrap();
    assert_eq!(image(&one), "nginx:1");
    assert!(one.file.warnings[0].contains("compose.override.yaml is not read"));
}

#[test]
fn variables_choose_files_and_files_set_variables() {
    let (_outer, directory) = written(&[
        (".env", "COMPOSE_FILE=sub/a.yml:b.yml\nTAG=2"),
        ("sub/.env", "TAG=3\nWHO=sub"),
        ("other.env", "COMPOSE_FILE=sub/a.yml\nTAG=4"),
        ("sub/a.yml", WEB),
        ("b.yml", "services: {web: {image: '$WHO:$TAG'}}"),
    ]);
    let found = |environment| open(&directory, environment).map(|project| (image(&project), project.name));
    assert_eq!(found(&[]).unwrap(), ("sub:2".to_owned(), "sub".to_owned()));
    assert_eq!(found(&[("TAG", "5")]).unwrap().0, "sub:5");
    assert_eq!(found(&[("COMPOSE_ENV_FILES", "other.env")]).unwrap().0, "nginx:4");
    let refused = found(&[("COMPOSE_DISABLE_ENV_FILE", "true")]).unwrap_err().to_string();
    assert!(refused.contains("has no compose file"), "{refused}");
}

#[test]
fn variables_without_an_effect_are_named() {
    let dot_env =
        "COMPOSE_MENU=0\nCOMPOSE_ENV_FILES=a\nCOMPOSE_PROFILES=b\nCOMPOSE_TAG=2\nCOMPOSE_REMOVE_ORPHANS=1";
    let file = "services: {web: {image: 'nginx:$COMPOSE_TAG'}}";
    let (_outer, directory) = written(&[("compose.yml", file), (".env", dot_env)]);
    let project = open(&directory, &[("COMPOSE_ANSI", "never")]).unwrap();
    assert!(image(&project) == "nginx:2" && project.removes_orphans);
    let unused =
        ["ANSI", "ENV_FILES", "MENU"].map(|name| format!("the variable COMPOSE_{name} has no effect"));
    assert_eq!(project.file.passed_over(), unused);
}

#[test]
fn what_cannot_be_read_is_named() {
    let (_outer, directory) = written(&[("compose.yml", WEB), (".env", "A=1\nB C=2"), ("empty/file", "")]);
    for (path, words) in [
        ("", ".env, line 2: 'B C' is not a valid variable name"),
        ("empty", "empty has no compose file (compose.yaml,"),
        ("gone/compose.yml", "gone/compose.yml: No such file"),
    ] {
        let refused = open(&directory.join(path), &[]).unwrap_err().to_string();
        assert!(refused.contains(words), "{path}: {refused}");
    }
}
