//! Tests the package: it is installed, upgraded, removed and purged in a copy of this machine's system.

#[cfg(test)]
mod tests {
    use std::path::Path;
    use std::process::Command;

    use skep_harness::{skep_binary, workspace};

    /// Runs a script of `packaging`, and returns what it printed.
    fn run(script: &str, arguments: &[&str], packages: &Path) -> String {
        let mut command = Command::new(workspace().join("packaging").join(script));
        let ran = command.args(arguments).env("PACKAGES", packages).output().unwrap();
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        let (out, error) = (text(&ran.stdout), text(&ran.stderr));
        assert!(ran.status.success(), "packaging/{script}: {}\n{out}\n{error}", ran.status);
        out
    }

    #[test]
    fn the_package_installs_runs_upgrades_and_leaves_nothing() {
        let packages = tempfile::tempdir().unwrap();
        let binary = skep_binary().to_str().unwrap();
        let made = run("build", &["--binary", binary, "--quick"], packages.path());
        let package = made.lines().find(|line| line.ends_with(".deb")).unwrap();
        run("test", &[package], packages.path());
    }

    #[test]
    fn the_action_downloads_the_release_of_its_own_version() {
        let (directory, action) = (tempfile::tempdir().unwrap(), workspace().join("packaging/action"));
        let text = std::fs::read_to_string(action.join("action.yml")).unwrap();
        let releases = format!("file://{}", directory.path().display());
        let ran = Command::new("bash")
            .args(["-ec", text.split_once("run: |").unwrap().1])
            .env("GITHUB_ACTION_PATH", action)
            .env("RUNNER_TEMP", directory.path())
            .env("RELEASES", &releases)
            .output()
            .unwrap();
        let said = String::from_utf8_lossy(&ran.stderr);
        let wanted = format!("cannot download {releases}/v{}/SHA256SUMS", env!("CARGO_PKG_VERSION"));
        assert!(said.contains(&wanted), "{said}");
    }

    #[test]
    fn the_install_script_installs_only_what_fits_the_checksums() {
        let directory = tempfile::tempdir().unwrap();
        let shell = |script: &str| {
            let mut command = Command::new("sh");
            command
                .args(["-ec", script])
                .current_dir(&directory)
                .env("SCRIPT", workspace().join("packaging/install.sh"));
            let ran = command
                .env("SKEP_DOWNLOAD_URL", format!("file://{}", directory.path().display()))
                .output()
                .unwrap();
            (ran.status.success(), String::from_utf8_lossy(&[ran.stdout, ran.stderr].concat()).into_owned())
        };
        let release = |version: u32| {
            format!(
                "rm -f *.tar.gz; mkdir -p top/usr/bin; printf '#!/bin/sh\\necho {version}\\n' | tee top/usr/bin/skep > top/skep; chmod +x top/skep
                for name in client-{version}-linux-amd64 client-{version}-linux-arm64 {version}-x86_64 {version}-aarch64; do tar -czf skep-$name.tar.gz top; done
                sha256sum *.tar.gz > SHA256SUMS"
            )
        };
        let install = r#"sh "$SCRIPT" --prefix "$PWD/my tools""#;
        let installed =
            || shell("'my tools/bin/skep'; ls 'my tools/lib' 'my tools/lib/skep' | grep -c ^skep").1;
        assert!(shell(&format!("{}; {install}", release(1))).0);
        assert_eq!(installed(), "1\n4\n");
        let (is_ok, said) = shell(&format!("{}; echo >> skep-2-aarch64.tar.gz; {install}", release(2)));
        assert!(!is_ok && said.contains("skep-2-aarch64.tar.gz does not have the checksum"), "{said}");
        assert_eq!(installed(), "1\n4\n");
        assert!(shell(&format!("{install} --client-only")).0);
        assert_eq!(installed(), "2\n2\n");
    }
}
