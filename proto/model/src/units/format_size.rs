//! Formats sizes in bytes.

/// Formats bytes in powers of 1000 with up to three digits, as Docker shows image sizes: `1.24MB`.
pub fn decimal_size(bytes: u64) -> String {
    scaled(bytes, 1000.0, &["B", "kB", "MB", "GB", "TB", "PB", "EB"], 3)
}

/// Formats bytes in powers of 1024 with up to four digits, as Docker shows memory: `7.629GiB`.
pub fn binary_size(bytes: u64) -> String {
    scaled(bytes, 1024.0, &["B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"], 4)
}

/// Formats bytes with a fixed number of decimal places, so that a progress bar does not jump: `12.0MB`.
pub fn progress_size(bytes: u64) -> String {
    match bytes {
        0..1_000 => format!("{bytes}B"),
        1_000..1_000_000 => format!("{:.1}kB", bytes as f64 / 1e3),
        1_000_000..1_000_000_000 => format!("{:.1}MB", bytes as f64 / 1e6),
        _ => format!("{:.2}GB", bytes as f64 / 1e9),
    }
}

/// Formats an amount of memory for a sentence, rounded down to tenths: `512 MiB`, `1.5 GiB`.
pub fn memory_size(bytes: u64) -> String {
    let (unit, word) = if bytes >= 1 << 30 { (1 << 30, "GiB") } else { (1 << 20, "MiB") };
    let tenths = u128::from(bytes) * 10 / unit;
    match tenths % 10 {
        0 => format!("{} {word}", tenths / 10),
        tenth => format!("{}.{tenth} {word}", tenths / 10),
    }
}

/// Formats bytes for a stack file, with the largest unit that gives a whole number: `64M`.
pub fn exact_size(bytes: impl Into<i128>) -> String {
    let bytes: i128 = bytes.into();
    for (bits, unit) in [(30, 'G'), (20, 'M'), (10, 'K')] {
        if bytes != 0 && bytes.trailing_zeros() >= bits {
            return format!("{}{unit}", bytes >> bits);
        }
    }
    bytes.to_string()
}

#[expect(clippy::cast_precision_loss, reason = "three or four digits are shown")]
fn scaled(bytes: u64, base: f64, units: &[&'static str], digits: usize) -> String {
    let mut amount = bytes as f64;
    let mut unit = "";
    for (index, name) in units.iter().enumerate() {
        unit = name;
        if amount < base || index + 1 == units.len() {
            break;
        }
        amount /= base;
    }
    let whole = format!("{amount:.0}").len();
    let text = format!("{amount:.places$}", places = digits.saturating_sub(whole));
    let text = if text.contains('.') { text.trim_end_matches('0').trim_end_matches('.') } else { &text };
    format!("{text}{unit}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_are_dockers() {
        for (bytes, wanted) in [
            (0, "0B"),
            (999, "999B"),
            (1000, "1kB"),
            (1_240_000, "1.24MB"),
            (133_000_000, "133MB"),
            (20_500_000_000, "20.5GB"),
        ] {
            assert_eq!(decimal_size(bytes), wanted);
        }
        for (bytes, wanted) in [(1024, "1KiB"), (8_191_475_712, "7.629GiB"), (1 << 30, "1GiB")] {
            assert_eq!(binary_size(bytes), wanted);
        }
    }
}
