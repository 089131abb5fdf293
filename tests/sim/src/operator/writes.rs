//! The commands that the operator draws from. A test compares them with the routes of the API.

/// Declares the commands, each with its weight and the routes that it stands for.
macro_rules! verbs {
    ($($verb:ident $weight:literal $($route:literal)*;)+) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub(super) enum Verb { $($verb),+ }

        pub(super) const WEIGHTS: &[(Verb, usize)] = &[$((Verb::$verb, $weight)),+];
        #[cfg(test)]
        const DRAWN: &[&str] = &[$($($route,)*)+];
    };
}

verbs! {
    Deploy 22 "PUT /stacks/{name}";
    StackRm 2 "DELETE /stacks/{name}";
    Rollback 4 "POST /stacks/{name}/rollback";
    Scale 5 "POST /services/{id}/update" "POST /services/{id}/stop";
    Service 4 "POST /services/create" "DELETE /services/{id}" "POST /services/{id}/rebalance";
    Pause 2 "POST /stacks/{name}/pause" "POST /stacks/{name}/resume" "POST /services/{id}/pause"
        "POST /services/{id}/resume" "POST /services/{id}/promote";
    Job 4 "POST /jobs/{id}/run" "POST /jobs/{id}/stop";
    Secret 2 "POST /secrets/create" "DELETE /secrets/{id}" "POST /secrets/{id}/update" "POST /secrets/{id}/rotate"
        "POST /secrets/{id}/purge" "POST /configs/create" "DELETE /configs/{id}" "POST /configs/{id}/update"
        "POST /configs/{id}/rotate" "POST /configs/{id}/purge";
    Network 1 "POST /networks/create" "DELETE /networks/{id}" "POST /networks/prune";
    Swarm 1 "POST /swarm/update" "POST /stacks/{name}/grants";
    Target 2 "POST /backups/targets" "DELETE /backups/targets/{name}" "POST /backups/targets/{name}/backup"
        "POST /backups/targets/{name}/pause" "POST /backups/targets/{name}/resume";
    Drain 8 "POST /nodes/{id}/update" "POST /nodes/{id}/drain";
    NodeRm 4 "DELETE /nodes/{id}";
    Rejoin 4 "POST /swarm/leave" "POST /swarm/join";
    Restart 2 "POST /system/restart";
    Outage 5;
    Reboot 4 "POST /system/drain";
    Move 6 "POST /swarm/volumes/{name}/move";
    Failover 5 "POST /swarm/volumes/{name}/failover" "POST /swarm/volumes/{name}/recover";
    Restore 6 "POST /swarm/volumes/{name}/restore";
    Backup 6 "POST /swarm/volumes/{name}/backup";
    Cancel 2 "POST /swarm/volumes/{name}/cancel";
    Volume 5 "POST /volumes/create" "DELETE /volumes/{name}" "DELETE /swarm/volumes/{name}";
    Rename 2 "POST /volumes/{name}/rename" "POST /swarm/volumes/{name}/rename";
    // From here on, the commands about the shop.
    Release 10;
    Undo 4;
    Resize 5;
    Renew 3;
    Rotate 2;
    Steer 4 "POST /services/{id}/run" "POST /tasks/{id}/stop";
    Suspend 2 "POST /routes/pause" "POST /routes/resume";
}

#[cfg(test)]
mod tests {
    use super::DRAWN;

    /// The beginnings of the paths that concern one node, not the swarm.
    const LOCAL: [&str; 8] =
        ["/containers/", "/images/", "/exec/", "/build", "/commit", "/auth", "/grpc", "/session"];
    const NOT_DRAWN: &[(&str, &[&str])] = &[
        (
            "changes nothing in the swarm's state",
            &[
                "POST /plan/services/{id}/update",
                "DELETE /plan/services/{id}",
                "DELETE /plan/stacks/{name}",
                "POST /plan/nodes/{id}/drain",
                "POST /plan/nodes/{id}/update",
                "DELETE /plan/nodes/{id}",
                "POST /stacks/{name}/plan",
                "POST /stacks/{name}/files",
                "POST /stacks/{name}/paths",
                "POST /stacks/{name}/volumes/plan",
                "POST /doctor",
                "POST /jobs/{id}/pull",
                "POST /tasks/{id}/exec",
                "POST /tasks/{id}/forward",
                "PUT /tasks/{id}/archive",
                "POST /swarm/unlock",
            ],
        ),
        (
            "may go back to an older state, which ends the ledger's promises; the nemesis and `disasters` do it",
            &["POST /swarm/init", "POST /swarm/restore"],
        ),
        (
            "needs the root certificate, whose signatures are random; the scenario `tokens` writes tokens directly",
            &[
                "POST /users",
                "DELETE /users/{name}",
                "POST /tokens",
                "DELETE /tokens/{name}",
                "POST /swarm/jointokens",
            ],
        ),
        (
            "concerns alerts, which only a manager with a port sends, and no planner reads",
            &[
                "POST /alerts/receivers",
                "DELETE /alerts/receivers/{name}",
                "POST /alerts/receivers/{name}/test",
                "POST /alerts/silences",
            ],
        ),
        (
            "needs a disk that was rolled back; the scenario `disasters` draws it",
            &["POST /swarm/volumes/{name}/keep"],
        ),
        ("needs certificates", &["POST /routes/renew"]),
        (
            "works on real repositories",
            &["DELETE /backups/{id}", "POST /backups/verify", "POST /backups/unlock"],
        ),
        (
            "is carried out by the real engine",
            &[
                "POST /networks/{id}/connect",
                "POST /networks/{id}/disconnect",
                "POST /quotas",
                "POST /stacks/{name}/volumes/remove",
                "POST /tasks/{id}/attach",
                "POST /volumes/prune",
            ],
        ),
    ];

    #[test]
    fn each_write_of_the_api_is_drawn_or_listed_with_a_reason() {
        let routes = include_str!("../../../../node/api/src/server/router.rs").lines().filter_map(|line| {
            let (method, path) = line.trim().split_once("\" => ")?.0.split_once(" \"")?;
            let is_write =
                !["GET", "HEAD"].contains(&method) && !LOCAL.iter().any(|start| path.starts_with(start));
            is_write.then(|| format!("{method} {path}"))
        });
        let mut routes: Vec<String> = routes.collect();
        let mut known: Vec<&str> =
            DRAWN.iter().chain(NOT_DRAWN.iter().flat_map(|row| row.1)).copied().collect();
        routes.sort();
        known.sort_unstable();
        assert_eq!(routes, known);
    }
}
