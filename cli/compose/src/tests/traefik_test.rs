//! Tests of the import of Traefik's routers. `tests/clients/traefik_oracle.py` compares it with Traefik itself.

use serde_json::{Value, json};
use skep_model::Route;

use super::World;
use crate::{StackFile, SwarmObjects, TraefikOptions, stack_files};

const FLAGS: &str = "--providers.swarm --entrypoints.web.address=:80 --entrypoints.websecure.address=:443 \
                     --entrypoints.websecure.http.tls=true --entrypoints.vpn.address=10.8.0.1:80";

/// A service whose stack is the first word of its name. Each line of `labels` is one below `traefik.http`.
fn service(name: &str, labels: &str) -> Value {
    let mut all = json!({ "com.docker.stack.namespace": name.split('_').next() });
    all[format!("traefik.http.services.{name}.loadbalancer.server.port")] = "8080".into();
    for (key, value) in labels.lines().filter_map(|line| line.trim().split_once('=')) {
        all[if key.starts_with("traefik.") { key.into() } else { format!("traefik.http.{key}") }] =
            value.into();
    }
    json!({ "Spec": { "Name": name, "Labels": all, "TaskTemplate": { "ContainerSpec": { "Image": "a" } } } })
}

fn swarm(flags: &str, services: &[Value]) -> SwarmObjects {
    let arguments: Vec<&str> = FLAGS.split(' ').chain(flags.split_whitespace()).collect();
    let ports = [80, 443].map(|port| json!({ "TargetPort": port, "PublishedPort": port }));
    let traefik = json!({ "Spec": {
        "Name": "traefik",
        "TaskTemplate": { "ContainerSpec": { "Image": "traefik:v3.7", "Args": arguments } },
        "EndpointSpec": { "Ports": ports },
    } });
    SwarmObjects {
        services: [services, &[traefik]].concat(),
        traefik: TraefikOptions { is_replaced: true, ..TraefikOptions::default() },
        ..SwarmObjects::default()
    }
}

struct Imported {
    files: Vec<StackFile>,
    /// With the names of their services.
    routes: Vec<(String, Route)>,
    lost: String,
}

impl Imported {
    fn from(swarm: &SwarmObjects) -> Self {
        let files = stack_files(swarm);
        let services =
            files.iter().flat_map(|file| World::default().load(&[&file.text]).unwrap().spec.services);
        let own = |name: &str| name.rsplit('_').next().unwrap().to_owned();
        let routes =
            services.flat_map(|it| it.routes.into_iter().map(move |route| (own(&it.name), route))).collect();
        let lost = Vec::from_iter(files.iter().flat_map(|file| file.lost.clone())).join("\n");
        Self { files, routes, lost }
    }

    fn labels(labels: &str) -> Self {
        Self::from(&swarm("", &[service("shop_web", labels)]))
    }

    /// The URLs, each with its guards.
    fn summary(&self) -> Vec<String> {
        let describe = |(_, route): &(String, Route)| {
            let mut words = vec![route.url()];
            words.extend(route.deny.then(|| "deny".to_owned()));
            words.extend(route.strip.then(|| "strip".to_owned()));
            words.extend(route.allow.clone());
            words.extend(route.basic_auth.iter().map(|secret| secret.name.clone()));
            words.extend(route.forward_auth.iter().map(|auth| auth.url.clone()));
            words.extend(route.redirect_patterns.iter().map(|pattern| format!("->{}", pattern.to)));
            words.join(" ")
        };
        self.routes.iter().map(describe).collect()
    }
}

const SITE: &str = "routers.site.rule=Host(`a.example`)\nmiddlewares.auth.basicauth.users=ann:hash\n";

#[test]
fn middlewares_become_the_keys_of_routes() {
    let done = Imported::labels(
        r"routers.plain.rule=HostRegexp(`.+`)
        routers.plain.entrypoints=web
        routers.plain.middlewares=secure@swarm
        middlewares.secure.redirectScheme.scheme=https
        routers.api.rule=Host(`a.example`) && PathPrefix(`/api`)
        routers.api.entrypoints=websecure
        routers.api.middlewares=all, strip
        middlewares.all.chain.middlewares=auth,more,zip,limit,body,old
        middlewares.strip.stripPrefix.prefixes=/other,/api
        middlewares.auth.basicauth.users=ann:$2y$x
        middlewares.more.headers.customResponseHeaders.X-Shop=1
        middlewares.more.headers.browserXssFilter=true
        middlewares.more.headers.frameDeny=false
        middlewares.more.headers.stsSeconds=60
        middlewares.more.headers.stsPreload=true
        middlewares.zip.compress=true
        middlewares.limit.ratelimit.average=6
        middlewares.limit.ratelimit.period=1m
        middlewares.body.buffering.maxRequestBodyBytes=2000
        middlewares.old.redirectregex.regex=^https://a\.example/api/old/(.*)$
        middlewares.old.redirectregex.replacement=https://b.example/${1}
        services.shop_web.loadbalancer.server.scheme=https
        services.shop_web.loadbalancer.sticky.cookie.name=a",
    );
    assert_eq!(done.summary(), ["https://a.example/api strip auth_users ->https://b.example/${1}"]);
    let route = &done.routes[0].1;
    assert_eq!((route.port, route.protocol(), route.max_body), (8080, "https", 2000));
    assert!(route.compress && route.buffer && route.sticky && route.redirect_patterns[0].status == 307);
    assert_eq!(route.rate_limit.map(|it| (it.requests, it.period.as_secs(), it.burst)), Some((6, 60, 1)));
    let headers =
        Vec::from_iter(route.response_headers.iter().map(|(name, value)| format!("{name}: {value}")));
    assert_eq!(
        headers,
        ["Strict-Transport-Security: max-age=60; preload", "X-Shop: 1", "X-XSS-Protection: 1; mode=block"]
    );
    assert_eq!(done.lost, "");
    assert!(
        !done.files[1].text.contains("ann:")
            && done.files[1].before == ["skep secret create auth_users FILE"]
    );
}

#[test]
fn routers_that_compete_keep_all_their_guards() {
    let admin = "routers.admin.middlewares=auth\nrouters.admin.rule=Host(`a.example`)";
    for (labels, wanted) in [
        (admin.to_owned(), &["https://a.example auth_users"][..]),
        (format!("{admin}\nrouters.site.entrypoints=web"), &["https://a.example auth_users"]),
        (format!("{admin} && Method(`POST`)"), &["https://a.example auth_users"]),
        (format!("{admin} && !ClientIP(`10.0.0.0/8`)"), &["https://a.example auth_users"]),
        (format!("{admin} && PathPrefix(`/admin/`)"), &["https://a.example", "https://a.example/admin auth_users"]),
        (format!("{admin} && Path(`/admin`)"), &["https://a.example", "https://a.example/admin auth_users"]),
        (format!("{admin} && PathRegexp(`^/admin/.*x`)"), &["https://a.example", "https://a.example/admin auth_users"]),
        (format!("{admin} && PathPrefix(`/admin`)"), &["https://a.example ->${1}/admin", "https://a.example/admin auth_users"]),
        (format!("{admin} && PathPrefix(`/admin`)\nrouters.site.priority=99"), &["https://a.example"]),
        // The longer rule wins, not the longer path.
        (format!("{admin} && PathPrefix(`/a/`) && PathPrefix(`/`)\nrouters.b.rule=Host(`a.example`) && PathPrefix(`/a/b/`)"), &["https://a.example", "https://a.example/a auth_users"]),
        ("routers.all.middlewares=auth\nrouters.all.rule=PathPrefix(`/administration/`)".into(), &["https://a.example", "https://a.example/administration auth_users"]),
        ("routers.site.rule=Host(`a.example`) && ClientIP(`10.0.0.0/8`)".into(), &["https://a.example 10.0.0.0/8"]),
        ("routers.site.rule=Host(`a.example`) && PathPrefix(`/api/`)".into(), &["https://a.example/api ->${1}/api/${2}"]),
        ("routers.site.rule=Host(`a.example`) && !PathPrefix(`/a`)".into(), &["https://a.example ->${1}/a", "https://a.example/a deny"]),
        (
            "routers.site.middlewares=a,b\nmiddlewares.a.ipallowlist.sourcerange=10.1.1.0/24,192.0.2.1\nmiddlewares.b.ipwhitelist.sourcerange=10.0.0.0/8".into(),
            &["https://a.example 10.1.1.0/24"],
        ),
    ] {
        assert_eq!(Imported::labels(&format!("{SITE}{labels}")).summary(), wanted, "{labels}");
    }
}

/// The proxy tries patterns on the normal path too, which covers other spellings.
#[test]
fn a_prefix_is_guarded_beyond_its_segment() {
    let admin =
        "routers.admin.middlewares=auth\nrouters.admin.rule=Host(`a.example`) && PathPrefix(`/admin`)";
    let done = Imported::labels(&format!("{SITE}{admin}"));
    let fence = skep_model::RedirectPattern::compile(&done.routes[0].1.redirect_patterns[0].from).unwrap();
    let is_fenced = |path: &str| fence.is_match(&format!("https://a.example{path}"));
    assert!(["/admin.php", "/admins?a", "/admin%2F", "/admin;"].into_iter().all(is_fenced));
    assert!(!["/", "/adm", "/blog/admin.php", "/?/admins"].into_iter().any(is_fenced));
    assert!(done.lost.contains("router site has redirect_patterns at a.example"), "{}", done.lost);
}

#[test]
fn what_cannot_be_translated_is_denied_and_named() {
    let admin =
        "routers.admin.rule=Host(`a.example`) && PathPrefix(`/admin/`)\nrouters.admin.middlewares=m\n";
    for (labels, reason) in [
        ("routers.admin.middlewares=sso@file", "sso@file is not defined"),
        ("routers.admin.middlewares=auth@docker", "auth@docker is not defined"),
        ("routers.admin.middlewares=Auth", "Auth@swarm is not defined"),
        ("middlewares.m.plugin.geo.allow=DE", "no plugins"),
        ("middlewares.m.chain.middlewares=m", "contains itself"),
        (
            "middlewares.m.chain.middlewares=auth,auth\nmiddlewares.auth.basicauth.removeheader=true",
            "Authorization",
        ),
        (
            "middlewares.m.chain.middlewares=h,f\nmiddlewares.h.headers.customrequestheaders.X-Group=admins\nmiddlewares.f.forwardauth.address=https://sso.example/",
            "replaces the header X-Group",
        ),
        ("middlewares.m.digestauth.users=a", "nothing like digestauth"),
        (
            "middlewares.m.ipallowlist.sourcerange=10.0.0.1\nmiddlewares.m.ipallowlist.ipstrategy.depth=1",
            "ipStrategy",
        ),
        ("middlewares.m.forwardauth.address=http://elsewhere:9091/verify", "elsewhere is not the name"),
        ("middlewares.m.forwardauth.address=https://sso.example/verify", "no open route serves"),
        ("middlewares.m.compress=true\nrouters.admin.service=api@internal", "Traefik itself"),
    ] {
        let done = Imported::labels(&format!("{SITE}{admin}{labels}"));
        assert_eq!(done.summary(), ["https://a.example", "https://a.example/admin deny"], "{labels}");
        assert!(
            done.lost.contains("router admin is not translated") && done.lost.contains(reason),
            "{}",
            done.lost
        );
        assert!(done.files[1].text.contains("traefik.http.routers.admin.rule"), "the labels stay");
    }
    for (labels, reason) in [
        ("routers.site.entrypoints=vpn", "--traefik-entrypoint vpn"),
        ("routers.site.tls.options=mtls@file", "mtls@file is not defined"),
        ("traefik.enable=false", "traefik.enable"),
        ("traefik.docker.network=a\ntraefik.swarm.network=a", "labels of both"),
        ("routers.site.midlewares=auth", "wrong label traefik.http.routers.site.midlewares"),
        ("routers.site.rule=Host(`a.example`, `b.example`)", "no rule of Traefik 3"),
        ("routers.site.rule=Host(`a.example`) && Header(`Key`, `secret`)", "host and path prefix alone"),
        ("routers.b.rule=Host(`a.example`) && PathPrefix(`/ä`", "the router b is not translated"),
        (
            "traefik.tcp.routers.b.rule=HostSNI(`a.example`)\ntraefik.tcp.routers.b.tls.passthrough=true",
            "b (tcp)",
        ),
    ] {
        let done = Imported::labels(&format!("{SITE}{labels}"));
        assert!(done.routes.is_empty() && done.lost.contains(reason), "{labels}: {}", done.lost);
    }
}

#[test]
fn traefiks_own_settings_apply_to_all_routers() {
    let web = [service("shop_web", SITE)];
    let summary = |flags| Imported::from(&swarm(flags, &web)).summary();
    assert_eq!(
        summary("--entryPoints.websecure.http.middlewares auth@swarm"),
        ["https://a.example auth_users"]
    );
    let twice = "--entrypoints.websecure.http.middlewares=missing@file --entrypoints.websecure.http.middlewares=auth@swarm";
    assert_eq!(summary(twice), [""; 0]);
    assert_eq!(summary("--entrypoints.web.asDefault"), ["http://a.example"]);
    for flags in [
        "--providers.swarm.exposedByDefault=false",
        "--providers.swarm.constraints=Label(`zone`,`public`)",
        "--entrypoints.vpn.asDefault",
        "--providers.file.directory=/rules",
        "--configFile=/traefik.yml",
    ] {
        assert_eq!(summary(flags), [""; 0], "{flags}");
    }
    let mut all = swarm("--entrypoints.vpn.asDefault", &web);
    all.traefik.public_entry_points.push("vpn".into());
    assert_eq!(Imported::from(&all).summary(), ["http://a.example"]);
    all.traefik.is_replaced = false;
    assert!(Imported::from(&all).lost.contains("traefik has port 80 or 443; --routes"));
    all.services.pop();
    assert!(Imported::from(&all).lost.contains("static configuration is not known"));

    let flags = "--entrypoints.web.proxyProtocol.trustedIPs=10.0.0.1 --entrypoints.vpn.forwardedHeaders.trustedIPs=10.8.0.0/24 \
        --certificatesresolvers.le.acme.dnschallenge.provider=cloudflare --certificatesresolvers.le.acme.eab.kid=k1 \
        --certificatesresolvers.le.acme.email=$(reboot) --entrypoints.websecure.http.tls.certresolver=le \
        --entrypoints.websecure.http.tls.domains[0].main=a.example";
    let wanted = "skep swarm update --proxy-protocol-from 10.0.0.1 --acme-email VALUE --acme-eab key=k1,secret-file=FILE \
        --acme-dns provider=cloudflare,domain=a.example,secret-file=FILE";
    assert_eq!(Imported::from(&swarm(flags, &web)).files[1].before, [wanted]);
}

#[test]
fn files_and_configs_define_middlewares_routers_and_tls_options() {
    let labels = "routers.a.rule=Host(`a.example`)\nrouters.a.middlewares=sso@file\n\
        routers.b.rule=Host(`b.example`)\nrouters.b.tls.options=mtls@file\nrouters.c.rule=Host(`c.example`)";
    let mut all =
        swarm("--providers.file.directory=/rules", &[service("shop_web", labels), service("sso_gate", "")]);
    let toml = "[tls.options.mtls.clientAuth]\nclientAuthType = 'RequireAndVerifyClientCert'\n\
        [http.routers.c]\nrule = 'Host(`c.example`) && PathPrefix(`/nas/`)'\nservice = 'nas'\n\
        [[http.services.nas.loadBalancer.servers]]\nurl = 'http://192.0.2.1'";
    let yaml = "http: {middlewares: {sso: {forwardAuth: {address: 'http://{{ env \"GATE\" }}:9091/verify', authResponseHeaders: [User]}}}}";
    let data = base64::Engine::encode(&base64::engine::general_purpose::STANDARD, yaml);
    all.configs.push(json!({ "Spec": { "Name": "rules", "Data": data } }));
    let container = &mut all.services[2]["Spec"]["TaskTemplate"]["ContainerSpec"];
    container["Configs"] = json!([{ "ConfigName": "rules", "File": { "Name": "/rules/sso.yml" } }]);
    container["Env"] = json!(["GATE=sso_gate"]);
    all.traefik.files = Some(vec![("more.toml".into(), toml.into())]);
    let done = Imported::from(&all);
    let gate = "http://sso-gate-9091.internal";
    let guarded = format!("https://a.example {gate}/verify");
    assert_eq!(done.summary(), [&guarded, "https://c.example", "https://c.example/nas deny", gate]);
    assert_eq!(done.routes[0].1.forward_auth.as_ref().unwrap().headers, ["User"]);
    assert!(done.routes[3].0 == "gate" && done.routes[3].1.internal && done.routes[3].1.port == 9091);
    assert!(
        done.lost.contains("client certificates") && done.lost.contains("192.0.2.1 is not"),
        "{}",
        done.lost
    );

    let own = "entryPoints: {web: {address: ':80'}}\nproviders: {swarm: {defaultRule: 'Host(`{{ normalize .Name }}.example`)'}}";
    all.traefik.files = Some(vec![("traefik.yml".into(), own.into())]);
    assert_eq!(Imported::from(&all).summary(), ["http://c.example", "http://sso-gate.example"]);

    all.traefik.files =
        Some(vec![("traefik.yml".into(), own.replace("swarm:", "file: {directory: /dyn}, swarm:"))]);
    let done = Imported::from(&all);
    assert!(done.routes.is_empty() && done.lost.contains("defines in /dyn is not known"), "{}", done.lost);

    all.traefik.files = Some(vec![("loop.yml".into(), "{{ range $i }}".into())]);
    let done = Imported::from(&all);
    assert!(done.routes.is_empty() && done.lost.contains("loop.yml cannot be read"), "{}", done.lost);
}

#[test]
fn a_stack_that_is_deployed_alone_opens_nothing() {
    let admin = |middleware: &str| {
        let labels = format!(
            "routers.admin.rule=Host(`a.example`) && PathPrefix(`/admin/`)\nrouters.admin.middlewares={middleware}"
        );
        Imported::from(&swarm("", &[service("shop_web", SITE), service("tools_admin", &labels)]))
    };
    assert!(admin("missing").routes.iter().any(|(service, route)| service == "web" && route.deny));
    assert!(admin("auth").files[1].before[0].starts_with("skep stack deploy -c tools.yml tools"));

    let guarded = format!(
        "{SITE}routers.site.middlewares=m\nmiddlewares.m.forwardauth.address=https://sso.example/verify"
    );
    let both = [service("shop_web", &guarded), service("sso_gate", "routers.gate.rule=Host(`sso.example`)")];
    let done = Imported::from(&swarm("", &both));
    assert_eq!(
        done.summary(),
        ["https://a.example https://sso.example/verify", "https://sso.example", "https://sso.example/verify"]
    );
    assert!(done.files[1].before[0].starts_with("skep stack deploy -c sso.yml sso"));

    let wildcard = r"routers.all.rule=HostRegexp(`^.+\.a\.internal$`)
        routers.all.priority=1
        routers.one.rule=Host(`one.a.internal`)
        routers.one.middlewares=missing";
    assert_eq!(Imported::labels(wildcard).summary(), ["https://*.a.internal", "https://one.a.internal deny"]);
    assert!(Imported::labels(&wildcard.replace("`one", "`o_e")).routes.is_empty());
}

#[test]
fn the_order_of_deployment_is_never_circular() {
    let deployed_first = |done: &Imported, stack: &str| -> Vec<String> {
        let file = done.files.iter().find(|file| file.stack == stack).unwrap();
        let commands = file.before.iter().filter_map(|it| it.strip_prefix("skep stack deploy -c "));
        commands.map(|rest| rest.split('.').next().unwrap().to_owned()).collect()
    };
    let admin = |router: &str, host: &str, middleware: &str| {
        format!(
            "routers.{router}.rule=Host(`{host}`) && PathPrefix(`/admin/`)\nrouters.{router}.middlewares={middleware}\n"
        )
    };
    // Alone, shop would serve /admin to everybody, whereas tools only answers 503.
    let tools = admin("a", "a.example", "m") + "middlewares.m.forwardauth.address=https://a.example/verify";
    let done = Imported::from(&swarm("", &[service("shop_web", SITE), service("tools_admin", &tools)]));
    assert_eq!(deployed_first(&done, "shop"), ["tools"]);
    assert_eq!(deployed_first(&done, "tools"), [""; 0]);

    let shop = admin("b", "b.example", "auth") + SITE;
    let tools = admin("a", "a.example", "auth") + "routers.tools.rule=Host(`b.example`)";
    let done = Imported::from(&swarm("", &[service("shop_web", &shop), service("tools_admin", &tools)]));
    assert!(deployed_first(&done, "shop").is_empty() && deployed_first(&done, "tools").is_empty());
    assert_eq!(done.lost.matches("no order of deployment is safe").count(), 2, "{}", done.lost);
}

#[test]
fn version_2_has_its_own_rules_and_other_proxies_are_named() {
    let labels =
        "routers.a.rule=Host(`a.example`, `b.example`)\nrouters.c.rule=HostRegexp(`{name}.c.internal`)";
    let mut all = swarm("--providers.docker.swarmMode=true", &[service("shop_web", labels)]);
    assert_eq!(
        Imported::from(&all).summary(),
        ["https://*.c.internal", "https://a.example", "https://b.example"]
    );
    all.services[0]["Spec"]["Labels"] = json!({ "caddy_1": "a.example" });
    all.services[1]["Spec"]["TaskTemplate"]["ContainerSpec"]["Env"] = json!(["VIRTUAL_HOST=a.example"]);
    let lost = Imported::from(&all).lost;
    assert!(lost.contains("caddy-docker-proxy") && lost.contains("VIRTUAL_HOST"), "{lost}");
}

proptest::proptest! {
    #[test]
    fn no_rule_or_prefix_makes_a_route_that_is_refused(
        kind in "Path|PathPrefix|PathRegexp|HostRegexp|Host|ClientIP",
        text in r"\^?/?([a/.é{}*?%`)]|\.\.){0,6}",
        syntax in "v2|v3",
    ) {
        let labels = format!(
            "{SITE}routers.b.rule=Host(`a.example`) && {kind}(`{text}`)\nrouters.b.rulesyntax={syntax}\nrouters.b.middlewares=auth,strip\n\
             middlewares.strip.stripprefix.prefixes=/a,{text}"
        );
        let lost = Imported::labels(&labels).lost;
        assert!(!lost.contains("x-skep"), "{lost}");
    }
}
