//! Platforms, in the notation of images.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::Error;

/// An operating system and an architecture: `linux/amd64`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Platform {
    #[serde(default)]
    pub(crate) os: String,
    #[serde(default)]
    pub(crate) architecture: String,
    /// The variant of the architecture: `v7`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) variant: Option<String>,
}

impl Platform {
    /// The platform of this program.
    pub(crate) fn of_machine() -> Self {
        // Images use Go's names of architectures.
        let architecture = match std::env::consts::ARCH {
            "x86_64" => "amd64",
            "aarch64" => "arm64",
            "x86" => "386",
            "powerpc64" => "ppc64le",
            "loongarch64" => "loong64",
            same => same,
        };
        Self { os: "linux".to_owned(), architecture: architecture.to_owned(), variant: None }
    }

    /// Checks that this machine runs its programs: it is the machine's platform, or the 32-bit one that belongs to it.
    pub(crate) fn check(&self) -> Result<(), Error> {
        let machine = Self::of_machine();
        let pair = (machine.architecture.as_str(), self.architecture.as_str());
        if self.fits() || (self.os == machine.os && matches!(pair, ("amd64", "386") | ("arm64", "arm"))) {
            return Ok(());
        }
        Err(Error::Platform { image: self.to_string(), machine: Self::of_machine().to_string() })
    }

    /// Checks that it is the requested platform, given as `OS/ARCHITECTURE[/VARIANT]`.
    pub(crate) fn check_asked(&self, asked: &str) -> Result<(), Error> {
        let mut words = asked.split('/');
        let mut fits = |stated: &str| words.next().is_none_or(|word| stated.is_empty() || stated == word);
        if fits(&self.os) && fits(&self.architecture) && fits(self.variant.as_deref().unwrap_or_default()) {
            return Ok(());
        }
        Err(Error::OtherPlatform { image: self.to_string(), asked: asked.to_owned() })
    }

    /// Whether it is this machine's platform. Fields that are empty match anything.
    pub(crate) fn fits(&self) -> bool {
        let machine = Self::of_machine();
        let fits = |stated: &str, has: &str| stated.is_empty() || stated == has;
        fits(&self.os, &machine.os) && fits(&self.architecture, &machine.architecture)
    }
}

impl fmt::Display for Platform {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let word = |text: &'_ str| if text.is_empty() { "unknown".to_owned() } else { text.to_owned() };
        write!(out, "{}/{}", word(&self.os), word(&self.architecture))
    }
}
