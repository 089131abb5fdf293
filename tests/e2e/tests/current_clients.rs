//! Tests Docker's current CLI, Compose and Traefik with a real daemon.

#[cfg(test)]
mod tests {
    use skep_harness::{Host, has_current_clients};

    #[test]
    fn the_cli_finds_the_daemon_and_its_plugins() {
        if !has_current_clients() {
            return;
        }
        let host = Host::started();
        let docker = |words: &[&str]| host.docker(&host.path(""), words).ok();
        let version = docker(&["version"]);
        assert!(version.contains("29.5.2") && version.contains("Server: Skep"), "{version}");
        assert!(docker(&["compose", "version"]).contains("Docker Compose version"));
        assert!(docker(&["buildx", "version"]).contains("buildx"));
    }
}
