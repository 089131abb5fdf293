//! Runs a node in a virtual machine with an older kernel than this machine's, and with cgroup v2 alone.

#[cfg(test)]
#[cfg(target_arch = "x86_64")]
mod tests {
    use std::process::Command;

    use skep_harness::{skep_binary, workspace};

    const START: &str = "
mkdir -p /tmp/image/bin; cd /tmp/image/bin; cp /bin/busybox .; printf hello > greeting
for name in sh cat httpd; do ln -s busybox $name; done
cd /; tar -C /tmp/image -cf /tmp/image.tar .
ip link add e0 type dummy; ip addr add 10.9.0.1/24 dev e0; ip link set e0 up
ip route add default dev e0
skep daemon >/tmp/log 2>&1 &
until grep -q 'the daemon is ready' /tmp/log; do kill -0 $! || { cat /tmp/log; exit 1; }; sleep 0.5; done
unshare -n sleep 1000 & HOLDER=$!
join() {
  ip link add v0 type veth; ip link set veth0 netns $HOLDER; ip addr add 10.8.0.1/24 dev v0; ip link set v0 up
  nsenter -t $HOLDER -n sh -c 'ip link set lo up; ip addr add 10.8.0.2/24 dev veth0; ip link set veth0 up; ip route add default via 10.8.0.1'
  nsenter -t $HOLDER -n skep daemon --data-root /tmp/data --exec-root /tmp/run --pidfile /tmp/other -H unix:///tmp/sock >/tmp/log2 2>&1 &
  until grep -q 'the daemon is ready' /tmp/log2; do kill -0 $! || { cat /tmp/log2 >&2; return; }; sleep 0.5; done
  skep -H unix:///tmp/sock swarm join --token $(skep swarm join-token -q worker) 10.9.0.1 2>&1
  for try in $(seq 60); do nsenter -t $HOLDER -n timeout 2 wget -q -O - http://127.0.0.1:8080/bin/greeting 2>&1 && break; sleep 0.5; done
}
";
    /// Commands in the machine, and what each prints.
    const CHECKS: [(&str, &str); 14] = [
        ("skep image import /tmp/image.tar busybox | grep -c sha256", "1"),
        ("skep swarm init --encrypt-networks 2>&1 | grep -c -e SWMTKN -e FAULT", "1"),
        ("skep run --rm --memory 32m busybox cat /sys/fs/cgroup/memory.max", "33554432"),
        ("skep run --rm --privileged busybox sh -c 'exit 7' || echo $?", "7"),
        // This kernel has AppArmor, but the machine has no program to load profiles.
        ("skep doctor | grep -c 'apparmor_parser is not installed'", "1"),
        (
            "skep service create -q --name web --replicas 2 --limit-pids 50 --stop-grace-period 1s -p 8080:80 busybox httpd -f -p 80 | grep -c .",
            "1",
        ),
        ("wget -q -O - http://127.0.0.1:8080/bin/greeting", "hello"),
        ("cat /sys/fs/cgroup/skep/*/*/pids.max | grep -c 50", "2"),
        // This kernel has WireGuard. A second node has no task, so its port leads to the first.
        ("join >/dev/null; nsenter -t $HOLDER -n wget -q -O - http://127.0.0.1:8080/bin/greeting", "hello"),
        ("grep -o 'skep-wg[a-z-]*' /proc/net/dev", "skep-wg-vx"),
        (
            "kill -9 $(cat /tmp/other); nsenter -t $HOLDER -n wget -q -O - http://127.0.0.1:8080/bin/greeting",
            "hello",
        ),
        ("skep service rm web >/dev/null; skep swarm leave --force >/dev/null; skep ps -aq | grep -c .", "0"),
        (
            "skep system purge --force >/dev/null; cat /proc/net/dev /proc/net/udp | grep -c -e skep-wg -e :12B6",
            "0",
        ),
        // An older kernel writes a line for every mount that it does not understand.
        ("busybox dmesg | grep -c 'overlayfs: unrecognized'", "0"),
    ];

    #[test]
    fn a_node_runs_on_an_older_kernel_with_cgroup_v2() {
        let checks = CHECKS.iter().enumerate();
        let checks =
            checks.map(|(number, (command, _))| format!("echo \"[{number}] $({{ {command}; }} 2>&1)\"\n"));
        let script = format!("{START}{}", checks.collect::<String>());
        let output =
            Command::new(workspace().join("tests/machine")).arg(script).arg(skep_binary()).output().unwrap();
        let text = [output.stdout, output.stderr].concat();
        let text = String::from_utf8_lossy(&text);
        for (number, (command, expected)) in CHECKS.iter().enumerate() {
            let line = format!("[{number}] {expected}\n");
            assert!(text.contains(&line), "{command}: not {expected}: {text}");
        }
    }
}
