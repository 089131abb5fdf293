//! Lists, creates and removes networks.

use axum::Json;
use axum::extract::Path;
use axum::http::{HeaderMap, StatusCode};
use skep_api_base::context::api::Api;
use skep_api_base::context::uses::Uses;
use skep_api_base::host::containers::ContainerHost;
use skep_api_base::host::networks::NetworkHost;
use skep_api_base::host::swarm::SwarmState;
use skep_api_base::http::body::JsonBody;
use skep_api_base::http::filters::fits_part;
use skep_api_base::http::params::Params;
use skep_api_base::http::refusal::Refusal;
use skep_manager::is_leaving;
use skep_rest::{Network, NetworkConnect, NetworkCreate, NetworkCreated, NetworkDisconnect, NetworksPruned};

use super::members::NetworkMembers;

const FILTERS: &[&str] = &["id", "name", "label", "driver", "scope", "type"];
/// Docker's networks that are on every node.
const PREDEFINED: [&str; 3] = ["bridge", "host", "none"];
const PRUNE_FILTERS: &[&str] = &["label", "label!"];

/// `GET /networks`: those of this node, and on managers those of the swarm.
pub(crate) async fn list(
    api: Api,
    network_host: Uses<dyn NetworkHost>,
    params: Params,
) -> Result<Json<Vec<Network>>, Refusal> {
    let filters = params.filters(FILTERS)?;
    let filters = filters.with_words("scope", &["swarm", "global", "local"])?;
    let filters = filters.with_words("type", &["builtin", "custom"])?;
    filters.plain("name")?;
    let mut all = local_networks(&api, &*network_host);
    if sees_swarm(&api) {
        let view = api.reading().await?.view();
        let there = view.networks().filter(|network| !is_leaving(&view, network));
        all.extend(there.map(|network| Network::from(&**network)));
    }
    let fits = |network: &Network| {
        let builtin = network.ingress || PREDEFINED.contains(&network.name.as_str());
        filters.prefix("id", &network.id)
            && filters.any("name", |name| fits_part(name, &network.name))
            && filters.labels("label", &network.labels)
            && filters.any("driver", |driver| driver == network.driver)
            && filters.any("scope", |scope| scope == network.scope)
            && filters.any("type", |kind| kind == if builtin { "builtin" } else { "custom" })
    };
    all.retain(fits);
    Ok(Json(all))
}

/// Whether this node knows the networks of its swarm: workers do not.
fn sees_swarm(api: &Api) -> bool {
    match api.swarm.swarm() {
        SwarmState::Inactive => false,
        SwarmState::Member(member) => member.control.is_some(),
        SwarmState::Starting(_) | SwarmState::Locked | SwarmState::Error(..) => true,
    }
}

/// The networks of this node alone, with the two that are no networks but have names.
fn local_networks(api: &Api, network_host: &dyn NetworkHost) -> Vec<Network> {
    let mut all = if api.confined().is_some() { Vec::new() } else { network_host.local_networks() };
    let created = all.first().map(|network| network.created.clone()).unwrap_or_default();
    let plain = |name: &str, driver: &str| Network {
        created: created.clone(),
        name: name.into(),
        // There is only one of each.
        id: format!("{name:0<25}"),
        scope: "local".into(),
        driver: driver.into(),
        enable_ipv4: true,
        ..Network::default()
    };
    all.extend([plain("host", "host"), plain("none", "null")]);
    all
}

/// A network of this node, by id, name or unique prefix of its id.
fn local_network(api: &Api, network_host: &dyn NetworkHost, reference: &str) -> Option<Network> {
    let all = local_networks(api, network_host);
    let exact = all.iter().find(|network| network.name == reference || network.id == reference);
    let mut by_prefix = all.iter().filter(|network| network.id.starts_with(reference));
    let alone = || by_prefix.next().filter(|_| !reference.is_empty() && by_prefix.next().is_none());
    exact.or_else(alone).cloned()
}

/// `GET /networks/{id}?verbose=&scope=`.
pub(crate) async fn inspect(
    api: Api,
    container_host: Uses<dyn ContainerHost>,
    network_host: Uses<dyn NetworkHost>,
    Path(reference): Path<String>,
    params: Params,
) -> Result<Json<Network>, Refusal> {
    let is_in = |scope: &str| params.get("scope").is_none_or(|wanted| wanted == scope);
    if let Some(network) = local_network(&api, &*network_host, &reference).filter(|_| is_in("local")) {
        return Ok(Json(network));
    }
    if !sees_swarm(&api) || !is_in("swarm") {
        return Err(missing(&reference));
    }
    let reading = api.reading().await?;
    let view = reading.view();
    let network = view.find_network(&reference)?;
    if is_leaving(&view, network) {
        return Err(missing(&reference));
    }
    let members = NetworkMembers { view: &view, network };
    let mut shown = Network::from(&**network);
    shown.peers = members.peers();
    shown.containers = members.containers(reading.node, |task| container_host.task_container(task));
    if params.flag("verbose") {
        shown.services = Some(members.services());
    }
    Ok(Json(shown))
}

fn missing(reference: &str) -> Refusal {
    Refusal::not_found(format!("network {reference} not found"))
}

/// `POST /networks/create`. Without a driver it is a network of this node, on managers too.
pub(crate) async fn create(
    api: Api,
    network_host: Uses<dyn NetworkHost>,
    JsonBody(mut request): JsonBody<NetworkCreate>,
) -> Result<(StatusCode, Json<NetworkCreated>), Refusal> {
    if PREDEFINED.contains(&request.name.as_str()) {
        let message = format!("operation is not permitted on predefined {} network", request.name);
        return Err(Refusal::new(StatusCode::FORBIDDEN, message));
    }
    let is_local = request.is_local()?;
    if let Some(call) = api.confined().filter(|_| is_local) {
        return Err(Refusal::denied(call.caller.lacks(
            "a network without --driver overlay",
            skep_model::Role::Admin,
            None,
        )));
    }
    let taken = || {
        let message = format!("network with name {} already exists", request.name);
        Refusal::new(StatusCode::CONFLICT, message)
    };
    let (id, warning) = if is_local {
        if sees_swarm(&api) && api.reading().await?.view().find_network(&request.name).is_ok() {
            return Err(taken());
        }
        let rules = request.ipam.get_or_insert_default().take_local()?;
        let spec: skep_model::NetworkSpec = request.try_into()?;
        let warning = spec.subnet.and_then(|subnet| {
            skep_api_base::views::warnings::of_subnet(subnet, &network_host.host_ranges())
        });
        (network_host.network_create(spec, rules).await?, warning)
    } else {
        let managing = api.managing()?;
        if local_network(&api, &*network_host, &request.name)
            .is_some_and(|network| network.name == request.name)
        {
            return Err(taken());
        }
        let spec: skep_model::NetworkSpec = request.try_into()?;
        let warning =
            spec.subnet.and_then(|subnet| skep_manager::doctor::overlap_warning(&managing.view(), subnet));
        (managing.control.create_network(spec).await?.to_string(), warning)
    };
    Ok((StatusCode::CREATED, Json(NetworkCreated { id, warning: warning.unwrap_or_default() })))
}

/// `DELETE /networks/{id}`.
pub(crate) async fn remove(
    api: Api,
    network_host: Uses<dyn NetworkHost>,
    Path(reference): Path<String>,
) -> Result<StatusCode, Refusal> {
    match local_network(&api, &*network_host, &reference) {
        Some(network) if PREDEFINED.contains(&network.name.as_str()) => {
            let message = format!("{} is a pre-defined network and cannot be removed", network.name);
            return Err(Refusal::new(StatusCode::FORBIDDEN, message));
        }
        Some(network) => network_host.network_remove(&network.id).await?,
        None if sees_swarm(&api) => {
            let reading = api.reading().await?;
            if api.confined().is_some() {
                reading.view().find_network(&reference)?;
            }
            reading.control.remove_network(&reference).await?;
        }
        None => return Err(missing(&reference)),
    }
    Ok(StatusCode::NO_CONTENT)
}

/// `POST /networks/prune`: removes unused networks, except those of stacks, which are removed with their
/// stack.
pub(crate) async fn prune(
    api: Api,
    network_host: Uses<dyn NetworkHost>,
    params: Params,
) -> Result<Json<NetworksPruned>, Refusal> {
    let filters = params.filters(PRUNE_FILTERS)?;
    let local = network_host.local_networks().into_iter();
    let local = local.filter(|network| filters.labels("label", &network.labels)).map(|network| network.id);
    let mut names = network_host.networks_prune(local.collect()).await?;
    if sees_swarm(&api) {
        let wanted = |network: &skep_model::Network| filters.labels("label", &network.spec.labels);
        names.extend(api.reading().await?.control.prune_networks(wanted).await?);
    }
    Ok(Json(NetworksPruned { networks_deleted: Some(names).filter(|names| !names.is_empty()) }))
}

/// `POST /networks/{id}/connect`.
pub(crate) async fn connect(
    api: Api,
    network_host: Uses<dyn NetworkHost>,
    Path(reference): Path<String>,
    JsonBody(request): JsonBody<NetworkConnect>,
) -> Result<HeaderMap, Refusal> {
    let name = known_name(&api, &*network_host, &reference).await?;
    if matches!(name.as_str(), "host" | "none") {
        let message = format!(
            "a running or stopped container cannot be connected to the network {name}: create it again"
        );
        return Err(Refusal::new(StatusCode::FORBIDDEN, message));
    }
    let place = request.endpoint_config.unwrap_or_default().place(name)?;
    let warnings = skep_model::LinkOptions::warnings([&place.options]);
    network_host.network_connect(&request.container, place).await?;
    Ok(skep_api_base::views::warnings::as_headers(&warnings))
}

/// `POST /networks/{id}/disconnect`.
pub(crate) async fn disconnect(
    api: Api,
    network_host: Uses<dyn NetworkHost>,
    Path(reference): Path<String>,
    JsonBody(request): JsonBody<NetworkDisconnect>,
) -> Result<StatusCode, Refusal> {
    let name = known_name(&api, &*network_host, &reference).await?;
    network_host.network_disconnect(&request.container, &name).await?;
    Ok(StatusCode::OK)
}

/// The name of a network. A worker does not know those of the swarm, but the managers do that it asks.
async fn known_name(api: &Api, network_host: &dyn NetworkHost, reference: &str) -> Result<String, Refusal> {
    if let Some(network) = local_network(api, network_host, reference) {
        return Ok(network.name);
    }
    match api.swarm.swarm() {
        SwarmState::Inactive => Err(missing(reference)),
        _ if sees_swarm(api) => {
            let view = api.reading().await?.view();
            Ok(view.find_network(reference).map_err(|_| missing(reference))?.spec.name.clone())
        }
        _ => Ok(reference.to_owned()),
    }
}
