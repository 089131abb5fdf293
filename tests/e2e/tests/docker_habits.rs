//! Tests what Docker accepts and its users count on: mounts, ports, names and streams.

#[cfg(test)]
mod tests {
    use std::io::{Read, Write};
    use std::os::unix::fs::MetadataExt;
    use std::os::unix::net::UnixStream;

    use serde_json::{Value, json};
    use skep_harness::{Api, Connection, Host, until};

    fn node() -> Host {
        let host = Host::started();
        host.import_busybox("busybox");
        host
    }

    /// Runs `skep` with these words, and then a script for the shell if there is one.
    fn run(host: &Host, words: &str, script: &str) -> String {
        let shell = ["sh", "-c", script].into_iter().filter(|_| !script.is_empty());
        host.skep(&words.split(' ').chain(shell).collect::<Vec<_>>()).ok()
    }

    #[test]
    fn everyday_mounts_work() {
        let host = node();
        let new = host.path("new/deep");
        run(&host, &format!("run --rm -v {}:/d:Z,cached busybox", new.display()), "echo kept > /d/file");
        assert_eq!(std::fs::read_to_string(new.join("file")).unwrap(), "kept\n");
        let long = format!("type=bind,source={},target=/d", host.path("missing").display());
        assert!(
            host.skep(&["run", "--rm", "--mount", &long, "busybox", "true"])
                .failed()
                .contains("does not exist")
        );
        let script = "busybox cp /bin/busybox /run/echo && /run/echo runs && busybox stat -c %u /run";
        assert_eq!(
            run(&host, "run --rm -u 5 --tmpfs /run:exec,uid=5,mode=700,noatime busybox", script),
            "runs\n5\n"
        );

        run(&host, "run --name tools busybox", "echo tool > /data/one; busybox ln /data/one /data/two");
        run(&host, "commit tools tools", "");
        let mounts = "--mount type=image,source=tools,target=/all --mount type=image,source=tools,target=/one,image-subpath=data/one";
        let script = "cat /all/data/two /one; ! busybox touch /all/new";
        assert_eq!(run(&host, &format!("run --name user {mounts} busybox"), script), "tool\ntool\n");
        assert!(host.skep(&["rmi", "tools"]).failed().contains("container"));
        run(&host, &format!("cp tools:/data {}", host.path("copy").display()), "");
        assert_eq!(std::fs::metadata(host.path("copy/two")).unwrap().nlink(), 2);
    }

    #[test]
    fn ports_come_from_ranges_and_open_on_ipv6_addresses() {
        let mut host = node();
        let api = Api::new(host.socket());
        let range = json!({ "Image": "skep/whoami", "HostConfig": { "PortBindings": { "80/tcp": [{ "HostPort": "9010-9011" }] } } });
        std::thread::scope(|scope| {
            for name in ["one", "two"] {
                let (api, range) = (api.again(), &range);
                scope.spawn(move || {
                    api.post(&format!("/containers/create?name={name}"), range).unwrap();
                    api.post(&format!("/containers/{name}/start"), &Value::Null).unwrap();
                });
            }
        });
        for port in [9010, 9011] {
            until("the port answers", || host.get(port, "/").ok());
        }
        api.post("/containers/create?name=three", &range).unwrap();
        assert!(host.skep(&["start", "three"]).failed().contains("9011/tcp"));

        run(&host, "run -d --name six -p [::1]:9005:80 skep/whoami", "");
        let ask = |host: &Host| {
            Connection::open(&host.namespaces().host(), "[::1]:9005".parse().unwrap())?.get("/")
        };
        until("the port answers", || ask(&host).ok());
        run(&host, "restart -t 0 six", "");
        host.kill_daemon();
        host.start();
        until("the port answers again", || ask(&host).ok());
        run(&host, "rm -f six", "");
        assert!(ask(&host).is_err());
    }

    #[test]
    fn names_resolve_with_their_network_and_after_a_rename() {
        let host = node();
        let long = "x".repeat(76);
        run(&host, "network create -o com.docker.network.driver.mtu=1400 my.net", "");
        run(&host, "run -d --name old --network my.net --network-alias a -h a_b busybox sleep 600", "");
        run(&host, &format!("run -d --name {long} --network my.net busybox sleep 600"), "");
        let shown = |name: &str, field: &str| {
            let container = Api::new(host.socket()).get(&format!("/containers/{name}/json")).unwrap();
            container["NetworkSettings"]["Networks"]["my.net"][field].as_str().unwrap().to_owned()
        };
        let address = shown("old", "IPAddress");
        let found = |name: &str| {
            host.skep(&["exec", &long, "nslookup", "-type=a", name]).out.contains(address.as_str())
        };
        assert!(found("old") && found("old.my.net") && found("a.my.net") && found("a_b"));
        run(&host, "rename old new", "");
        assert!(found("new") && found("a") && !found("old"));
        assert!(run(&host, &format!("exec {long} nslookup {}", address.as_str()), "").contains("new.my.net"));
        assert_eq!(run(&host, "exec new cat /sys/class/net/eth0/mtu", ""), "1400\n");
        let mac = shown("new", "MacAddress");
        assert_eq!(run(&host, "exec new cat /sys/class/net/eth0/address", "").trim(), mac);
    }

    #[test]
    fn the_log_and_the_attached_stream_meet_without_a_gap() {
        let host = node();
        let api = Api::new(host.socket());
        // It writes numbers without line breaks, until the client has attached and typed.
        let script = "(n=0; while [ ! -e /stop ]; do echo -n \"$n \"; n=$((n+1)); done) & read line; echo > /stop; wait; echo $line";
        run(&host, "run -d -i --name counter busybox", script);
        until("the log has begun", || (!run(&host, "logs counter", "").is_empty()).then_some(()));
        let (_, mut stream) = api
            .take_over("/containers/counter/attach?logs=1&stream=1&stdin=1&stdout=1", &Value::Null)
            .unwrap();
        stream.get_mut().write_all(b"end\n").unwrap();
        let (mut header, mut text) = ([0; 8], String::new());
        while stream.read_exact(&mut header).is_ok() {
            let length = u32::from_be_bytes(header[4..].try_into().unwrap());
            stream.by_ref().take(length.into()).read_to_string(&mut text).unwrap();
        }
        let numbers: Vec<&str> = text.strip_suffix(" end\n").unwrap().split(' ').collect();
        assert_eq!(numbers.iter().enumerate().find(|(at, number)| at.to_string() != **number), None);
    }

    #[test]
    fn keys_detach_from_a_terminal_and_leave_it_running() {
        let host = node();
        let api = Api::new(host.socket());
        run(&host, "run -d -i -t --name shell busybox cat", "");
        let exec = json!({ "Cmd": ["cat"], "Tty": true, "AttachStdin": true, "AttachStdout": true, "DetachKeys": "ctrl-x" });
        let exec =
            format!("/exec/{}", api.post("/containers/shell/exec", &exec).unwrap()["Id"].as_str().unwrap());
        let attach = "/containers/shell/attach?stream=1&stdin=1&stdout=1".to_owned();
        for (path, keys) in [(format!("{exec}/start"), &[24][..]), (attach, &[16, 17])] {
            let body = if path.ends_with("start") { json!({ "Tty": true }) } else { Value::Null };
            let (_, mut stream) = api.take_over(&path, &body).unwrap();
            stream.get_mut().write_all(keys).unwrap();
            assert_eq!(stream.read_to_end(&mut Vec::new()).unwrap(), 0);
        }
        assert_eq!(api.get(&format!("{exec}/json")).unwrap()["Running"], true);
        assert_eq!(api.get("/containers/shell/json").unwrap()["State"]["Running"], true);
    }

    #[test]
    fn clients_that_stall_hold_up_nobody() {
        let host = node();
        run(
            &host,
            "run -d --name big busybox",
            "busybox head -c 4000000 /dev/zero > /data/big; echo ready; sleep 600",
        );
        until("the file is there", || run(&host, "logs big", "").contains("ready").then_some(()));
        let send = |request: &str| {
            let mut stream = UnixStream::connect(host.socket()).unwrap();
            stream.write_all(request.as_bytes()).unwrap();
            stream
        };
        let upload = "HTTP/1.1\r\nHost: x\r\nContent-Length: 9999\r\n\r\nbegun";
        // Each kind alone is more than the daemon has threads for blocking work.
        let mut stalled = Vec::new();
        for _ in 0..17 {
            let mut export = send("GET /containers/big/export HTTP/1.1\r\nHost: x\r\n\r\n");
            export.set_read_timeout(Some(std::time::Duration::from_secs(60))).unwrap();
            export.read_exact(&mut [0; 1024]).unwrap();
            stalled.extend([export, send(&format!("PUT /containers/big/archive?path=/tmp {upload}"))]);
            stalled.push(send(&format!("POST /images/load {upload}")));
        }
        assert_eq!(run(&host, "run --rm busybox echo served", ""), "served\n");
    }

    #[test]
    fn a_container_that_ends_is_committed_all_the_same() {
        let host = node();
        let api = Api::new(host.socket());
        for round in 0..12 {
            let body = json!({ "Image": "busybox", "Cmd": ["sleep", format!("0.00{}", round % 6)], "NetworkDisabled": true });
            api.post(&format!("/containers/create?name=c{round}"), &body).unwrap();
            api.post(&format!("/containers/c{round}/start"), &Value::Null).unwrap();
            api.post(&format!("/commit?container=c{round}&repo=made"), &json!({ "Env": ["A=it's $B"] }))
                .unwrap();
        }
        assert_eq!(run(&host, "run --rm made", "echo $A"), "it's $B\n");
    }

    #[test]
    fn a_task_has_the_settings_of_a_standalone_container() {
        let host = node();
        run(&host, "swarm init", "");
        let script = "busybox grep Cpus_allowed_list /proc/1/status; cat /proc/sys/kernel/domainname; \
                      busybox cp /bin/busybox /run/echo; /run/echo runs; sleep 600";
        let container = json!({ "Image": "busybox", "Command": ["sh", "-c", script],
            "HostConfig": { "CpusetCpus": "0", "Domainname": "example.com" },
            "Mounts": [{ "Type": "tmpfs", "Target": "/run", "TmpfsOptions": { "Options": [["exec"]] } }] });
        let spec = json!({ "Name": "pinned", "TaskTemplate": { "ContainerSpec": container } });
        let api = Api::new(host.socket());
        until("the swarm has the newest format", || api.post("/services/create", &spec).ok());
        let log = || run(&host, "service logs --raw pinned", "");
        assert_eq!(
            until("the task has run", || Some(log()).filter(|log| log.contains("runs"))),
            "Cpus_allowed_list:\t0\nexample.com\nruns\n"
        );
    }
}
