//! Measures the build of an application with many files of dependencies, after a one-line edit.

use std::fs;
use std::path::Path;

use anyhow::{Result, ensure};
use serde_json::json;

use crate::arguments::Arguments;
use crate::command::{output, timed};
use crate::row::{Bound, Row};
use crate::sides::{DOCKER, Measured, Sides};
use crate::unit::Unit;

const PACKAGES: u32 = 1000;
const FILES_PER_PACKAGE: u32 = 50;

/// A cached step has written the dependencies, as `npm ci` does.
const INSTALLED: &str = "FROM skep-bench:1
RUN for p in $(busybox seq PACKAGES); do busybox mkdir -p /app/vendor/$p; for f in $(busybox seq FILES); do \
printf %1000s $p.$f >/app/vendor/$p/$f; done; done
COPY source /app/
RUN busybox cp /app/source /app/built
";
/// The dependencies are in the build context.
const VENDORED: &str = "FROM skep-bench:1
COPY vendor /app/vendor
COPY source /app/
RUN busybox cp /app/source /app/built
";

pub(crate) fn rebuild(sides: &Sides, arguments: &Arguments) -> Result<[Row; 2]> {
    let packages = arguments.size(PACKAGES);
    let project = tempfile::Builder::new().prefix("skep-bench-project-").tempdir()?;
    let project = project.path();
    let dockerfile =
        INSTALLED.replace("PACKAGES", &packages.to_string()).replace("FILES", &FILES_PER_PACKAGE.to_string());
    fs::write(project.join("Dockerfile"), dockerfile)?;
    let installed = edit_and_build(sides, arguments, project, "rebuild, 50,000 files in a cached step")?;

    fs::write(project.join("Dockerfile"), VENDORED)?;
    for package in 0..packages {
        let directory = project.join(format!("vendor/{package}"));
        fs::create_dir_all(&directory)?;
        for file in 0..FILES_PER_PACKAGE {
            fs::write(directory.join(file.to_string()), format!("{package:>1000}.{file}"))?;
        }
    }
    let vendored = edit_and_build(sides, arguments, project, "rebuild, 50,000 files in the context")?;
    Ok([installed, vendored])
}

fn edit_and_build(sides: &Sides, arguments: &Arguments, project: &Path, title: &'static str) -> Result<Row> {
    let settings = tempfile::Builder::new().prefix("skep-bench-client-").tempdir()?;
    let plugins = Vec::from_iter(arguments.peers.docker.as_deref().and_then(Path::parent));
    fs::write(settings.path().join("config.json"), json!({ "cliPluginsExtraDirs": plugins }).to_string())?;
    let rounds = arguments.long_rounds();
    let mut measured = Measured::default();
    // Round 0 fills the caches, and does not count.
    for round in 0..=rounds {
        let line = format!("{title}, version {round}\n");
        fs::write(project.join("source"), &line)?;
        let into = if round == 0 { &mut Measured::default() } else { &mut measured };
        sides.round(&format!("rebuild {round}/{rounds}"), Unit::Seconds, into, |daemon| {
            // No side is to pay for what another has left unwritten.
            nix::unistd::sync();
            let mut build = daemon.client();
            build.env("DOCKER_CONFIG", settings.path()).args(["build", "--tag", "rebuilt"]).arg(project);
            let seconds = timed(&mut build)?;
            let built =
                output(daemon.client().args(["run", "--rm", "rebuilt", "busybox", "cat", "/app/built"]))?;
            ensure!(built == line, "the image lacks the edit: {built}");
            Ok(seconds)
        })?;
    }
    Ok(Row {
        name: "rebuild",
        title,
        unit: Unit::Seconds,
        measured,
        bounds: &[Bound::Part(DOCKER, 1.0, 2.0)],
        method: "`build` after an edit of a file that the last two steps use, client included; Docker builds with BuildKit",
    })
}
