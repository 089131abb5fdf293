//! Platforms, and how well an image's version fits a machine.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::TransferError;

/// The platform for which an image was built, written as in image indexes: `linux/arm/v7`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Platform {
    /// The operating system.
    pub os: String,
    /// The processor architecture, with Go's name for it (`GOARCH`).
    pub architecture: String,
    /// The version of the architecture, such as `v7`. Empty if it does not matter.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub variant: String,
}

impl Platform {
    /// The platform of this machine.
    pub(crate) fn of_machine() -> Self {
        Self {
            os: "linux".into(),
            architecture: architecture(std::env::consts::ARCH),
            variant: String::new(),
        }
    }

    /// The 32-bit platform whose programs this 64-bit one runs, too.
    pub fn narrow(&self) -> Option<Self> {
        let (architecture, variant) = match self.architecture.as_str() {
            "amd64" => ("386", ""),
            "arm64" => ("arm", "v8"),
            _ => return None,
        };
        Some(Self { os: self.os.clone(), architecture: architecture.into(), variant: variant.into() })
    }

    /// The same with the highest level of x86-64 that this machine's processor has; none on other machines. The levels
    /// are those of the x86-64 psABI, told apart by their best-known features.
    pub(crate) fn with_best_level(&self) -> Option<Self> {
        #[cfg(target_arch = "x86_64")]
        let levels = {
            use std::arch::is_x86_feature_detected as has;
            [
                has!("sse4.2") && has!("popcnt") && has!("cmpxchg16b"),
                has!("avx2") && has!("bmi2") && has!("fma"),
                has!("avx512f") && has!("avx512bw") && has!("avx512vl"),
            ]
        };
        #[cfg(not(target_arch = "x86_64"))]
        let levels = [false];
        let above = levels.iter().take_while(|has| **has).count();
        (above > 0).then(|| Self { variant: format!("v{}", above + 1), ..self.clone() })
    }

    /// How well an image for the platform `offer` runs on this one: 0 is best, None means not at all.
    pub(crate) fn rank(&self, offer: &Self) -> Option<u32> {
        if offer.os != self.os || offer.architecture != self.architecture {
            return None;
        }
        let (wanted, offered) = (self.generation(), offer.generation());
        // Processors also run programs for older versions of their architecture.
        wanted.checked_sub(offered)
    }

    /// The variant as a number. A missing variant has a default, which depends on the architecture.
    fn generation(&self) -> u32 {
        let stated = self.variant.strip_prefix('v').and_then(|number| number.parse().ok());
        stated.unwrap_or(match self.architecture.as_str() {
            "arm64" => 8,
            "arm" => 7,
            _ => 1,
        })
    }
}

/// Converts other names of an architecture to Go's name.
fn architecture(word: &str) -> String {
    match word {
        "x86_64" | "x86-64" => "amd64",
        "aarch64" => "arm64",
        "x86" | "i386" | "i686" => "386",
        "armhf" | "armel" => "arm",
        "powerpc64" => "ppc64le",
        "loongarch64" => "loong64",
        same => same,
    }
    .to_owned()
}

impl fmt::Display for Platform {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}/{}", self.os, self.architecture)?;
        if self.variant.is_empty() { Ok(()) } else { write!(out, "/{}", self.variant) }
    }
}

impl FromStr for Platform {
    type Err = TransferError;

    fn from_str(text: &str) -> Result<Self, TransferError> {
        let parts: Vec<String> = text.split('/').map(str::to_ascii_lowercase).collect();
        let (os, processor, variant) = match parts.as_slice() {
            [processor] => ("linux", processor.as_str(), ""),
            [os, processor] => (os.as_str(), processor.as_str(), ""),
            [os, processor, variant] => (os.as_str(), processor.as_str(), variant.as_str()),
            _ => return Err(TransferError::PlatformName(text.to_owned())),
        };
        let word = |part: &str| part.chars().all(|c| c.is_ascii_alphanumeric() || "_-.".contains(c));
        if os.is_empty() || processor.is_empty() || ![os, processor, variant].into_iter().all(word) {
            return Err(TransferError::PlatformName(text.to_owned()));
        }
        Ok(Self { os: os.into(), architecture: architecture(processor), variant: variant.into() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn platform(text: &str) -> Platform {
        text.parse().unwrap()
    }

    #[test]
    fn the_nearest_older_generation_fits_best() {
        let rank = |wanted: &str, offer: &str| platform(wanted).rank(&platform(offer));
        assert_eq!(rank("linux/amd64", "linux/amd64"), Some(0));
        assert_eq!(rank("linux/amd64", "linux/amd64/v3"), None, "newer processors only");
        assert_eq!(rank("linux/amd64/v3", "linux/amd64/v2"), Some(1));
        assert_eq!(rank("linux/arm64", "linux/arm64/v8"), Some(0));
        assert_eq!(rank("linux/arm/v7", "linux/arm/v6"), Some(1));
        assert_eq!(rank("linux/arm/v6", "linux/arm/v7"), None);
        assert_eq!(rank("linux/amd64", "windows/amd64"), None);
        assert_eq!(platform("arm64").narrow().unwrap().rank(&platform("linux/arm/v7")), Some(1));
    }

    #[test]
    fn names_are_read_as_people_write_them() {
        assert_eq!(platform("Linux/x86_64").to_string(), "linux/amd64");
        assert_eq!(platform("arm64").to_string(), "linux/arm64");
        assert_eq!(platform("linux/arm/v7").to_string(), "linux/arm/v7");
        for wrong in ["", "/", "linux/", "a/b/c/d", "linux/am d64"] {
            assert!(wrong.parse::<Platform>().is_err(), "{wrong}");
        }
    }

    #[test]
    #[cfg(target_arch = "x86_64")]
    fn a_processor_of_today_runs_images_for_the_second_level() {
        let (machine, offer) = (Platform::of_machine(), "linux/amd64/v2".parse().unwrap());
        assert_eq!(machine.rank(&offer), None);
        assert!(machine.with_best_level().unwrap().rank(&offer).is_some());
    }
}
