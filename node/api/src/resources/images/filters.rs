//! Filters for listing and pruning images.

use skep_api_base::context::api::Api;
use skep_api_base::host::images::ImageHost;
use skep_api_base::http::filters::Filters;
use skep_api_base::http::refusal::Refusal;
use skep_api_base::http::time_parameter::parse_time;
use skep_model::{ImageName, Pattern, Timestamp};
use skep_rest::ImageSummary;

/// The conditions that an image must meet.
pub(crate) struct ImageConditions<'a> {
    filters: &'a Filters,
    /// True selects images without tags, false those with a name.
    dangling: Option<bool>,
    /// The image must be created between `after` and `before`, in nanoseconds since the Unix epoch.
    before: Option<u64>,
    after: Option<u64>,
}

impl<'a> ImageConditions<'a> {
    /// Parses the filters of a list. `before` and `since` name images.
    pub(crate) async fn new(
        api: &Api,
        image_host: &dyn ImageHost,
        filters: &'a Filters,
        images: &[ImageSummary],
    ) -> Result<Self, Refusal> {
        let mut conditions = Self::to_prune(api, filters)?;
        conditions.dangling = filters.switch("dangling")?;
        for name in filters.values("before").into_iter().flatten() {
            let created = created(image_host, name, images).await?;
            conditions.before = Some(conditions.before.map_or(created, |before| before.min(created)));
        }
        for name in filters.values("since").into_iter().flatten() {
            conditions.after = conditions.after.max(Some(created(image_host, name, images).await?));
        }
        Ok(conditions)
    }

    /// Parses the filters of a prune.
    pub(crate) fn to_prune(api: &Api, filters: &'a Filters) -> Result<Self, Refusal> {
        let until = filters.values("until").into_iter().flatten();
        let until = until.map(|text| parse_time("until", text, api.env.now()).map(Timestamp::as_nanos));
        let before = until.collect::<Result<Vec<_>, _>>()?.into_iter().min();
        Ok(Self { filters, dangling: None, before, after: None })
    }

    /// Returns the image if it matches, with only those of its names that match.
    pub(crate) fn fitting(&self, mut image: ImageSummary) -> Option<ImageSummary> {
        let labels = image.labels.clone().unwrap_or_default();
        let fits = self.fits_dangling(&image)
            && self.before.is_none_or(|before| image.created_ns < before)
            && self.after.is_none_or(|after| image.created_ns > after)
            && self.filters.labels("label", &labels);
        if !fits {
            return None;
        }
        if self.filters.values("reference").is_some() {
            let named =
                |name: &String| self.filters.any("reference", |pattern| fits_reference(pattern, name));
            image.repo_tags.retain(named);
            image.repo_digests.retain(named);
            if image.repo_tags.is_empty() && image.repo_digests.is_empty() {
                return None;
            }
        }
        Some(image)
    }

    /// As in Docker, an image with a digest but no tag matches both values.
    fn fits_dangling(&self, image: &ImageSummary) -> bool {
        match self.dangling {
            None => true,
            Some(true) => image.repo_tags.is_empty(),
            Some(false) => !image.repo_tags.is_empty() || !image.repo_digests.is_empty(),
        }
    }
}

async fn created(image_host: &dyn ImageHost, name: &str, images: &[ImageSummary]) -> Result<u64, Refusal> {
    let id = image_host.image(name).await?.id;
    Ok(images.iter().find(|image| image.id == id).map_or(0, |image| image.created_ns))
}

/// Whether a pattern matches a name, with or without its tag or digest.
fn fits_reference(pattern: &str, name: &str) -> bool {
    Pattern::shallow(pattern)
        .is_ok_and(|pattern| pattern.matches(name) || pattern.matches(ImageName::split(name).repository))
}

#[cfg(test)]
mod tests {
    use super::fits_reference;

    #[test]
    fn patterns_fit_names_with_and_without_tag() {
        for pattern in ["skep/whoami", "skep/whoami:1", "skep/*", "*/who*:?", "skep/whoami:*"] {
            assert!(fits_reference(pattern, "skep/whoami:1"), "{pattern}");
        }
        for pattern in ["skep", "*", "skep/whoami:2", "whoami"] {
            assert!(!fits_reference(pattern, "skep/whoami:1"), "{pattern}");
        }
        assert!(fits_reference("localhost:5000/a", "localhost:5000/a@sha256:00"));
    }
}
