//! Translates the middleware `headers`.

use skep_model::Labels;

use super::chain::Chain;
use super::settings::Settings;

/// Options that set a response header: to their own value, or to this one if they are on. The last one wins.
const RESPONSE_HEADERS: [(&str, &str, &str); 16] = [
    ("framedeny", "X-Frame-Options", "DENY"),
    ("customframeoptionsvalue", "X-Frame-Options", ""),
    ("contenttypenosniff", "X-Content-Type-Options", "nosniff"),
    ("browserxssfilter", "X-XSS-Protection", "1; mode=block"),
    ("custombrowserxssvalue", "X-XSS-Protection", ""),
    ("contentsecuritypolicy", "Content-Security-Policy", ""),
    ("contentsecuritypolicyreportonly", "Content-Security-Policy-Report-Only", ""),
    ("publickey", "Public-Key-Pins", ""),
    ("referrerpolicy", "Referrer-Policy", ""),
    ("permissionspolicy", "Permissions-Policy", ""),
    ("featurepolicy", "Feature-Policy", ""),
    ("accesscontrolallowcredentials", "Access-Control-Allow-Credentials", "true"),
    ("accesscontrolallowheaders", "Access-Control-Allow-Headers", ""),
    ("accesscontrolallowmethods", "Access-Control-Allow-Methods", ""),
    ("accesscontrolexposeheaders", "Access-Control-Expose-Headers", ""),
    ("accesscontrolmaxage", "Access-Control-Max-Age", ""),
];

impl Chain<'_> {
    pub(super) fn headers(&mut self, options: &Settings) -> Result<(), String> {
        let is_enforced = !options.is_on("isdevelopment");
        if is_enforced {
            Self::refuse_any(options, &["allowedHosts", "sslForceHost"])?;
            self.to_https |= options.is_on("sslredirect") || options.is_on("ssltemporaryredirect");
        }
        for (name, value) in options.at("customrequestheaders").entries() {
            // The proxy passes on the upgrade to a WebSocket by itself.
            if ["connection", "upgrade"].iter().any(|own| own.eq_ignore_ascii_case(name)) {
                self.omit(&format!("the request header {name}"));
            } else {
                set(&mut self.route.request_headers, name, &value.text);
            }
        }
        let mut own = Labels::new();
        options.at("customresponseheaders").entries().for_each(|(name, it)| set(&mut own, name, &it.text));
        for (option, name, value) in RESPONSE_HEADERS.into_iter().filter(|row| options.is_used(row.0)) {
            set(&mut own, name, if value.is_empty() { options.text(option) } else { value });
        }
        if is_enforced && options.number("stsseconds") != 0 {
            let flags = [("stsincludesubdomains", "; includeSubDomains"), ("stspreload", "; preload")];
            let flags: String =
                flags.iter().filter(|flag| options.is_on(flag.0)).map(|flag| flag.1).collect();
            set(
                &mut own,
                "Strict-Transport-Security",
                &format!("max-age={}{flags}", options.number("stsseconds")),
            );
        }
        match (
            &options.list("accesscontrolalloworiginlist")[..],
            options.is_used("accesscontrolalloworiginlistregex"),
        ) {
            ([], false) => {}
            ([origin], false) => {
                set(&mut own, "Access-Control-Allow-Origin", origin);
                self.omit("answers to CORS preflight requests, which the tasks have to give");
            }
            _ => self.omit("CORS for several origins, which the tasks have to grant"),
        }
        // A response passes the middlewares backwards, so the first one has the last word.
        self.route.response_headers.iter().for_each(|(name, value)| set(&mut own, name, value));
        self.route.response_headers = own;
        Ok(())
    }
}

pub(super) fn set(headers: &mut Labels, name: &str, value: &str) {
    headers.retain(|known, _| !known.eq_ignore_ascii_case(name));
    headers.insert(name.to_owned(), value.trim().replace(['\r', '\n'], " "));
}
