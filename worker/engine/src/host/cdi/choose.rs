//! Finds the full names of the devices that a user asked for. Does no I/O.

use skep_model::VendorDevice;

use super::error::CdiError;
use super::file::CdiFile;
use super::known::KnownDevices;

/// The class of graphics cards, whoever made them.
const GPU: &str = "gpu";
/// The name under which a file offers all of its devices.
const ALL: &str = "all";

/// The full names, each once.
///
/// # Errors
/// When a device is not there.
pub(super) fn full_names(wanted: &[VendorDevice], known: &KnownDevices) -> Result<Vec<String>, CdiError> {
    let mut names: Vec<String> = Vec::new();
    for device in wanted {
        let found = match device {
            VendorDevice::Named(name) => vec![name.clone()],
            VendorDevice::Gpu(name) => vec![format!("{}={name}", gpus(known)?.kind)],
            VendorDevice::Gpus(count) => cards(gpus(known)?, *count)?,
        };
        for name in found {
            known.find(&name)?;
            if !names.contains(&name) {
                names.push(name);
            }
        }
    }
    Ok(names)
}

/// The file of the node's graphics cards.
fn gpus(known: &KnownDevices) -> Result<&CdiFile, CdiError> {
    let is_gpu = |file: &&CdiFile| file.kind.split_once('/').is_some_and(|(_, class)| class == GPU);
    let files: Vec<&CdiFile> = known.kinds().filter(is_gpu).collect();
    match files.last() {
        Some(last) if files.iter().all(|file| file.kind == last.kind) => Ok(last),
        Some(_) => Err(CdiError::SeveralGpuKinds(files.iter().map(|file| file.kind.clone()).collect())),
        None => Err(CdiError::NoGpus),
    }
}

/// The first cards. Vendors list a card under its number, and often under other names too.
fn cards(file: &CdiFile, count: Option<u64>) -> Result<Vec<String>, CdiError> {
    let full = |name: &str| format!("{}={name}", file.kind);
    let is_number = |name: &str| name.chars().all(|c| c.is_ascii_digit());
    let names = || file.devices.iter().map(|device| device.name.as_str()).filter(|name| *name != ALL);
    let numbered = names().any(is_number);
    let cards: Vec<&str> = names().filter(|name| !numbered || is_number(name)).collect();
    match count {
        None if file.devices.iter().any(|device| device.name == ALL) => Ok(vec![full(ALL)]),
        None => Ok(cards.into_iter().map(full).collect()),
        Some(count) => match usize::try_from(count).ok().and_then(|count| cards.get(..count)) {
            Some(first) => Ok(first.iter().map(|name| full(name)).collect()),
            None => Err(CdiError::TooFewGpus { wanted: count, present: cards.len() }),
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file(devices: &str) -> CdiFile {
        CdiFile::read(&format!("cdiVersion: 0.6.0\nkind: vendor.com/gpu\ndevices: [{devices}]")).unwrap()
    }

    #[test]
    fn cards_are_counted_once() {
        let vendors = file("{name: '0'}, {name: GPU-7}, {name: '1'}, {name: all}");
        assert_eq!(cards(&vendors, None).unwrap(), ["vendor.com/gpu=all"]);
        assert_eq!(cards(&vendors, Some(2)).unwrap(), ["vendor.com/gpu=0", "vendor.com/gpu=1"]);
        assert_eq!(
            cards(&vendors, Some(3)).unwrap_err().to_string(),
            "3 graphics cards are wanted, and this node has 2"
        );
        let named = file("{name: a}, {name: b}");
        assert_eq!(cards(&named, None).unwrap(), ["vendor.com/gpu=a", "vendor.com/gpu=b"]);
    }
}
