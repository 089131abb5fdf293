//! The options of Traefik's routers, services and middlewares.
//!
//! One mistake makes Traefik ignore all labels of a service, or all files. So an unknown option counts even where it
//! would be harmless.

use super::settings::{Settings, switch};

/// Sections below `http`, with their options. `*` is any name, and all is accepted below an option that ends in `+`.
/// `?` marks a boolean, and `#` a whole number.
const OPTIONS: &[(&str, &str)] = &[
    ("routers.*", "entrypoints middlewares service rule rulesyntax priority# parentrefs observability+"),
    ("routers.*.tls", "options certresolver domains+"),
    ("serverstransports", "*+"),
    ("services.*", "middlewares weighted+ mirroring+ failover+ highestrandomweight+"),
    (
        "services.*.loadbalancer",
        "sticky+ strategy healthcheck+ passivehealthcheck+ passhostheader? responseforwarding+ serverstransport servers+",
    ),
    ("services.*.loadbalancer.server", "port scheme url weight# preservepath?"),
    (
        "middlewares.*",
        "addprefix+ circuitbreaker+ compress+ contenttype+ digestauth+ encodedcharacters+ errors+ grpcweb+ inflightreq+ \
         passtlsclientcert+ plugin+ replacepath+ replacepathregex+ retry+ stripprefixregex+",
    ),
    ("middlewares.*.basicauth", "users usersfile realm removeheader? headerfield"),
    (
        "middlewares.*.buffering",
        "maxrequestbodybytes# memrequestbodybytes# maxresponsebodybytes# memresponsebodybytes# retryexpression",
    ),
    ("middlewares.*.chain", "middlewares"),
    (
        "middlewares.*.forwardauth",
        "address tls+ trustforwardheader? authresponseheaders authresponseheadersregex authrequestheaders headerfield \
         addauthcookiestoresponse forwardbody? maxbodysize# maxresponsebodysize# preservelocationheader? \
         preserverequestmethod? authsigninurl",
    ),
    (
        "middlewares.*.headers",
        "customrequestheaders.* customresponseheaders.* accesscontrolallowcredentials? accesscontrolallowheaders \
         accesscontrolallowmethods accesscontrolalloworiginlist accesscontrolalloworiginlistregex \
         accesscontrolexposeheaders accesscontrolmaxage# addvaryheader? allowedhosts hostsproxyheaders sslproxyheaders.* \
         stsseconds# stsincludesubdomains? stspreload? forcestsheader? framedeny? customframeoptionsvalue \
         contenttypenosniff? browserxssfilter? custombrowserxssvalue contentsecuritypolicy \
         contentsecuritypolicyreportonly publickey referrerpolicy permissionspolicy featurepolicy isdevelopment? \
         sslredirect? ssltemporaryredirect? sslhost sslforcehost?",
    ),
    ("middlewares.*.ipallowlist", "sourcerange ipstrategy+ rejectstatuscode#"),
    ("middlewares.*.ipwhitelist", "sourcerange ipstrategy+"),
    ("middlewares.*.ratelimit", "average# period burst# sourcecriterion+ redis+"),
    ("middlewares.*.redirectregex", "regex replacement permanent?"),
    ("middlewares.*.redirectscheme", "scheme port permanent?"),
    ("middlewares.*.stripprefix", "prefixes forceslash?"),
];

/// The path of the first setting that is not known, or whose value has the wrong type.
pub(super) fn mistake(settings: &Settings) -> Option<String> {
    let wrong = settings.at("http").leaves().into_iter().find(|(keys, text)| !is_known(keys, text));
    wrong.map(|(keys, _)| format!("http.{}", keys.join(".")))
}

fn is_known(keys: &[String], text: &str) -> bool {
    let fits = |section: &str, option: &str| {
        let path = || section.split('.').chain(option.trim_end_matches(['+', '?', '#']).split('.'));
        let is_named = |(key, known): (&String, &str)| known == "*" || key.split('[').next() == Some(known);
        keys.iter().zip(path()).all(is_named)
            && match option.chars().last() {
                _ if keys.len() < path().count() => text.is_empty() || switch(text).is_some(),
                Some('+') => true,
                _ if keys.len() > path().count() => false,
                Some('?') => switch(text).is_some(),
                Some('#') => text.parse::<i64>().is_ok(),
                _ => true,
            }
    };
    OPTIONS.iter().any(|(section, options)| options.split(' ').any(|option| fits(section, option)))
}
