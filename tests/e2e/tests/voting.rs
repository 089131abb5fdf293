//! Tests the example application of several real programs, with images from a registry.

#[cfg(test)]
mod tests {
    use std::process::Command;

    use serde_json::Value;
    use skep_harness::{
        Cluster, Database, Host, Load, POSTGRES, PYTHON, REDIS, Registry, eventually, example,
    };

    fn page(host: &Host, port: u16) -> Result<Value, String> {
        let answer = host.get(port, "/").map_err(|error| error.to_string())?;
        serde_json::from_str(&answer.body).map_err(|error| format!("{error}: {}", answer.body))
    }

    fn vote(host: &Host, port: u16, choice: &str) {
        eventually(|| {
            let sent = host.connect(port).and_then(|mut connection| connection.request("POST", choice));
            sent.map_err(|error| error.to_string()).and_then(|answer| match answer.status {
                200 => Ok(()),
                status => Err(format!("status {status}: {}", answer.body)),
            })
        });
    }

    fn counted(host: &Host, port: u16, choice: &str, votes: &str) {
        eventually(|| match page(host, port)? {
            page if page["votes"][choice] == votes => Ok(()),
            page => Err(page.to_string()),
        });
    }

    /// Three managers: two in a cloud's private network, and one behind NAT. The first is the mirror of Docker Hub.
    fn cluster() -> Cluster {
        let next = std::cell::Cell::new(0);
        Cluster::with(3, 0, |host| {
            match next.replace(next.get() + 1) {
                2 => host.namespaces_mut().translate(2),
                number => host.namespaces_mut().move_to([10, 0, 0, 4 + number].into()),
            }
            host.flag("--registry-mirror=http://10.0.0.4:5000");
        })
    }

    /// Checks that a task on each node reaches a server in the cloud's private network.
    fn tasks_reach_the_private_network(cluster: &Cluster) {
        let _database = Database::start(cluster.switch());
        let (address, port) = (Database::ADDRESS.ip(), Database::ADDRESS.port());
        let program =
            format!("import socket; print(socket.create_connection(('{address}', {port}), 20).recv(99))");
        let job =
            "service create --name client --mode global-job --network voting_default python:3 python3 -c";
        cluster.host(0).skep(&job.split(' ').chain([program.as_str()]).collect::<Vec<_>>()).ok();
        let logs = cluster.host(0).skep(&["service", "logs", "client"]).ok();
        assert_eq!(logs.matches(Database::GREETING).count(), 3, "{logs}");
        cluster.host(0).skep(&["service", "rm", "client"]).ok();
    }

    #[test]
    fn votes_reach_the_database_whatever_happens_to_a_node_or_a_version() {
        let mut cluster = cluster();
        let _registry = Registry::on(cluster.host(0));
        for (image, name) in
            [(&REDIS, "redis:7"), (&PYTHON, "python:3"), (&PYTHON, "python:3.11"), (&POSTGRES, "postgres:15")]
        {
            cluster.host(0).publish(image, name);
        }
        let file = example("voting").display().to_string();
        cluster.host(0).skep(&["up", "--name", "voting", &file]).ok();
        for number in 0..3 {
            vote(cluster.host(number), 8090, "/cats");
        }
        counted(cluster.host(1), 8090, "cats", "3");
        eventually(|| {
            match page(cluster.host(2), 8090)?["nodes"].as_object().map_or(0, serde_json::Map::len) {
                3 => Ok(()),
                count => Err(format!("{count} nodes")),
            }
        });
        tasks_reach_the_private_network(&cluster);

        // An update to another version must not fail any request.
        let targets: Vec<_> =
            (0..3).map(|number| (cluster.host(number).namespaces().address(), 8090).into()).collect();
        let load = Load::start(&cluster.host(0).namespaces().client(), &targets, 50);
        let update =
            cluster.host(0).command().env("PYTHON", "3.11").args(["up", "--name", "voting", &file]).output();
        assert!(update.as_ref().is_ok_and(|update| update.status.success()), "{update:?}");
        load.stop();

        // Docker's client deploys the same file.
        // Debian 12's client refuses a file without a version.
        let versioned = cluster.host(0).path("versioned.yml");
        let text = std::fs::read_to_string(&file).unwrap();
        std::fs::write(&versioned, format!("version: '3.9'\n{text}")).unwrap();
        let docker = Command::new("docker")
            .args(["-H", &format!("unix://{}", cluster.host(0).socket().display())])
            .args(["stack", "deploy", "-c", "-", "second"])
            .stdin(std::fs::File::open(versioned).unwrap())
            .current_dir(example("voting").parent().unwrap())
            .env("PORT", "8091")
            .output()
            .expect("docker runs");
        assert!(docker.status.success(), "{docker:?}");
        eventually(|| page(cluster.host(1), 8091).map(drop));
        cluster.host(0).skep(&["stack", "rm", "second"]).ok();

        // Kill a node that does not have the database.
        let place = cluster
            .host(0)
            .skep(&["service", "ps", "--format", "{{.Node}}", "-f", "desired-state=running", "voting_db"])
            .ok();
        let lost = if place.trim() == "host2" { 1 } else { 2 };
        cluster.host_mut(lost).kill_everything();
        let alive = cluster.host(0);
        vote(alive, 8090, "/dogs");
        counted(alive, 8090, "dogs", "1");
        counted(alive, 8090, "cats", "3");
    }
}
