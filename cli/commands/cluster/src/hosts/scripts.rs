//! The scripts that run on hosts. The first line of each file names its variables.

macro_rules! script {
    ($($file:literal),+) => { concat!(include_str!("scripts/common.sh"), $(include_str!(concat!("scripts/", $file))),+) };
    (text $text:literal) => { concat!(include_str!("scripts/common.sh"), $text) };
}

pub(crate) const LOGIN: &str = script!("login.sh");
pub(crate) const TRY_PASSWORD: &str = script!(text r#"printf '%s\n' "$password" | sudo -k -S -p '' true"#);
pub(crate) const SURVEY: &str = script!("survey.sh");
pub(crate) const DIAL: &str =
    script!(text r#"find_daemon; exec "$program" --context default system dial-stdio"#);

pub(crate) const STAGE: &str = script!("stage.sh");
pub(crate) const UNSTAGE: &str = script!(text r#"find_daemon; rm -f "$new" "$new.deb""#);
pub(crate) const KERNEL: &str = script!("kernel.sh");
pub(crate) const INSTALL: &str = script!("install.sh");
pub(crate) const NETWORK: &str = script!("network.sh");
pub(crate) const PATHS: &str =
    script!(text r#"find_daemon; find_tester; timeout 120 "$tester" try-paths $words 2>&1"#);
pub(crate) const RESTRICTED_PORTS: &str =
    script!(text r#"find_daemon; find_tester; timeout 120 "$tester" try-firewall $ports 2>&1 || true"#);
pub(crate) const GRANT: &str = script!("grant.sh");
pub(crate) const FIREWALL: &str = script!("firewall.sh");
pub(crate) const SWARM: &str = script!("swarm.sh");

pub(crate) const REPLACE: &str = script!("daemon.sh", "replace.sh");
pub(crate) const REVERT: &str = script!("daemon.sh", "revert.sh");
pub(crate) const FINISH: &str = script!("finish.sh");

/// The delay lets the answer arrive before sshd ends.
pub(crate) const REBOOT: &str =
    script!(text "quietly systemd-run --on-active=1 --timer-property=AccuracySec=100ms systemctl reboot");
pub(crate) const BOOT_ID: &str = script!(text r#"echo "boot=$(cat /proc/sys/kernel/random/boot_id)""#);

/// systemd's unit, as the packages have it.
pub(crate) const UNIT: &str = include_str!("../../../../../packaging/skep.service");
