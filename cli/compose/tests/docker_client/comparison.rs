//! Compares the objects that Docker's client and this crate create from the same files.

use std::path::{Path, PathBuf};
use std::process::Command;

use crate::files;
use crate::objects::{Objects, assert_same, of_client, of_loader};
use crate::server::Server;

/// The objects that Docker's client creates, or its error if it refuses the files.
fn asked_by_client(files: &[PathBuf]) -> Result<Objects, String> {
    let server = Server::start();
    let mut command = Command::new("docker");
    command.arg("-H").arg(server.address()).args(["stack", "deploy", "--resolve-image", "never"]);
    for file in files {
        command.arg("-c").arg(file);
    }
    let done = command
        .arg("app")
        .env_remove("DOCKER_HOST")
        .env("HOSTNAME", "box")
        .env("DOCKER_CONFIG", server.dir())
        .output()
        .unwrap();
    let asked = server.finish();
    if done.status.success() { of_client(&asked) } else { Err(String::from_utf8_lossy(&done.stderr).into()) }
}

fn compare(files: &[PathBuf]) {
    let shown = files.iter().map(|file| file.display().to_string()).collect::<Vec<_>>().join(" + ");
    match (asked_by_client(files), of_loader(files)) {
        (Ok(client), Ok(ours)) => assert_same(&shown, &client, &ours),
        (Err(client), Err(ours)) => println!("{shown}: both refuse it:\n{client}\n{ours}"),
        (Ok(_), Err(ours)) => panic!("{shown}: only we refuse it: {ours}"),
        (Err(client), Ok(_)) => println!("{shown}: only the client refuses it: {client}"),
    }
}

#[test]
fn both_ask_for_the_same_objects() {
    let dir = files::written();
    let at = |name: &str| dir.path().join(name);
    assert!(asked_by_client(&[at("whole.yml")]).is_ok());
    compare(&[at("whole.yml")]);
    compare(&[at("whole.yml"), at("over.yml")]);
    let Some(own) = std::env::var_os("SKEP_TEST_STACK_FILES") else { return };
    for file in entries(Path::new(&own)) {
        match file.extension() {
            Some(ending) if ending == "yml" => compare(&[file]),
            Some(ending) if ending == "d" => compare(&entries(&file)),
            _ => {}
        }
    }
}

fn entries(dir: &Path) -> Vec<PathBuf> {
    let mut all: Vec<PathBuf> = std::fs::read_dir(dir).unwrap().map(|entry| entry.unwrap().path()).collect();
    all.sort();
    all
}
