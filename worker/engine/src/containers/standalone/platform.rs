//! The platform that a user asks for.

use skep_image::Image;
use skep_model::StandaloneSpec;
use skep_transfer::Platform;

use crate::error::EngineError;

/// Checks that this machine runs programs for the platform, and that the image is for it.
///
/// # Errors
/// When one of both is not so. For another version of the image, the error is that of a missing image, which clients
/// then pull.
pub(super) fn check_platform(spec: &StandaloneSpec, image: &Image) -> Result<(), EngineError> {
    let asked = &spec.platform;
    if asked.is_empty() {
        return Ok(());
    }
    let read = |text: &str| text.parse::<Platform>().map_err(|error| EngineError::Invalid(error.to_string()));
    let (wanted, machine) = (read(asked)?, read(std::env::consts::ARCH)?);
    let narrow = machine.narrow().is_some_and(|narrow| narrow.architecture == wanted.architecture);
    if wanted.os != machine.os || (wanted.architecture != machine.architecture && !narrow) {
        return Err(EngineError::Invalid(format!(
            "this machine cannot run programs for {asked}: it is {machine}. Use an image for {machine}, or another node"
        )));
    }
    if image.architecture.is_empty() || image.architecture == wanted.architecture {
        return Ok(());
    }
    let name = format!(
        "{} for {asked} (there is one for {}/{})",
        spec.container.image, image.os, image.architecture
    );
    Err(skep_image::Error::NotFound(name).into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn platforms_that_do_not_run_here_are_refused() {
        let check = |platform: &str, architecture: &str| {
            let image = Image { architecture: architecture.into(), os: "linux".into(), ..Image::default() };
            check_platform(&StandaloneSpec { platform: platform.into(), ..StandaloneSpec::default() }, &image)
        };
        let here = std::env::consts::ARCH.parse::<Platform>().unwrap();
        check(&here.to_string(), &here.architecture).unwrap();
        check("", "s390x").unwrap();
        let refused = check("linux/s390x", "s390x").unwrap_err().to_string();
        assert!(refused.starts_with("this machine cannot run programs for linux/s390x"), "{refused}");
        let other = check(&here.to_string(), "s390x").unwrap_err().to_string();
        assert!(other.contains("No such image") && other.contains("there is one for linux/s390x"), "{other}");
        assert!(check("a b", "x").is_err());
    }
}
