//! Warns when the removal of a service leaves a restricted path to a more open route.

use skep_client::Client;
use skep_model::{Route, ServiceSpec};
use skep_rest::Service;
use skep_terminal::output;

pub(crate) async fn warn_of_opened_routes(client: &Client, removed: &[Service]) {
    let gone = routes_of(removed);
    if !gone.iter().any(Route::is_restricted) {
        return;
    }
    // The removal has succeeded, whatever becomes of this.
    let remaining: Vec<Service> = client.get("/services").await.unwrap_or_default();
    for warning in opened(&gone, &routes_of(&remaining)) {
        output::warning(&warning);
    }
}

fn routes_of(services: &[Service]) -> Vec<Route> {
    let specs = services.iter().filter_map(|service| ServiceSpec::try_from(service.spec.clone()).ok());
    specs.flat_map(|spec| spec.routes).collect()
}

fn opened(gone: &[Route], remaining: &[Route]) -> Vec<String> {
    let warning = |route: &Route| {
        let wider = route.covering(remaining).filter(|wider| wider.is_more_open_than(route))?;
        Some(format!(
            "WARNING: {} loses a restriction: its requests now take the route {}",
            route.url(),
            wider.url()
        ))
    };
    gone.iter().filter_map(warning).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_is_opened_only_if_another_route_covers_it() {
        let gone = [Route { deny: true, ..Route::at("shop.test/admin").unwrap() }];
        assert_eq!(
            ["shop.test", "blog.test"].map(|url| opened(&gone, &[Route::at(url).unwrap()]).len()),
            [1, 0]
        );
    }
}
