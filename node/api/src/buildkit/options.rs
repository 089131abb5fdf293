//! Reads the options that a client gives to BuildKit's frontend for Dockerfiles, and to its exporters.

use std::collections::BTreeMap;

use skep_api_base::host::builds::ImageBuild;
use tonic::Status;

use super::messages::Build;
use super::solve::ContextSource;

/// How the URL of a context begins that the client reads from its standard input.
const OFFERED: &str = "http://buildkit-session";
/// Options that say nothing about the result, by the part before a colon.
const HINTS: &[&str] = &["dockerfilekey", "frontend.caps", "local-sessionid", "sharedkey", "vcs"];

/// A build as a client asks for it.
pub(super) struct BuildOptions {
    pub(super) build: ImageBuild,
    pub(super) source: ContextSource,
    pub(super) warnings: Vec<String>,
}

impl BuildOptions {
    pub(super) fn read(
        request: &Build,
        frontend: &str,
        options: &BTreeMap<String, String>,
    ) -> Result<Self, Status> {
        // `BUILDKIT_SYNTAX` names an image as the frontend.
        let frontend = options.get("source").map_or(frontend, String::as_str);
        if !frontend.contains("dockerfile") {
            let what = if frontend.is_empty() {
                "from LLB".to_owned()
            } else {
                format!("with the frontend {frontend}")
            };
            return Err(unsupported(&format!("building {what}")));
        }
        let session = |directory: &str| {
            options.get(&format!("local-sessionid:{directory}")).unwrap_or(&request.session).clone()
        };
        let build =
            ImageBuild { names: names(request)?, dockerfile: "Dockerfile".into(), ..ImageBuild::default() };
        let source = ContextSource::Directories(session("context"), session("dockerfile"));
        let mut wanted = Self { build, source, warnings: Vec::new() };
        options.iter().try_for_each(|(key, value)| wanted.set(key, value.clone()))?;
        let caches = request.cache.clone().unwrap_or_default();
        for cache in caches.imports.iter().chain(&caches.exports) {
            match (cache.kind.as_str(), cache.options.get("ref")) {
                ("inline", _) => wanted.build.inline_cache = true,
                ("registry", Some(image)) if caches.imports.contains(cache) => {
                    wanted.build.cache_from.push(image.clone())
                }
                (kind, _) => wanted.warnings.push(format!("the cache type={kind} has no effect in Skep")),
            }
        }
        Ok(wanted)
    }

    fn set(&mut self, key: &str, value: String) -> Result<(), Status> {
        let build = &mut self.build;
        match key.split_once(':').unwrap_or((key, "")) {
            ("build-arg", name) => drop(build.args.insert(name.to_owned(), Some(value))),
            ("label", name) => drop(build.labels.insert(name.to_owned(), value)),
            ("filename", _) => build.dockerfile = value,
            ("target", _) => build.target = Some(value),
            ("platform", _) => build.platform = Some(value),
            // It may name stages. To run the others again as well is only slower.
            ("no-cache", _) => build.no_cache = true,
            ("image-resolve-mode", _) => build.pull = value == "pull",
            ("force-network-mode", _) => build.network = value,
            ("add-hosts", _) => {
                build.extra_hosts = value.split(',').map(|host| host.replacen('=', ":", 1)).collect()
            }
            ("context", "") => match value.strip_prefix(OFFERED) {
                Some(path) => self.source = ContextSource::Offered(path.to_owned()),
                None => return Err(unsupported("a URL or Git repository as the build context")),
            },
            ("context", name) => drop(build.contexts.insert(name.to_owned(), value)),
            ("requestid", _) => return Err(unsupported(&format!("the request {value} (--call, --check)"))),
            ("source" | "cmdline" | "cache-imports", _) => {}
            (hint, _) if HINTS.contains(&hint) => {}
            _ => self.warnings.push(format!("the build option {key} has no effect in Skep")),
        }
        Ok(())
    }
}

/// The names that the image gets. Clients push it with a call of their own.
fn names(request: &Build) -> Result<Vec<String>, Status> {
    let only = (request.exporters.is_empty() && !request.exporter.is_empty())
        .then_some((&request.exporter, &request.exporter_options));
    let mut names = Vec::new();
    for (kind, options) in request.exporters.iter().map(|one| (&one.kind, &one.options)).chain(only) {
        if kind != "moby" {
            return Err(unsupported(&format!("the build output type={kind}")));
        }
        let own = options.get("name").into_iter().flat_map(|names| names.split(','));
        names.extend(own.filter(|name| !name.is_empty()).map(str::to_owned));
    }
    Ok(names)
}

pub(super) fn unsupported(what: &str) -> Status {
    Status::unimplemented(format!("Skep does not support {what}"))
}

#[cfg(test)]
mod tests {
    use super::super::messages::Exporter;
    use super::*;

    fn read(exporter: &str, options: &[(&str, &str)]) -> Result<BuildOptions, Status> {
        let exporter = Exporter { kind: exporter.into(), options: [("name".into(), "a:1,b".into())].into() };
        let options = options.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect();
        BuildOptions::read(
            &Build { exporters: vec![exporter], ..Build::default() },
            "dockerfile.v0",
            &options,
        )
    }

    #[test]
    fn every_option_is_obeyed_or_named() {
        let options = [("label:a:b", "c"), ("add-hosts", "db=::1"), ("shm-size", "1"), ("vcs:source", "x")];
        let BuildOptions { build, warnings, .. } = read("moby", &options).unwrap();
        assert_eq!((build.names, build.extra_hosts), (vec!["a:1".into(), "b".into()], vec!["db:::1".into()]));
        assert_eq!(
            (&build.labels["a:b"][..], warnings),
            ("c", vec!["the build option shm-size has no effect in Skep".into()])
        );
        for (exporter, option, named) in [
            ("local", ("target", "x"), "type=local"),
            ("moby", ("source", "example/other"), "frontend example/other"),
            ("moby", ("context", "https://example.com"), "a URL"),
        ] {
            assert!(
                read(exporter, &[option]).is_err_and(|refusal| refusal.message().contains(named)),
                "{named}"
            );
        }
    }
}
