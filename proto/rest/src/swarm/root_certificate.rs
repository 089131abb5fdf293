//! Checks the root certificate in requests to create or update a swarm.

use crate::{SwarmInit, SwarmSpec, Unsupported};

/// The message for requests with an external certificate authority.
const NO_EXTERNAL: &str = "Skep signs the certificates of its nodes itself and does not use an external authority: let that authority sign \
    a CA certificate for the swarm, and provide it with its key: skep swarm ca --rotate --ca-cert FILE --ca-key FILE";

impl SwarmSpec {
    /// The provided root certificate and its key, both PEM.
    ///
    /// # Errors
    /// If only one of the two is given, or an external authority is requested.
    pub fn signing_root(&self) -> Result<Option<(String, String)>, Unsupported> {
        if !self.ca_config.external_authorities.is_empty() {
            return Err(Unsupported::value("CAConfig.ExternalCAs", NO_EXTERNAL));
        }
        let (certificate, key) = (&self.ca_config.signing_certificate, &self.ca_config.signing_key);
        match (certificate.as_str(), key.as_str()) {
            ("", "") => Ok(None),
            ("", _) => {
                let reason = "the certificate of this key is missing (SigningCACert)";
                Err(Unsupported::value("CAConfig.SigningCAKey", reason))
            }
            (_, "") => {
                let reason =
                    "its key is missing (SigningCAKey): Skep signs the certificates of its nodes itself";
                Err(Unsupported::value("CAConfig.SigningCACert", reason))
            }
            (certificate, key) => Ok(Some((certificate.to_owned(), key.to_owned()))),
        }
    }
}

impl SwarmInit {
    /// Checks that no root certificate is provided, because a new swarm always generates its own.
    ///
    /// # Errors
    /// If one is provided.
    pub(crate) fn own_root(&self) -> Result<(), Unsupported> {
        match self.spec.signing_root()? {
            None => Ok(()),
            Some(_) => Err(Unsupported::value(
                "CAConfig.SigningCACert",
                "a new swarm generates its own root certificate; replace it afterwards: skep swarm ca --rotate --ca-cert FILE --ca-key FILE",
            )),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn spec(settings: Value) -> SwarmSpec {
        crate::read_request(json!({ "CAConfig": settings }).to_string().as_bytes()).unwrap()
    }

    #[test]
    fn a_root_is_a_certificate_with_its_key() {
        for none in [
            json!(null),
            json!({}),
            json!({"ExternalCAs": [], "SigningCACert": ""}),
            json!({"ExternalCAs": null}),
        ] {
            assert_eq!(spec(none).signing_root().unwrap(), None);
        }
        let both = spec(json!({"SigningCACert": "c", "SigningCAKey": "k"}));
        assert_eq!(both.signing_root().unwrap(), Some(("c".into(), "k".into())));
        for (half, missing) in [("SigningCACert", "SigningCAKey"), ("SigningCAKey", "SigningCACert")] {
            let refused = spec(json!({ half: "x" })).signing_root().unwrap_err().to_string();
            assert!(refused.contains(missing), "{refused}");
        }
        let init = SwarmInit { spec: both, ..SwarmInit::default() };
        assert!(init.supported().unwrap_err().to_string().contains("--rotate"));
    }

    // TestUpdateSwarmAddExternalCA in moby's test suite. There it is accepted; here it is refused with an
    // explanation.
    #[test]
    fn an_external_authority_is_refused_and_it_says_what_to_do() {
        let external = json!({"ExternalCAs": [{"Protocol": "cfssl", "URL": "https://ca.example"}]});
        let refused = spec(external.clone()).signing_root().unwrap_err().to_string();
        assert!(refused.contains("ExternalCAs") && refused.contains("--ca-cert"), "{refused}");
        let init = SwarmInit { spec: spec(external), ..SwarmInit::default() };
        assert_eq!(init.supported().unwrap_err().to_string(), refused);
    }
}
