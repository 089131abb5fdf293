//! Parses sizes and numbers of CPUs.

/// Parses a size in bytes in Docker's format: `64m`, `1.5gb`, `512k` or `4096`. Units are powers of 1024.
///
/// # Errors
/// If the text is not a size, or does not fit in a signed 64-bit number.
pub fn parse_bytes(text: &str) -> Result<u64, String> {
    let wrong = || format!("'{text}' is not a size like 64m, 1g or 512k");
    let (number, unit) = split_unit(text);
    let scale: u128 = match unit.as_str() {
        "" | "b" => 1,
        "k" | "kb" | "kib" => 1 << 10,
        "m" | "mb" | "mib" => 1 << 20,
        "g" | "gb" | "gib" => 1 << 30,
        "t" | "tb" | "tib" => 1 << 40,
        _ => return Err(wrong()),
    };
    let bytes = decimal(number, scale).ok_or_else(wrong)?;
    // Docker's API uses signed numbers for sizes.
    i64::try_from(bytes)
        .ok()
        .and_then(|bytes| u64::try_from(bytes).ok())
        .ok_or_else(|| format!("'{text}' is too large"))
}

/// Parses a size in the options of logs and tmpfs, which has no fraction and is not zero: `512`, `10k`, `10m` or `1g`.
pub fn parse_whole_bytes(text: &str) -> Option<u64> {
    let lower = text.to_ascii_lowercase();
    let number = lower.trim_end_matches(|c: char| c.is_ascii_alphabetic());
    let factor: u64 = match lower.strip_prefix(number)? {
        "" | "b" => 1,
        "k" | "kb" => 1 << 10,
        "m" | "mb" => 1 << 20,
        "g" | "gb" => 1 << 30,
        _ => return None,
    };
    number.parse::<u64>().ok()?.checked_mul(factor).filter(|&bytes| bytes != 0)
}

/// Parses a size in a Dockerfile's `--mount`: `64m` or `1.5GiB`, up to petabytes.
pub fn parse_mount_bytes(text: &str) -> Option<u64> {
    let (number, unit) = split_unit(text);
    let unit = unit.trim_end_matches('b').trim_end_matches('i');
    let power = ["", "k", "m", "g", "t", "p"].iter().position(|known| *known == unit)?;
    u64::try_from(decimal(number, 1 << (10 * power))?).ok().filter(|bytes| *bytes < 9_000_000_000_000_000)
}

/// Parses a decimal number of CPUs. Returns nano-CPUs (billionths of a CPU).
///
/// # Errors
/// If the text is not a number, or too large.
pub fn parse_cpus(text: &str) -> Result<u64, String> {
    let nanos = decimal(text, 1_000_000_000)
        .ok_or_else(|| format!("'{text}' is not a number of CPUs like 0.5 or 2"))?;
    i64::try_from(nanos)
        .ok()
        .and_then(|nanos| u64::try_from(nanos).ok())
        .ok_or_else(|| format!("'{text}' is too many CPUs"))
}

/// The number, and its unit in lowercase.
fn split_unit(text: &str) -> (&str, String) {
    let end = text.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(text.len());
    let (number, unit) = text.split_at(end);
    (number, unit.trim_start().to_ascii_lowercase())
}

/// Multiplies a decimal number by a scale without rounding errors, and cuts off the fraction.
pub(super) fn decimal(number: &str, scale: u128) -> Option<u128> {
    let (whole, part) = number.split_once('.').unwrap_or((number, ""));
    let digits = |text: &str| text.chars().all(|c| c.is_ascii_digit());
    if (whole.is_empty() && part.is_empty()) || !digits(whole) || !digits(part) || part.len() > 18 {
        return None;
    }
    let value = |text: &str| if text.is_empty() { Some(0) } else { text.parse::<u128>().ok() };
    let denominator = 10_u128.checked_pow(u32::try_from(part.len()).ok()?)?;
    let fraction = value(part)?.checked_mul(scale)? / denominator;
    value(whole)?.checked_mul(scale)?.checked_add(fraction)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_and_cpus() {
        for (text, bytes) in [
            ("64m", 64 << 20),
            ("1.5gb", 3 << 29),
            ("512k", 512 << 10),
            ("4096", 4096),
            ("1b", 1),
            ("2G", 2 << 30),
        ] {
            assert_eq!(parse_bytes(text), Ok(bytes), "{text}");
        }
        for bad in ["", "m", "1x", "-1", "1.2.3k", "99999999999999999999t"] {
            assert!(parse_bytes(bad).is_err(), "{bad}");
        }
        assert_eq!(parse_cpus("0.5"), Ok(500_000_000));
        assert_eq!(parse_cpus("2"), Ok(2_000_000_000));
        assert!(parse_cpus("half").is_err());
    }
}
