//! The part of the table that runs with all other tests. firewalld would cost a minute more.

use crate::checks::Check::{Apparmor, Build, Exec, Journald, Limits, Networks, Privileged, Pull, Purge};
use crate::system::System::Debian13;
use crate::variant::Variant::{NoMemoryController, Ufw};
use crate::{Lab, Row, Table};

#[test]
fn the_package_works_on_two_debian_hosts() {
    let row = Row {
        name: "short",
        hosts: &[(Debian13, Ufw), (Debian13, NoMemoryController)],
        checks: &[Pull, Networks, Privileged, Limits, Build, Exec, Journald, Apparmor, Purge],
    };
    let mut table = Table::default();
    row.run(&Lab::start(), &[], false, &mut table);
    assert!(table.has_passed(), "{table}");
}
