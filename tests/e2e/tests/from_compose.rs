//! Moves a project from Docker Compose with a real dockerd to Skep, and back.

#[cfg(test)]
mod tests {
    use std::fs;

    use skep_harness::{Api, Dockerd, Host, busybox_archive, until};

    const FILE: &str = "
services:
  web:
    build: .
    command: [busybox, httpd, -f, -h, /named]
    restart: always
    stop_signal: SIGKILL
    ports: ['8080:80']
    volumes: ['data:/named', './bound:/bound']
volumes: {data: }
";

    /// Whether Docker's container runs, and its restart policy.
    fn state(docker: &Api) -> String {
        let web = docker.get("/containers/shop-web-1/json").unwrap();
        format!(
            "{} {}",
            web["State"]["Running"],
            web["HostConfig"]["RestartPolicy"]["Name"].as_str().unwrap()
        )
    }

    #[test]
    fn a_project_moves_in_and_back_with_its_data_and_its_image() {
        let mut host = Host::started();
        let dockerd = Dockerd::beside(&host);
        let socket = format!("unix://{}", dockerd.socket().display());
        host.variable("DOCKER_HOST", &socket);
        let docker = Api::new(dockerd.socket());
        // There is no Dockerfile, so Skep can only copy it.
        docker
            .upload("/images/create?fromSrc=-&repo=shop-web&changes=VOLUME%20/anonymous", &busybox_archive())
            .unwrap();
        let dir = host.path("shop");
        fs::create_dir_all(&dir).unwrap();
        fs::write(dir.join("compose.yml"), FILE).unwrap();
        let compose = |line: &str| {
            host.docker(&dir, &Vec::from_iter(["compose"].into_iter().chain(line.split(' ')))).ok()
        };
        let skep = |line: &str| host.skep_at(&dir, line);
        compose("up -d");
        compose("exec -T web busybox touch /named/old /anonymous/old /bound/old");
        compose("exec -T web busybox chown -R 7:8 /named");

        compose("exec -T web sh -c busybox\tmkdir\t-p\t/named/mq/node@$HOSTNAME");
        assert!(skep(&format!("up --from-docker={socket}")).failed().contains("after its host name"));
        compose("exec -T web busybox rm -r /named/mq");

        assert!(skep("up -d").failed().contains("runs under Docker Compose, and writes to"));
        let plan = skep(&format!("up --from-docker={socket}"));
        for part in [
            "copy image shop-web",
            "volume shop_data",
            "/anonymous of shop_web.1",
            "bound in place",
            "--to-docker",
        ] {
            assert!(plan.out.contains(part), "{part}: {plan:?}");
        }
        assert!(plan.failed().contains("Nothing was moved"));
        let move_in = format!("up --yes --from-docker={socket}");
        assert!(
            skep(&format!("{move_in} --if-revision 9"))
                .failed()
                .contains("runs under Docker Compose, as before")
        );
        assert_eq!(state(&docker), "true always");

        compose("exec -T web busybox touch /anonymous/late");
        skep(&move_in).ok();
        assert_eq!(state(&docker), "false no");
        until("Skep has the port", || host.get(8080, "/old").ok().filter(|answer| answer.status == 200));
        assert_eq!(
            skep("exec web busybox stat -c %u:%g /named /named/old /anonymous/late /bound/old").ok(),
            "7:8\n7:8\n0:0\n0:0\n"
        );
        assert!(skep(&move_in).failed().contains("under Skep already"));
        fs::write(dir.join("Dockerfile"), "FROM shop-web\nRUN touch /rebuilt").unwrap();
        skep("up -d").ok();
        for place in ["named", "anonymous"] {
            skep(&format!("exec web busybox mv /{place}/old /{place}/new")).ok();
        }
        let has_old = |volume: &str| {
            let volume = docker.get(&format!("/volumes/{volume}")).unwrap();
            fs::exists(format!("{}/old", volume["Mountpoint"].as_str().unwrap())).unwrap()
        };
        assert!(has_old("shop_data"));

        let said = skep(&format!("down --yes --to-docker={socket}")).ok();
        compose(said.trim().rsplit_once("Now run: docker compose ").unwrap().1);
        assert_eq!(state(&docker), "true always");
        assert_eq!(
            compose("exec -T web busybox ls /rebuilt /anonymous /named"),
            "/rebuilt\n\n/anonymous:\nlate\nnew\n\n/named:\nnew\n"
        );
        assert!(has_old(said.split_whitespace().find(|word| word.starts_with("shop_data-before-")).unwrap()));
    }
}
