//! Reports how much disk space is used.

use axum::Json;
use skep_api_base::context::uses::Uses;
use skep_api_base::host::containers::ContainerHost;
use skep_api_base::host::files::{DiskUse, FileHost};
use skep_api_base::host::images::ImageHost;
use skep_api_base::host::volumes::VolumeHost;
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_model::Timestamp;
use skep_rest::{
    BuildCacheEntry, ContainerSummary, DiskUsage, ImageSummary, KeptLogsUsage, Volume, VolumeUsage, rfc3339,
};

use crate::resources::images::store::BUILD_LABEL;

/// What the parameter `type` may ask for.
const KINDS: [&str; 4] = ["container", "image", "volume", "build-cache"];

/// `GET /system/df?type=`.
pub(crate) async fn df(
    container_host: Uses<dyn ContainerHost>,
    file_host: Uses<dyn FileHost>,
    volume_host: Uses<dyn VolumeHost>,
    image_host: Uses<dyn ImageHost>,
    params: Params,
) -> Result<Json<DiskUsage>, Refusal> {
    if let Some(other) = params.all("type").find(|kind| !KINDS.contains(kind)) {
        return Err(Refusal::malformed(format!("unknown object type '{other}': use {}", KINDS.join(", "))));
    }
    let wants = |kind: &str| params.get("type").is_none() || params.all("type").any(|one| one == kind);
    let used = file_host.disk_use(wants("container"), wants("volume")).await?;
    let images = image_host.images().await?;
    let containers = wants("container").then(|| sized(container_host.containers(), &images, &used));
    let volumes = match wants("volume") {
        true => {
            Some(volume_host.volumes().await.into_iter().map(|(volume, _)| measured(volume, &used)).collect())
        }
        false => None,
    };
    let (cached, images): (Vec<_>, Vec<_>) = images.into_iter().partition(is_cached);
    let store = container_host.kept_logs().filter(|_| params.get("type").is_none());
    let kept = skep_runtime::spawn_blocking(move || store.map(|store| store.usage())).await.ok().flatten();
    Ok(Json(DiskUsage {
        kept_logs: kept.filter(|kept| kept.1 > 0).map(|(services, size)| KeptLogsUsage { services, size }),
        layers_size: if wants("image") { used.layers_bytes } else { 0 },
        images: wants("image").then_some(images),
        containers,
        volumes,
        build_cache: wants("build-cache").then(|| cached.iter().map(entry).collect()),
    }))
}

/// Containers with the size of what they have written, and with that of their whole root file system.
pub(crate) fn sized(
    containers: Vec<ContainerSummary>,
    images: &[ImageSummary],
    used: &DiskUse,
) -> Vec<ContainerSummary> {
    let with_size = |container: ContainerSummary| {
        let own = used.containers.get(&container.id).copied().unwrap_or_default();
        let image = images.iter().find(|image| image.id == container.image_id).map_or(0, |image| image.size);
        ContainerSummary { size_rw: Some(own), size_root_fs: Some(own + image), ..container }
    };
    containers.into_iter().map(with_size).collect()
}

fn measured(volume: Volume, used: &DiskUse) -> Volume {
    let (size, ref_count) = used.volumes.get(&volume.name).copied().unwrap_or_default();
    Volume { usage_data: Some(VolumeUsage { size, ref_count }), ..volume }
}

fn is_cached(image: &ImageSummary) -> bool {
    image.labels.as_ref().is_some_and(|labels| labels.contains_key(BUILD_LABEL))
}

fn entry(image: &ImageSummary) -> BuildCacheEntry {
    BuildCacheEntry {
        id: image.id.clone(),
        kind: "regular".into(),
        in_use: image.containers > 0,
        shared: image.shared_size > 0,
        size: image.size,
        created_at: rfc3339(Timestamp::from_nanos(image.created_ns)),
        ..BuildCacheEntry::default()
    }
}
