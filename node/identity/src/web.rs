//! Certificates for routes. A bundle is a chain, with its leaf first, and the leaf's key, all in PEM.

use std::time::Duration;

use rcgen::{
    BasicConstraints, CertificateParams, CidrSubnet, DistinguishedName, DnType, ExtendedKeyUsagePurpose,
    GeneralSubtree, IsCa, Issuer, KeyPair, KeyUsagePurpose, NameConstraints,
};
use rustls::sign::CertifiedKey;
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, PrivateKeyDer};
use skep_model::{ClusterId, RESERVED_DOMAINS, Timestamp, limits};
use x509_parser::extensions::GeneralName;

use crate::certificate::validity;

/// Of a certificate from the swarm's authority.
const VALIDITY: Duration = Duration::from_secs(90 * 86_400);

/// What the leaf of a bundle says.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Leaf {
    /// Its DNS names, in lower case.
    pub names: Vec<String>,
    pub valid_from: Timestamp,
    pub expires_at: Timestamp,
}

/// Reads a bundle. It does not check whether clients trust the chain.
///
/// # Errors
/// What is missing or does not fit.
pub fn read(bundle: &[u8]) -> Result<Leaf, String> {
    let unreadable = |error: &dyn std::fmt::Display| format!("the certificate cannot be read: {error}");
    let chain: Vec<_> = CertificateDer::pem_slice_iter(bundle)
        .collect::<Result<_, _>>()
        .map_err(|error| unreadable(&error))?;
    let first = chain
        .first()
        .ok_or("it has no certificate: put the chain and its private key into it, both in PEM")?
        .clone();
    let key = PrivateKeyDer::from_pem_slice(bundle)
        .map_err(|_| "it has no private key: append one in PEM, without a passphrase")?;
    CertifiedKey::from_der(chain, key, &skep_tls::crypto_provider()).map_err(|error| match error {
        rustls::Error::InconsistentKeys(_) => {
            "the private key does not belong to the first certificate".to_owned()
        }
        other => format!("it cannot be used: {other}"),
    })?;
    let (_, leaf) = x509_parser::parse_x509_certificate(&first).map_err(|error| unreadable(&error))?;
    let names = leaf.subject_alternative_name().map_err(|error| unreadable(&error))?;
    let names =
        names.iter().flat_map(|extension| &extension.value.general_names).filter_map(|name| match name {
            GeneralName::DNSName(name) => Some(name.to_ascii_lowercase()),
            _ => None,
        });
    let [valid_from, expires_at] = [leaf.validity().not_before, leaf.validity().not_after].map(|time| {
        Timestamp::from_nanos(u64::try_from(time.timestamp()).unwrap_or(0).saturating_mul(1_000_000_000))
    });
    Ok(Leaf { names: names.collect(), valid_from, expires_at })
}

/// The certificates of a bundle that was made here.
pub fn chain(bundle: &str) -> &str {
    bundle.find("-----BEGIN PRIVATE KEY").map_or("", |key| &bundle[..key])
}

/// Makes the bundle of an authority. People install it in their browsers, so it can certify only private names. It
/// takes the key of the `old` bundle, unless that is empty.
///
/// # Errors
/// If the machine cannot make keys.
pub fn new_root(cluster: ClusterId, old: &str, now: Timestamp) -> Result<String, rcgen::Error> {
    let mut params = root(cluster);
    (params.not_before, params.not_after) = validity(now, limits::ROOT_CERTIFICATE_VALIDITY);
    let key =
        if old.is_empty() { crate::key::new_key()? } else { KeyPair::from_pem(&old[chain(old).len()..])? };
    // By default it follows from the key, and browsers refuse two certificates with one issuer and number.
    params.serial_number = Some(now.as_nanos().into());
    Ok(params.self_signed(&key)?.pem() + &key.serialize_pem())
}

/// Whether the name constraints of a root allow this name.
pub fn permits(root_bundle: &str, name: &str) -> bool {
    let Ok(root) = CertificateDer::from_pem_slice(root_bundle.as_bytes()) else { return false };
    let Ok((_, root)) = x509_parser::parse_x509_certificate(&root) else { return false };
    let constraints = root.name_constraints().ok().flatten();
    let mut permitted = constraints.iter().flat_map(|it| it.value.permitted_subtrees.iter().flatten());
    permitted.any(|it| matches!(it.base, GeneralName::DNSName(domain) if format!(".{name}").ends_with(&format!(".{domain}"))))
}

/// Makes a bundle for a private name.
///
/// # Errors
/// If the root is damaged.
pub fn issue(
    cluster: ClusterId,
    root_bundle: &str,
    name: &str,
    now: Timestamp,
) -> Result<String, rcgen::Error> {
    let root_key = KeyPair::from_pem(&root_bundle[chain(root_bundle).len()..])?;
    let mut params = leaf(name)?;
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
    params.distinguished_name.push(DnType::OrganizationName, "Skep");
    params.use_authority_key_identifier_extension = true;
    (params.not_before, params.not_after) = validity(now, VALIDITY);
    let key = crate::key::new_key()?;
    Ok(params.signed_by(&key, &Issuer::new(root(cluster), root_key))?.pem() + &key.serialize_pem())
}

/// Makes a key in PEM.
///
/// # Errors
/// If the machine cannot make keys.
pub fn new_key() -> Result<String, rcgen::Error> {
    Ok(crate::key::new_key()?.serialize_pem())
}

/// Makes a certificate signing request in DER.
///
/// # Errors
/// If the key is damaged.
pub fn signing_request(name: &str, key: &str) -> Result<Vec<u8>, rcgen::Error> {
    Ok(leaf(name)?.serialize_request(&KeyPair::from_pem(key)?)?.der().to_vec())
}

/// It has no common name, which could have only 64 characters.
fn leaf(name: &str) -> Result<CertificateParams, rcgen::Error> {
    let mut params = CertificateParams::new([name.to_owned()])?;
    params.distinguished_name = DistinguishedName::new();
    Ok(params)
}

fn root(cluster: ClusterId) -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name = DistinguishedName::new();
    params.distinguished_name.push(DnType::CommonName, format!("Skep swarm {cluster}"));
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    let all_addresses = [CidrSubnet::from_v4_prefix([0; 4], 0), CidrSubnet::from_v6_prefix([0; 16], 0)];
    params.name_constraints = Some(NameConstraints {
        permitted_subtrees: RESERVED_DOMAINS.map(|name| GeneralSubtree::DnsName(name.into())).into(),
        excluded_subtrees: all_addresses.map(GeneralSubtree::IpAddress).into(),
    });
    params
}

#[cfg(test)]
mod tests {
    use rustls::RootCertStore;
    use rustls::client::WebPkiServerVerifier;
    use rustls::client::danger::ServerCertVerifier;
    use rustls_pki_types::UnixTime;

    use super::*;

    #[test]
    fn the_root_is_trusted_for_private_names_only() {
        let (cluster, now) = (ClusterId::new(1), skep_runtime::Env::real().now());
        let (key, mut narrow) = (crate::key::new_key().unwrap(), root(cluster));
        narrow.name_constraints.as_mut().unwrap().permitted_subtrees.truncate(2);
        let old = narrow.self_signed(&key).unwrap().pem() + &key.serialize_pem();
        let root = new_root(cluster, &old, now).unwrap();
        assert!(permits(&old, "a.internal") && !permits(&old, "nas.lan") && permits(&root, "nas.lan"));
        assert!(root.ends_with(&key.serialize_pem()), "the copies of the old root stay good");
        let mut roots = RootCertStore::empty();
        roots.add(CertificateDer::from_pem_slice(chain(&root).as_bytes()).unwrap()).unwrap();
        let verifier =
            WebPkiServerVerifier::builder_with_provider(roots.into(), skep_tls::crypto_provider().into())
                .build()
                .unwrap();
        for (name, trusted) in [
            ("shop.localhost", true),
            ("a.b.internal", true),
            ("nas.home.arpa", true),
            ("a.arpa", false),
            ("bank.example.com", false),
        ] {
            let bundle = issue(cluster, &root, name, now).unwrap();
            assert_eq!(read(bundle.as_bytes()).unwrap().names, [name]);
            let leaf = CertificateDer::from_pem_slice(bundle.as_bytes()).unwrap();
            let verdict =
                verifier.verify_server_cert(&leaf, &[], &name.try_into().unwrap(), &[], UnixTime::now());
            assert_eq!(verdict.is_ok(), trusted, "{name}: {verdict:?}");
        }
        assert!(read(chain(&root).as_bytes()).unwrap_err().contains("no private key"));
        let mixed = format!("{}{}", chain(&root), new_key().unwrap());
        assert!(read(mixed.as_bytes()).unwrap_err().contains("does not belong"));
    }
}
