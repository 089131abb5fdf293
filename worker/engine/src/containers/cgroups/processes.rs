//! Lists the processes of a container, as `ps -ef` does.

use std::fs;
use std::path::Path;

use nix::unistd::{SysconfVar, sysconf};

use super::usage::UsageMeter;
use crate::containers::model::state::Phase;
use crate::error::EngineError;

/// The columns of a list of processes.
pub const PROCESS_TITLES: [&str; 8] = ["UID", "PID", "PPID", "C", "STIME", "TTY", "TIME", "CMD"];

impl UsageMeter {
    /// The processes of a container, with the columns of [`PROCESS_TITLES`].
    ///
    /// # Errors
    /// When there is no such container, or it does not run.
    pub async fn processes(&self, reference: &str) -> Result<Vec<Vec<String>>, EngineError> {
        let container = self.table.find(reference)?;
        let id = &container.info.id;
        if container.state.get().phase != Phase::Running {
            return Err(EngineError::State(format!("container {id} is not running")));
        }
        let id = id.clone();
        self.env.spawn_blocking("processes", move || rows(&id)).await?
    }
}

fn rows(container: &str) -> Result<Vec<Vec<String>>, EngineError> {
    let all = fs::read_dir("/proc").map_err(EngineError::file("read /proc"))?;
    let mut rows: Vec<(u32, Vec<String>)> = all
        .flatten()
        .filter_map(|entry| entry.file_name().to_str()?.parse().ok())
        .filter_map(|pid: u32| Some((pid, row(pid, container)?)))
        .collect();
    rows.sort_by_key(|(pid, _)| *pid);
    Ok(rows.into_iter().map(|(_, row)| row).collect())
}

/// A process, if it belongs to the container. One that ends meanwhile is left out.
fn row(pid: u32, container: &str) -> Option<Vec<String>> {
    let dir = Path::new("/proc").join(pid.to_string());
    let read = |name: &str| fs::read_to_string(dir.join(name)).ok();
    if !read("cgroup")?.contains(container) {
        return None;
    }
    let (status, stat) = (read("status")?, read("stat")?);
    let uid: u32 =
        status.lines().find_map(|line| line.strip_prefix("Uid:"))?.split_whitespace().next()?.parse().ok()?;
    let user = user_name(&fs::read_to_string("/etc/passwd").unwrap_or_default(), uid);
    // The name in brackets may hold blanks. What follows is the state, the parent, and so on.
    let fields: Vec<&str> = stat.rsplit_once(')')?.1.split_whitespace().collect();
    let ticks = |index: usize| fields.get(index)?.parse::<u64>().ok();
    let each = sysconf(SysconfVar::CLK_TCK).ok().flatten().and_then(|ticks| u64::try_from(ticks).ok())?;
    let seconds = (ticks(11)? + ticks(12)?) / each.max(1);
    let command = read("cmdline")?.replace('\0', " ");
    let name = || {
        stat.split_once('(').and_then(|(_, rest)| rest.rsplit_once(')')).map(|(name, _)| format!("[{name}]"))
    };
    Some(vec![
        user,
        pid.to_string(),
        (*fields.get(1)?).to_owned(),
        "0".to_owned(),
        started(ticks(19)? / each.max(1)),
        if fields.get(4) == Some(&"0") { "?".to_owned() } else { "pts/0".to_owned() },
        format!("{:02}:{:02}:{:02}", seconds / 3600, seconds / 60 % 60, seconds % 60),
        if command.trim().is_empty() { name()? } else { command.trim_end().to_owned() },
    ])
}

/// A user's name in the text of `/etc/passwd`, or else its number. The C library's function would load the host's
/// NSS modules, which a static program does not survive.
fn user_name(passwd: &str, uid: u32) -> String {
    let number = uid.to_string();
    let line = passwd.lines().find(|line| line.split(':').nth(2) == Some(number.as_str()));
    line.and_then(|line| line.split(':').next()).map_or(number, str::to_owned)
}

/// The time of day at which a process started, from the seconds since the start of the machine.
fn started(after_boot: u64) -> String {
    let stat = fs::read_to_string("/proc/stat").unwrap_or_default();
    let boot = stat.lines().find_map(|line| line.strip_prefix("btime ")?.trim().parse::<i64>().ok());
    let at = boot.unwrap_or_default().saturating_add_unsigned(after_boot);
    let time =
        jiff::Timestamp::from_second(at).unwrap_or_default().to_zoned_datetime(jiff::tz::TimeZone::system());
    time.strftime("%H:%M").to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_process_is_shown_with_its_columns() {
        let own = std::process::id();
        let row = row(own, "").unwrap();
        assert_eq!(row.len(), PROCESS_TITLES.len());
        assert_eq!(row[1], own.to_string());
        assert!(!row[7].is_empty() && row[4].len() == 5, "{row:?}");
        assert_eq!(super::row(own, "no such group"), None);
    }

    #[test]
    fn a_user_without_a_name_is_shown_as_a_number() {
        let passwd = "root:x:0:0::/root:/bin/sh\nbroken\nweb:x:33:999::/:\n";
        assert_eq!([0, 33, 999].map(|uid| user_name(passwd, uid)), ["root", "web", "999"]);
    }
}
