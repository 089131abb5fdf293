//! Tests with real containers and a real keeper process. They need root and `/bin/busybox` (package
//! busybox-static).

#![expect(clippy::disallowed_methods, reason = "never simulated")]

#[cfg(test)]
mod advisories;
#[cfg(test)]
mod bench;
#[cfg(test)]
mod deadlines;
#[cfg(test)]
mod exec_ends;
#[cfg(test)]
mod first_process;
#[cfg(test)]
mod keeper;
#[cfg(test)]
mod limits;
#[cfg(test)]
mod neighbours;
#[cfg(test)]
mod oracle;
#[cfg(test)]
mod process;
#[cfg(test)]
mod rootfs;
#[cfg(test)]
mod stdio;
#[cfg(test)]
mod untrusted;
#[cfg(test)]
mod volumes;
#[cfg(test)]
mod world;
