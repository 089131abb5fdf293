//! Examples for the help of everyday commands.

/// Each command with its examples, both without the program's name.
pub(super) const EXAMPLES: &[(&str, &[&str])] = &[
    ("up", &["up", "up -f compose.yml -f production.yml --name shop"]),
    ("down", &["down", "down shop"]),
    ("why", &["why shop_web", "why shop_web.2"]),
    ("doctor", &["doctor", "doctor --repair"]),
    (
        "alert add",
        &[
            "alert add https://ntfy.sh/TOPIC",
            "alert add --name ops --format slack https://chat.example.com/hooks/TOKEN",
            "alert add --format heartbeat https://monitor.example.com/ping/TOKEN",
        ],
    ),
    ("alert silence", &["alert silence --for 2h node2", "alert silence --end node2"]),
    ("dashboard", &["dashboard --open", "-H ssh://ann@node1.example.com dashboard --read-only"]),
    ("top", &["top"]),
    ("logs", &["logs -f shop", "logs --since 10m shop_web", "logs --grep timeout --since 2d shop"]),
    ("exec", &["exec -it shop_db.1 sh"]),
    ("port-forward", &["port-forward shop_db 5432", "port-forward shop_web.2 8080:80 :9090"]),
    ("start", &["start shop"]),
    ("stop", &["stop shop_db"]),
    ("restart", &["restart shop_web"]),
    ("inspect", &["inspect --format '{{.Spec.Mode}}' shop_web"]),
    ("events", &["events --since 1h --filter type=service"]),
    ("run", &["run --rm -it alpine sh", "run -d --name web -p 8080:80 nginx"]),
    ("ps", &["ps -a"]),
    ("build", &["build -t shop/web:1.4 .", "build web"]),
    ("pull", &["pull nginx:1.27"]),
    ("push", &["push registry.example.com/shop/web:1.4"]),
    ("login", &["login -u ann registry.example.com"]),
    ("cp", &["cp web:/etc/nginx/nginx.conf ."]),
    ("daemon", &["daemon --label rack=7 --metrics-addr 127.0.0.1:9323"]),
    ("token create", &["token create ci --role deploy --stack shop --expires 90d"]),
    ("user add", &["user add ann --role view", "user add bob --role operate --stack 'shop*'"]),
    ("audit", &["audit --stack shop --since 24h", "audit --result denied --format json"]),
    (
        "stack allow",
        &["stack allow shop --bind /srv/media:ro --port 80", "stack allow shop --remove --port 80"],
    ),
    ("stack quota", &["stack quota 'pr-*' --memory 2G --cpus 1.5 --pids 2000", "stack quota shop --remove"]),
    ("completion", &["completion bash"]),
    (
        "stack deploy",
        &[
            "stack deploy -c compose.yml shop",
            "stack deploy -c compose.yml --with-registry-auth --prune shop",
        ],
    ),
    ("stack plan", &["stack plan -c compose.yml shop", "stack plan -c compose.yml --format json shop"]),
    ("stack history", &["stack history shop"]),
    ("stack diff", &["stack diff shop", "stack diff shop 6 7"]),
    ("stack rollback", &["stack rollback shop", "stack rollback --dry-run shop 6"]),
    ("route ls", &["route ls"]),
    ("route ca", &["route ca"]),
    ("route pause", &["route pause shop.example.com/api", "route pause shop_web"]),
    (
        "backup target add",
        &["backup target add s3://s3.eu-central-1.amazonaws.com/shop-backups --region eu-central-1"],
    ),
    ("backup now", &["backup now", "backup now shop_db"]),
    ("backup ls", &["backup ls shop_db"]),
    ("volume move", &["volume move shop_db node2"]),
    ("volume restore", &["volume restore shop_db", "volume restore --at 2h --as shop_db_old shop_db"]),
    ("node drain", &["node drain node2"]),
    ("job ls", &["job ls"]),
    ("job run", &["job run shop_report"]),
    ("job logs", &["job logs shop_report", "job logs shop_report 41"]),
    ("stack config", &["stack config", "stack config -c compose.yml -c production.yml"]),
    ("stack import", &["stack import --from unix:///var/run/docker.sock stacks"]),
    ("stack ls", &["stack ls"]),
    ("stack ps", &["stack ps --filter desired-state=running shop"]),
    ("stack services", &["stack services shop"]),
    ("stack rm", &["stack rm --detach=false shop"]),
    (
        "service create",
        &[
            "service create --name web --replicas 3 -p 8080:80 nginx",
            "service create --name migrate --mode replicated-job shop/web:1.4 ./migrate",
        ],
    ),
    (
        "service update",
        &[
            "service update --image shop/web:1.5 shop_web",
            "service update --env-add LOG=debug --update-order start-first shop_web",
        ],
    ),
    ("service rollback", &["service rollback shop_web"]),
    ("service restart", &["service restart shop_web"]),
    ("service scale", &["service scale shop_web=5 shop_worker=2"]),
    ("service ls", &["service ls --filter name=shop"]),
    ("service ps", &["service ps shop_web"]),
    ("service logs", &["service logs -f --tail 100 shop_web"]),
    ("service run", &["service run shop_web ./manage.py migrate"]),
    ("service exec", &["service exec shop_db pg_dump -U postgres shop"]),
    ("service cp", &["service cp shop_web:/etc/nginx/nginx.conf .", "service cp dump.sql shop_db.1:/tmp"]),
    ("service inspect", &["service inspect --pretty shop_web"]),
    ("service rm", &["service rm shop_web"]),
    ("service rebalance", &["service rebalance --dry-run"]),
    ("swarm init", &["swarm init --advertise-addr eth1"]),
    ("swarm join", &["swarm join --token SWMTKN-1-... 192.0.2.1:2377"]),
    ("swarm join-token", &["swarm join-token worker", "swarm join-token --rotate manager"]),
    ("swarm backup", &["swarm backup --images images.tar swarm.backup"]),
    ("swarm restore", &["swarm restore swarm.backup"]),
    ("swarm leave", &["swarm leave"]),
    ("swarm upgrade", &["swarm upgrade", "swarm upgrade --binary skep_1.2.0_amd64.deb --ssh root@host1"]),
    (
        "node add",
        &[
            "node add root@host1 root@host2 root@host3",
            "node add --name staging ann@host4",
            "node add --allow-clients 198.51.100.0/24",
        ],
    ),
    ("node reboot", &["node reboot --all", "node reboot host2"]),
    ("node ls", &["node ls --filter role=manager"]),
    ("node ps", &["node ps host2"]),
    ("node update", &["node update --availability drain host3", "node update --label-add zone=a host2"]),
    ("node promote", &["node promote host2 host3"]),
    ("node demote", &["node demote host3"]),
    ("node rm", &["node rm host3"]),
    ("secret create", &["secret create db_password ./password.txt"]),
    ("secret update", &["secret update --update-from ./new-password.txt db_password"]),
    ("config create", &["config create nginx.conf ./nginx.conf"]),
    ("config update", &["config update --update-from ./nginx.conf nginx.conf"]),
    (
        "network create",
        &["network create --attachable shared", "network create -o encrypted --internal backend"],
    ),
    ("volume ls", &["volume ls --swarm"]),
    ("context create", &["context create prod --docker host=ssh://ann@node1.example.com"]),
    ("system prune", &["system prune -a --filter until=168h"]),
];

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::EXAMPLES;
    use crate::cli::Cli;

    #[test]
    fn each_example_is_a_valid_use_of_its_command() {
        for (command, line) in
            EXAMPLES.iter().flat_map(|(command, lines)| lines.iter().map(move |line| (command, line)))
        {
            let words = skep_compose::split_command(&format!("skep {line}")).unwrap();
            let parsed =
                Cli::command().try_get_matches_from(words).unwrap_or_else(|error| panic!("{line}: {error}"));
            let path = std::iter::successors(parsed.subcommand(), |(_, inner)| inner.subcommand());
            assert_eq!(path.map(|(name, _)| name).collect::<Vec<_>>().join(" "), *command);
        }
    }
}
