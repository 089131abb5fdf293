//! Tells a host from its copies.

use std::fs;
use std::path::Path;

use sha2::{Digest, Sha256};

use crate::volumes::inode_of;

/// A cloned virtual machine differs in at least the second.
const MACHINE: [&str; 2] = ["/etc/machine-id", "/sys/class/dmi/id/product_uuid"];

/// A hash of the machine and of a directory that lasts; 0 without the directory. Managers store the result, so the way
/// to it must not change. The number of the device is left out, because it can change with a reboot.
pub(crate) fn read_host_id(directory: &Path) -> u64 {
    let Some((inode, born)) = inode_of(directory) else { return 0 };
    let [machine, product] = MACHINE.map(|path| fs::read_to_string(path).unwrap_or_default().to_lowercase());
    let text = format!("{} {} {inode} {born}", machine.trim(), product.trim());
    Sha256::digest(text).iter().take(8).fold(0, |id, byte| (id << 8) | u64::from(*byte))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_id_stays_with_its_directory() {
        let [own, other] = [(); 2].map(|()| tempfile::tempdir().unwrap());
        let id = read_host_id(own.path());
        fs::write(own.path().join("file"), "rows").unwrap();
        assert_eq!(read_host_id(own.path()), id);
        assert_ne!(read_host_id(other.path()), id);
    }
}
