//! Finds out whether a stack may use or build an image. The rules are in `manager/src/access/images.rs`.

use std::collections::BTreeMap;

use futures::{StreamExt, TryStreamExt, stream};
use skep_api_base::context::api::Api;
use skep_api_base::host::builds::ImageBuild;
use skep_api_base::host::images::ImageHost;
use skep_api_base::host::registries::RegistryHost;
use skep_api_base::http::refusal::Refusal;
use skep_manager::access::{check_image_name, holds_names, is_own_image_name, needs_proof};
use skep_manager::images::RegistryLogins;
use skep_model::{Grant, GrantKind, Role, ServiceSpec, StackAccess};
use skep_rest::AuthConfig;

use crate::resources::services::logins;

/// Number of images for which registries are asked at the same time.
const AT_ONCE: usize = 8;

/// Tells the write that follows which new images of these specs the caller has shown to be allowed.
pub(crate) async fn prove_images<'r>(
    api: &Api,
    registry_host: &dyn RegistryHost,
    specs: &[ServiceSpec],
    logins: impl Fn(&ServiceSpec) -> Option<&'r RegistryLogins>,
) -> Result<(), Refusal> {
    let Some(call) = api.confined().filter(|call| call.caller.rights.role >= Role::Deploy) else {
        return Ok(());
    };
    let (view, mut open) = (api.managing()?.control.view(), BTreeMap::new());
    for spec in specs {
        let Some(stack) = spec.stack().filter(|stack| call.caller.rights.covers(Some(stack))) else {
            continue;
        };
        for image in needs_proof(&view, stack, spec) {
            let login = logins(spec).and_then(|logins| logins::for_image(logins, image));
            let is_granted = view.access_of(stack).allows(&Grant::new(GrantKind::Image, image));
            let service = view.service_named(&spec.name).filter(|it| it.spec.stack() == Some(stack));
            let stored_login = service.and_then(|it| logins::for_image(&RegistryLogins::of(it), image));
            open.insert((stack.to_owned(), image.to_owned()), ImageClaim { login, stored_login, is_granted });
        }
    }
    drop(view);
    let proving =
        stream::iter(open).map(Ok).try_for_each_concurrent(AT_ONCE, |((stack, image), claim)| async move {
            if claim.holds(registry_host, &stack, &image).await? {
                call.prove_image(&stack, &image);
            }
            Ok(())
        });
    proving.await
}

/// What a caller has to show for an image.
struct ImageClaim {
    login: Option<AuthConfig>,
    /// The service's login may be an admin's, so it counts only for a repository that was granted.
    stored_login: Option<AuthConfig>,
    is_granted: bool,
}

impl ImageClaim {
    async fn holds(
        self,
        registry_host: &dyn RegistryHost,
        stack: &str,
        image: &str,
    ) -> Result<bool, Refusal> {
        if registry_host.image_origin(image, self.login.clone()).await.is_open_to(stack) {
            return Ok(true);
        }
        if !self.is_granted {
            return Ok(false);
        }
        match registry_host.check_digest(image, self.login.or(self.stored_login)).await {
            Ok(()) => Ok(true),
            Err(error) => Err(Refusal::denied(format!("permission denied: {}", error.message))),
        }
    }
}

/// Makes the build one of a stack, unless the caller has all rights. The label `skep.stack` says which; without it, the
/// image's name does.
pub(crate) async fn confine_build(
    api: &Api,
    image_host: &dyn ImageHost,
    build: &mut ImageBuild,
) -> Result<(), Refusal> {
    let Some(call) = api.confined() else { return Ok(()) };
    let (view, rights) = (api.managing()?.control.view(), &call.caller.rights);
    let Some(first) = build.names.first() else {
        return Err(Refusal::denied(
            "permission denied: name the image after its stack, as in --tag STACK-web",
        ));
    };
    let stack = build.labels.get(StackAccess::IMAGE_LABEL).cloned().unwrap_or_else(|| {
        let known = view.stack_names().into_iter().chain(view.all_stack_access().map(|it| it.stack.clone()));
        let mut all = rights
            .stacks
            .iter()
            .cloned()
            .chain(known)
            .filter(|it| !it.ends_with('*') && rights.covers(Some(it)));
        let guess = || first.split(['-', '_', ':']).next().unwrap_or_default().to_owned();
        let only = rights.stacks.first().filter(|it| rights.stacks.len() == 1 && !it.ends_with('*')).cloned();
        only.or_else(|| all.find(|stack| is_own_image_name(&view, stack, first))).unwrap_or_else(guess)
    });
    if !rights.covers(Some(&stack)) {
        return Err(Refusal::denied(call.caller.lacks(
            &format!("building {first}"),
            Role::Deploy,
            Some(&stack),
        )));
    }
    skep_model::validate_stack_name(&stack).map_err(Refusal::malformed)?;
    build.names.iter().try_for_each(|name| check_image_name(&view, &stack, name)).map_err(Refusal::denied)?;
    let access = view.access_of(&stack);
    let is_removed = |owner: &str| view.stack_access(owner).is_some() && !holds_names(&view, owner);
    for name in build.names.iter().filter(|name| !access.allows(&Grant::new(GrantKind::Image, name))) {
        let labels =
            image_host.image(name).await.ok().and_then(|image| image.config.labels).unwrap_or_default();
        if labels.get(StackAccess::IMAGE_LABEL).is_some_and(|owner| *owner != stack && !is_removed(owner)) {
            return Err(Refusal::denied(format!(
                "permission denied: image {name} belongs to another stack: choose another name"
            )));
        }
    }
    build.labels.insert(StackAccess::IMAGE_LABEL.into(), stack);
    build.confined = Some(access);
    Ok(())
}
