//! What a process has used so far.

/// CPU time and memory of a process.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Usage {
    pub(crate) cpu_seconds: f64,
    pub(crate) resident_mib: u64,
    pub(crate) peak_mib: u64,
}

impl Usage {
    /// That of the process; zero if it has ended.
    pub(crate) fn of(pid: u32) -> Self {
        let read = |name: &str| std::fs::read_to_string(format!("/proc/{pid}/{name}")).unwrap_or_default();
        let stat = read("stat");
        let ticks = stat.rsplit(") ").next().unwrap_or_default().split_whitespace().skip(11).take(2);
        let ticks: f64 = ticks.filter_map(|field| field.parse::<f64>().ok()).sum();
        let status = read("status");
        let mib = |name: &str| {
            let line = status.lines().find_map(|line| line.strip_prefix(name));
            line.and_then(|line| line.split_whitespace().next()?.parse::<u64>().ok()).unwrap_or_default()
                / 1024
        };
        // Linux counts in hundredths of a second on every architecture.
        Self { cpu_seconds: ticks / 100.0, resident_mib: mib("VmRSS:"), peak_mib: mib("VmHWM:") }
    }
}
