//! Follows the manual (`docs/*.md`) as a reader would: runs the commands that its pages show, in order, on real
//! hosts, and compares what they print with what the page says.
//!
//! Every indented or fenced block is a script for the shell of `host1`, and must succeed. HTML comments above a block,
//! which readers do not see, say otherwise:
//!
//! ```text
//! <!-- on host2 -->             it runs on this host. A page has as many hosts as it names
//! <!-- file NAME -->            it is no script but the content of a file, which is saved under this name
//! <!-- output -->               it is what the script before it prints; `...` stands for any text
//! <!-- exit 1 -->               the script ends with this code
//! <!-- let WORD = COMMAND -->   WORD stands for what COMMAND prints on host1
//! <!-- skip: REASON -->         nothing happens here, for this reason
//! <!-- skip all: REASON -->     the same for all that follows
//! <!-- run: COMMAND -->         runs a command that the reader does not need: preparations and checks
//! <!-- no daemon -->            anywhere on the page: its hosts have no running daemon at first
//! ```
//!
//! A page that names the image `busybox` finds it on `host1`. In scripts and files, `/run/skep` and `/var/lib/skep` stand for the directories of the test host.

#[cfg(test)]
mod expected;
#[cfg(test)]
mod import;
#[cfg(test)]
mod limits;
#[cfg(test)]
mod page;
#[cfg(test)]
mod stage;
#[cfg(test)]
mod trouble;

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use skep_harness::workspace;

    use super::stage::follow;

    /// Makes one test for each page, so that they run in parallel.
    macro_rules! pages {
        ($($test:ident: $page:literal,)*) => {
            const PAGES: &[&str] = &[$($page),*];
            $(#[test]
            fn $test() {
                follow($page);
            })*
        };
    }

    pages! {
        contents: "README",
        summary: "SUMMARY",
        install: "install",
        first_stack: "first-stack",
        several_hosts: "several-hosts",
        services: "services",
        compose: "compose",
        networks: "networks",
        secrets: "secrets",
        outages: "outages",
        projects: "projects",
        project_files: "project-files",
        model: "model",
        first_application: "first-application",
        health: "health",
        nodes: "nodes",
        hosts: "hosts",
        commands: "commands",
        exit_codes: "exit-codes",
        consent: "consent",
        glossary: "glossary",
        from_traefik: "from-traefik",
        updates: "updates",
        releases: "releases",
        jobs: "jobs",
        logs: "logs",
        routes: "routes",
        certificates: "certificates",
        volumes: "volumes",
        database: "database",
        backups: "backups",
        images: "images",
        command_line: "command-line",
        docker_tools: "docker-tools",
        dashboard: "dashboard",
        metrics: "metrics",
        alerts: "alerts",
        security: "security",
        roles: "roles",
        ci: "ci",
        upgrade: "upgrade",
        from_docker_compose: "from-docker-compose",
        from_docker_swarm: "from-docker-swarm",
        trouble: "trouble",
        daemon: "daemon",
        limits: "limits",
        remove: "remove",
        api: "api",
        performance: "performance",
        decisions: "decisions",
    }

    #[test]
    fn every_page_is_followed() {
        let dir = workspace().join("docs");
        let names = std::fs::read_dir(&dir)
            .unwrap()
            .filter_map(|entry| entry.unwrap().file_name().to_str()?.strip_suffix(".md").map(str::to_owned));
        let followed = PAGES.iter().map(|page| (*page).to_owned()).collect::<BTreeSet<_>>();
        assert_eq!(names.collect::<BTreeSet<_>>(), followed);
    }
}
