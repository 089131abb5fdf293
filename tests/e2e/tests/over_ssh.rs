//! Tests `node add`, `up`, `swarm upgrade` and `node reboot`, from a laptop to servers with a real sshd.
//!
//! With `SKEP_TEST_EVERY_STEP=1`, as in `tests/long`, commands are also interrupted at each step, hosts have firewalls, and all
//! hosts reboot. With `SKEP_TEST_OLDER_BINARY`, the upgrade begins with that program.

#[cfg(test)]
mod adding;
#[cfg(test)]
mod deploying;
#[cfg(test)]
mod firewalld;
#[cfg(test)]
mod second_day;
#[cfg(test)]
mod site;
#[cfg(test)]
mod upgrading;
