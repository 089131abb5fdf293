//! The index of routes, and the queries for routes and their certificates.

use std::sync::Arc;

use imbl::OrdSet;
use skep_model::{Certificate, Kind, Object, ObjectKey, Route, Service, ServiceId};

use crate::reads::View;

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct RouteIndexes {
    /// The services that have routes.
    services: OrdSet<ServiceId>,
    hosts: OrdSet<(String, ServiceId)>,
}

impl RouteIndexes {
    pub(crate) fn change(&mut self, both: [Option<&Object>; 2]) {
        let [old, new] = both.map(|object| match object {
            Some(Object::Service(service)) if service.has_routes() => Some(service),
            _ => None,
        });
        let specs =
            |service: &Arc<Service>| (Arc::as_ptr(&service.spec), service.spec_before().map(Arc::as_ptr));
        if old.map(specs) == new.map(specs) {
            return;
        }
        if let Some(service) = old {
            self.services.remove(&service.id);
            for route in service.routes() {
                self.hosts.remove(&(route.host.clone(), service.id));
            }
        }
        if let Some(service) = new {
            self.services.insert(service.id);
            self.hosts.extend(service.routes().map(|route| (route.host.clone(), service.id)));
        }
    }
}

impl View {
    pub fn has_routes(&self) -> bool {
        !self.reading(&[Kind::Service]).indexes.routes.services.is_empty()
    }

    /// The services that have routes.
    pub fn routed_services(&self) -> impl Iterator<Item = &Arc<Service>> {
        let tables = self.reading(&[Kind::Service]);
        tables.indexes.routes.services.iter().filter_map(|id| tables.services.get(id))
    }

    /// All routes, with their services.
    pub fn routes(&self) -> impl Iterator<Item = (&Arc<Service>, &Route)> {
        self.routed_services().flat_map(|service| service.routes().map(move |route| (service, route)))
    }

    /// The routes whose host is written exactly like this.
    pub fn routes_of(&self, host: &str) -> Vec<(&Arc<Service>, &Route)> {
        let tables = self.reading(&[Kind::Service]);
        let [first, last] = [0, u128::MAX].map(|id| (host.to_owned(), ServiceId::new(id)));
        let services =
            tables.indexes.routes.hosts.range(first..=last).filter_map(|entry| tables.services.get(&entry.1));
        let routes = services.flat_map(|service| service.routes().map(move |route| (service, route)));
        routes.filter(|(_, route)| route.host == host).collect()
    }

    /// Whether a route of this host has TLS, and none brings a certificate.
    pub fn needs_certificate(&self, host: &str) -> bool {
        let routes = self.routes_of(host);
        routes.iter().any(|(_, route)| !route.plain)
            && routes.iter().all(|(_, route)| route.certificate.is_none())
    }

    pub fn certificate(&self, name: &str) -> Option<&Arc<Certificate>> {
        let id = Certificate::id_of(name);
        self.reading_one(ObjectKey::Certificate(id)).certificates.get(&id)
    }

    pub fn certificates(&self) -> impl Iterator<Item = &Arc<Certificate>> {
        self.reading(&[Kind::Certificate]).certificates.values()
    }
}
