//! The argument `[LOCAL:]REMOTE`.

use std::str::FromStr;

/// A local port, and the task's port that it leads to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Ports {
    /// 0 for any free one.
    pub(super) local: u16,
    pub(super) remote: u16,
}

impl FromStr for Ports {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (local, remote) = text.split_once(':').unwrap_or((text, text));
        match (if local.is_empty() { Ok(0) } else { local.parse() }, remote.parse()) {
            (Ok(local), Ok(remote @ 1..)) => Ok(Self { local, remote }),
            _ => Err("write PORT, LOCAL:REMOTE or :REMOTE, with TCP ports from 1 to 65535"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_local_port_is_the_same_another_or_any() {
        for (text, local) in [("80", 80), ("8080:80", 8080), (":80", 0), ("0:80", 0)] {
            assert_eq!(text.parse(), Ok(Ports { local, remote: 80 }));
        }
        for wrong in ["", ":", "0", "80:", "80:0", "65536", "http", "53/udp", "1:2:3", "-1:80"] {
            assert!(wrong.parse::<Ports>().is_err(), "{wrong}");
        }
    }
}
