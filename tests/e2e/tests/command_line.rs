//! Tests how people reach a daemon: without rights, from another host by ssh and TLS, by the name of a context, and with
//! the completion of their shell.

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::fd::AsRawFd;
    use std::os::unix::fs::PermissionsExt;
    use std::os::unix::process::CommandExt;
    use std::path::PathBuf;
    use std::process::{Command, Output, Stdio};

    use rcgen::{BasicConstraints, CertificateParams, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair};
    use skep_harness::{Host, skep_binary};

    const PORT: &str = "tcp://127.0.0.1:2376";

    #[test]
    fn a_daemon_is_reached_from_near_and_far() {
        let mut host = Host::new();
        let open = host.skep(&["daemon", "--host", PORT]).failed();
        assert!(open.contains("without TLS, everybody"), "{open}");
        let certificates = Certificates::new(&host);
        for flag in ["-H", PORT, "-H", &format!("unix://{}", host.socket().display())] {
            host.flag(flag);
        }
        for (flag, file) in [("--tlscacert", "ca.pem"), ("--tlscert", "cert.pem"), ("--tlskey", "key.pem")] {
            host.flag(flag);
            host.flag(&certificates.dir.join(file).display().to_string());
        }
        host.start();
        host.import_busybox("bb:1");
        host.skep(&["swarm", "init"]).ok();
        let create = "service create --quiet --name web --replicas 2 --stop-signal KILL --update-monitor 500ms bb:1 sh -c";
        let create: Vec<&str> = create.split(' ').chain(["echo hello; exec sleep 1000"]).collect();
        host.skep(&create).ok();

        strangers_are_told_how_to_be_let_in(&host);
        services_restart(&host);
        bash_completes(&host);
        ssh_leads_to_the_socket(&host);
        certificates_open_the_port(&host, &certificates);
        only_a_client_without_a_fast_curve_gets_a_slow_one(&host, &certificates);
        host.skep(&["service", "rm", "web"]).ok();
    }

    fn text(output: &Output) -> (String, String) {
        (
            String::from_utf8_lossy(&output.stdout).into_owned(),
            String::from_utf8_lossy(&output.stderr).into_owned(),
        )
    }

    fn strangers_are_told_how_to_be_let_in(host: &Host) {
        const NOBODY: u32 = 65534;
        // The checkout may be in a directory that only root can enter.
        let program = std::fs::File::open(skep_binary()).unwrap();
        let mut command = Command::new(format!("/proc/self/fd/{}", program.as_raw_fd()));
        command
            .arg("ps")
            .env("SKEP_HOST", format!("unix://{}", host.socket().display()))
            .uid(NOBODY)
            .gid(NOBODY);
        let (_, reported) = text(&command.current_dir("/").output().unwrap());
        assert!(
            reported.contains("Permission denied") && reported.contains("usermod -aG skep"),
            "{reported}"
        );
    }

    fn services_restart(host: &Host) {
        let tasks = || host.skep(&["service", "ps", "-q", "-f", "desired-state=running", "web"]).ok();
        let before = tasks();
        let shown = host.skep(&["service", "restart", "web"]).ok();
        assert!(shown.starts_with("web\n") && shown.contains("2/2"), "{shown}");
        let after = tasks();
        assert!(before.lines().count() == 2 && after.lines().count() == 2, "{before}{after}");
        assert!(before.lines().all(|task| !after.contains(task)), "{before}{after}");
        let missing = host.skep(&["service", "restart", "nothing"]).failed();
        assert!(missing.contains("no such service: nothing"), "{missing}");
    }

    fn bash_completes(host: &Host) {
        let dir = bin(host);
        let found = |line: &str| {
            let mut bash = Command::new("bash");
            let script = r#"source <(skep completion bash)
                COMP_LINE=$1 COMP_POINT=${#1}; _skep skep; printf '%s\n' "${COMPREPLY[@]}""#;
            bash.args(["-c", script, "bash", line]).env("PATH", format!("{}:/usr/bin:/bin", dir.display()));
            bash.env("SKEP_HOST", format!("unix://{}", host.socket().display()));
            let output = bash.output().unwrap();
            let (out, err) = text(&output);
            assert!(output.status.success() && err.is_empty(), "{err}");
            out
        };
        assert_eq!(found("skep service log"), "logs\n");
        assert_eq!(found("skep service logs w"), "web\n");
        assert_eq!(found("skep run --rm bb:"), "1\n", "bash has the part before the colon");
        let gone = found("skep -H unix:///nothing service logs w");
        assert_eq!(gone, "\n", "nothing is said where no daemon answers");
    }

    /// A directory with `skep` and an `ssh` that runs the command on this host.
    fn bin(host: &Host) -> PathBuf {
        let dir = host.path("bin");
        if !dir.exists() {
            fs::create_dir(&dir).unwrap();
            std::os::unix::fs::symlink(skep_binary(), dir.join("skep")).unwrap();
            let ssh = "#!/bin/sh\nwhile [ \"$1\" != -- ]; do shift; done\nshift 2\nexec sh -c \"$*\"\n";
            fs::write(dir.join("ssh"), ssh).unwrap();
            fs::set_permissions(dir.join("ssh"), fs::Permissions::from_mode(0o755)).unwrap();
        }
        dir
    }

    /// Runs `skep` as on a laptop: it has a home directory and an ssh, but no socket.
    fn on_laptop(host: &Host, words: &[&str], input: &str) -> (i32, String, String) {
        let home = host.path("laptop");
        fs::create_dir_all(&home).unwrap();
        fs::write(home.join("input"), input).unwrap();
        let mut command = host.command();
        command.args(words).env("HOME", &home);
        for variable in ["SKEP_HOST", "XDG_CONFIG_HOME", "XDG_RUNTIME_DIR"] {
            command.env_remove(variable);
        }
        command.env("PATH", format!("{}:/usr/bin:/bin", bin(host).display()));
        let input = fs::File::open(home.join("input")).unwrap();
        let output = command.stdin(Stdio::from(input)).output().unwrap();
        let (out, err) = text(&output);
        (output.status.code().unwrap(), out, err)
    }

    fn ssh_leads_to_the_socket(host: &Host) {
        let there = format!("ssh://ann@far{}", host.socket().display());
        let endpoint = format!("host={there}");
        let (code, _, err) = on_laptop(host, &["context", "create", "far", "--docker", &endpoint], "");
        assert_eq!(code, 0, "{err}");
        assert_eq!(on_laptop(host, &["context", "use", "far"], "").1, "far\n");
        let (_, services, err) = on_laptop(host, &["service", "ls", "--format", "{{.Name}}"], "");
        assert_eq!(services, "web\n", "{err}");
        // The command's input ends, and its output still arrives.
        let sorted = ["service", "exec", "-i", "web", "sh", "-c", "busybox sort; exit 3"];
        let much = "b\na\n".repeat(50_000);
        let (code, out, err) = on_laptop(host, &sorted, &much);
        assert_eq!((code, out.len(), out.starts_with("a\na\n")), (3, much.len(), true), "{err}");
        let (_, log, err) = on_laptop(host, &["service", "logs", "--raw", "web"], "");
        assert_eq!(log, "hello\nhello\nhello\nhello\n", "{err}");
        let (code, _, err) = on_laptop(host, &["-H", "ssh://far/no/socket", "ps"], "");
        assert!(code == 1 && err.contains("far") && err.contains("is it running"), "{err}");
    }

    fn certificates_open_the_port(host: &Host, certificates: &Certificates) {
        let dir = certificates.dir.display();
        let files = |cert: &str| {
            format!("host={PORT},ca={dir}/ca.pem,cert={dir}/{cert}.pem,key={dir}/{cert}-key.pem")
        };
        let (code, _, err) =
            on_laptop(host, &["context", "create", "port", "--docker", &files("client")], "");
        assert_eq!(code, 0, "{err}");
        let (_, out, err) = on_laptop(
            host,
            &["-c", "port", "service", "exec", "-i", "web", "sh", "-c", "busybox sort"],
            "b\na\n",
        );
        assert_eq!(out, "a\nb\n", "{err}");
        on_laptop(host, &["context", "create", "stranger", "--docker", &files("stranger")], "");
        let (code, out, err) = on_laptop(host, &["-c", "stranger", "ps"], "");
        assert!(code == 1 && out.is_empty() && err.contains("certificate"), "{err}");
        let (code, _, err) = on_laptop(host, &["-H", PORT, "ps"], "");
        assert!(code == 1 && err.contains("--tlscacert"), "{err}");
    }

    fn only_a_client_without_a_fast_curve_gets_a_slow_one(host: &Host, certificates: &Certificates) {
        for (offered, chosen) in [("X25519:P-256:P-384", "X25519"), ("P-384", "secp384r1")] {
            let mut openssl = Command::new("openssl");
            let connect = "s_client -connect 127.0.0.1:2376 -cert client.pem -key client-key.pem -groups";
            openssl.args(connect.split(' ')).arg(offered).current_dir(&certificates.dir);
            host.enter(&mut openssl);
            let (out, err) = text(&openssl.stdin(Stdio::null()).output().unwrap());
            let key = out.lines().find(|line| line.contains("Temp Key:")).unwrap_or_default();
            assert!(key.contains(chosen), "{offered}: {out}{err}");
        }
    }

    /// Certificates of a CA for the daemon and a client, and one of another CA.
    struct Certificates {
        dir: PathBuf,
    }

    impl Certificates {
        fn new(host: &Host) -> Self {
            let dir = host.path("certificates");
            fs::create_dir_all(&dir).unwrap();
            let write = |name: &str, text: String| fs::write(dir.join(name), text).unwrap();
            let ca = || {
                let mut params = CertificateParams::new(Vec::new()).unwrap();
                params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
                let key = KeyPair::generate().unwrap();
                (params.self_signed(&key).unwrap().pem(), Issuer::new(params, key))
            };
            let signed = |issuer: &Issuer<'_, KeyPair>, usage: ExtendedKeyUsagePurpose| {
                let mut params = CertificateParams::new(vec!["127.0.0.1".to_owned()]).unwrap();
                params.extended_key_usages = vec![usage];
                let key = KeyPair::generate().unwrap();
                (params.signed_by(&key, issuer).unwrap().pem(), key.serialize_pem())
            };
            let ((root, own), (_, other)) = (ca(), ca());
            write("ca.pem", root);
            for (issuer, usage, cert, key) in [
                (&own, ExtendedKeyUsagePurpose::ServerAuth, "cert.pem", "key.pem"),
                (&own, ExtendedKeyUsagePurpose::ClientAuth, "client.pem", "client-key.pem"),
                (&other, ExtendedKeyUsagePurpose::ClientAuth, "stranger.pem", "stranger-key.pem"),
            ] {
                let (certificate, private) = signed(issuer, usage);
                write(cert, certificate);
                write(key, private);
            }
            Self { dir }
        }
    }
}
