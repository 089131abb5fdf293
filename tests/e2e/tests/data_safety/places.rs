//! Tests the places in which people keep data: named and anonymous volumes, bound directories, and the project's own.

#[cfg(test)]
mod tests {
    use std::fs;

    use skep_harness::{Cluster, POSTGRES, Ran, eventually, until};
    use tempfile::TempDir;

    use crate::data_safety::journal::on;

    /// The services, and what each mounts at the data directory.
    const PLACES: [(&str, &str); 4] =
        [("named", "rows"), ("image", ""), ("bound", "disk"), ("project", "./data")];

    struct Shop {
        cluster: Cluster,
        directory: TempDir,
        /// What the services' names end with.
        suffix: &'static str,
        rows: usize,
    }

    impl Shop {
        fn skep(&self, line: &str) -> Ran {
            on(self.cluster.host(0), &line.replace("DIR", &self.directory.path().display().to_string()))
        }

        /// `unnamed` is mounted in place of the image's volume.
        fn up(&self, release: u32, unnamed: &str) -> Ran {
            let service = |(name, source): (&str, &str)| {
                let source = if source.is_empty() { unnamed } else { source };
                let mount = if source.is_empty() {
                    String::new()
                } else {
                    format!("'{source}:/var/lib/postgresql/data'")
                };
                format!(
                    "  {name}{}: {{image: 'postgres:15', volumes: ['./password:/password:ro', {mount}], environment: [POSTGRES_PASSWORD_FILE=/password, PGPASSWORD=secret, \
                     RELEASE={release}], deploy: {{update_config: {{monitor: 1s}}}}}}\n",
                    self.suffix
                )
            };
            let (services, directory) = (PLACES.map(service).concat(), self.directory.path());
            let disk =
                format!("{{driver_opts: {{type: none, o: bind, device: {}/disk}}}}", directory.display());
            // Its image declares a volume, which it never writes.
            let idle = "  idle: {image: 'postgres:15', entrypoint: [sleep, '1000'], stop_signal: KILL}\n";
            let file = format!("services:\n{services}{idle}volumes:\n  rows:\n  found:\n  disk: {disk}\n");
            fs::write(directory.join("shop/compose.yml"), file).unwrap();
            self.skep("up --prune DIR/shop")
        }

        /// Runs a statement in each database until it succeeds, and checks the answer.
        fn sql(&self, statement: &str, wanted: &str) {
            for (name, _) in PLACES {
                let service = format!("shop_{name}{}", self.suffix);
                eventually(|| {
                    let ran = self.cluster.host(0).skep(&[
                        "service", "exec", &service, "psql", "-qAt", "-U", "postgres", "-c", statement,
                    ]);
                    assert!(ran.code != 0 || ran.out.trim() == wanted, "{service}: {ran:?}");
                    if ran.code == 0 {
                        Ok(())
                    } else {
                        Err(format!("{ran:?} {:?}", self.skep(&format!("why {service}"))))
                    }
                });
            }
        }

        /// Adds a row to each database, and checks that it has all others.
        fn write(&mut self) {
            self.rows += 1;
            let insert = format!("insert into rows values ({}) on conflict do nothing", self.rows);
            self.sql(
                &format!(
                    "create table if not exists rows (n int unique); {insert}; select count(*) from rows"
                ),
                &self.rows.to_string(),
            );
        }

        fn node_of(&self, name: &str) -> String {
            let all = self.skep(&format!("service ps --format {{{{.Node}}}}/{{{{.CurrentState}}}} -f desired-state=running shop_{name}")).ok();
            all.lines()
                .find_map(|line| line.split_once("/Running"))
                .map(|it| it.0.to_owned())
                .unwrap_or_default()
        }

        fn volume_of(&self, name: &str) -> String {
            until("the swarm knows its data", || {
                let all = self.cluster.api(0).get("/swarm/volumes").ok()?;
                let own = all
                    .as_array()?
                    .iter()
                    .find(|it| it["Service"] == format!("shop_{name}") && it["DataID"].is_string())?;
                own["Name"].as_str().map(str::to_owned)
            })
        }
    }

    #[test]
    fn postgres_keeps_its_rows_in_each_place() {
        let mut shop = Shop {
            cluster: Cluster::new(1, 1),
            directory: tempfile::tempdir().unwrap(),
            suffix: "",
            rows: 0,
        };
        let added = shop.cluster.add_host();
        shop.cluster.each_at_once(|host| host.import_packaged(&POSTGRES, "postgres:15"));
        ["shop", "disk"]
            .into_iter()
            .for_each(|name| fs::create_dir(shop.directory.path().join(name)).unwrap());
        fs::write(shop.directory.path().join("shop/password"), "secret").unwrap();
        shop.skep("node update --availability pause host0").ok();
        shop.up(1, "").ok();
        shop.skep("node update --availability active host0").ok();
        shop.write();
        let volumes = PLACES.map(|(name, _)| shop.volume_of(name));
        let nodes = |shop: &Shop| PLACES.map(|(name, _)| shop.node_of(&format!("{name}{}", shop.suffix)));

        shop.cluster.host_mut(1).kill_everything();
        until("the service without data leaves", || (shop.node_of("idle") == "host0").then_some(()));
        shop.cluster.host_mut(1).start();
        shop.write();
        shop.cluster.join(added, "worker");
        shop.up(2, "").ok();
        shop.write();
        assert_eq!(nodes(&shop), ["host1"; 4]);

        shop.skep("backup target add DIR/backups").ok();
        shop.skep(&format!("backup now {}", volumes.join(" "))).ok();
        shop.sql("drop table if exists rows", "");
        volumes.iter().for_each(|name| drop(shop.skep(&format!("volume restore {name}")).ok()));
        shop.write();

        assert!(shop.skep("node drain host1").failed().contains("--consent stranded:shop_bound."));
        shop.skep("node update --availability drain host1").ok();
        until("the volumes have moved", || {
            [0, 1, 3].iter().all(|place| ["host0", "host2"].contains(&&*nodes(&shop)[*place])).then_some(())
        });
        shop.skep("node update --availability active host1").ok();
        shop.write();

        shop.suffix = "2";
        let (said, rename) = (shop.up(2, "").failed(), format!("volume rename {}", volumes[1]));
        assert!(said.contains(&rename) && said.contains("--consent lost-data:shop_image2."), "{said}");
        shop.skep("stop shop_image").ok();
        until("its old task has ended", || {
            (shop.skep(&format!("{rename} shop_found")).code == 0).then_some(())
        });
        shop.up(2, "found").ok();
        shop.write();
        assert_eq!(nodes(&shop)[2], "host1");
    }

    #[test]
    fn doctor_names_a_directory_that_was_replaced_under_its_task() {
        let (cluster, project) = (Cluster::new(1, 0), TempDir::new().unwrap());
        let (host, data) = (cluster.host(0), project.path().join("data"));
        fs::create_dir(&data).unwrap();
        on(host, &format!("volume create -o type=none -o o=bind -o device={} rows", data.display())).ok();
        on(host, "service create --name db --mount src=rows,dst=/data skep/whoami").ok();
        let is_named =
            || on(host, "doctor").out.contains("was deleted or replaced while a container uses it");
        assert!(!is_named());
        fs::rename(&data, data.with_extension("old")).unwrap();
        assert!(is_named());
        fs::create_dir(&data).unwrap();
        assert!(is_named());
        fs::rename(data.with_extension("old"), &data).unwrap();
        assert!(!is_named());
    }
}
