//! Checks the certificates of registries.

use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{WebPkiServerVerifier, verify_server_name};
use rustls::crypto::{CryptoProvider, verify_tls12_signature, verify_tls13_signature};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, DigitallySignedStruct, RootCertStore, SignatureScheme};
use rustls_pki_types::{CertificateDer, ServerName, UnixTime};
use x509_parser::time::ASN1Time;

/// Which server certificates are accepted.
#[derive(Debug)]
pub(super) enum Trust {
    /// All certificates.
    All,
    /// Certificates signed by a known authority, and those that are stored on this host themselves.
    Known { authorities: Arc<WebPkiServerVerifier>, held: Vec<CertificateDer<'static>> },
}

impl Trust {
    /// Trusts these authorities. `held` contains the same certificates, since a registry's own certificate
    /// may be among them.
    pub(super) fn known(
        roots: RootCertStore,
        held: Vec<CertificateDer<'static>>,
    ) -> Result<Self, rustls::Error> {
        let provider = Arc::new(skep_tls::crypto_provider());
        let built = WebPkiServerVerifier::builder_with_provider(Arc::new(roots), provider).build();
        let authorities = built.map_err(|error| rustls::Error::General(error.to_string()))?;
        Ok(Self::Known { authorities, held })
    }
}

/// Checks the server's certificate, and that the server has its private key.
#[derive(Debug)]
pub(super) struct Verifier {
    pub(super) provider: Arc<CryptoProvider>,
    pub(super) trust: Trust,
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        chain: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        match &self.trust {
            Trust::All => Ok(ServerCertVerified::assertion()),
            // A certificate made with `openssl req -x509` is marked as an authority. The library refuses such
            // a certificate for a server, but small registries use them.
            Trust::Known { held, .. } if held.contains(certificate) => verify_held(certificate, name, now),
            Trust::Known { authorities, .. } => {
                authorities.verify_server_cert(certificate, chain, name, ocsp, now)
            }
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls12_signature(
            message,
            certificate,
            signature,
            &self.provider.signature_verification_algorithms,
        )
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls13_signature(
            message,
            certificate,
            signature,
            &self.provider.signature_verification_algorithms,
        )
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.provider.signature_verification_algorithms.supported_schemes()
    }
}

/// Checks the name and the validity of a certificate that is stored on this host.
fn verify_held(
    certificate: &CertificateDer<'_>,
    name: &ServerName<'_>,
    now: UnixTime,
) -> Result<ServerCertVerified, rustls::Error> {
    verify_server_name(&ParsedCertificate::try_from(certificate)?, name)?;
    let read = x509_parser::parse_x509_certificate(certificate);
    let (_, read) = read.map_err(|_| CertificateError::BadEncoding)?;
    let now = i64::try_from(now.as_secs()).ok().and_then(|now| ASN1Time::from_timestamp(now).ok());
    match now {
        Some(now) if now < read.validity().not_before => Err(CertificateError::NotValidYet.into()),
        Some(now) if now <= read.validity().not_after => Ok(ServerCertVerified::assertion()),
        _ => Err(CertificateError::Expired.into()),
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    /// Checks a self-signed server certificate.
    fn reported(is_held: bool, name: &str, year: u64) -> Result<(), rustls::Error> {
        let mut parameters = rcgen::CertificateParams::new(vec!["registry.lan".to_owned()]).unwrap();
        parameters.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
        parameters.not_before = rcgen::date_time_ymd(2020, 1, 1);
        parameters.not_after = rcgen::date_time_ymd(2030, 1, 1);
        let own = parameters.self_signed(&rcgen::KeyPair::generate().unwrap()).unwrap().der().clone();
        let other = rcgen::CertificateParams::new(Vec::new()).unwrap();
        let other = other.self_signed(&rcgen::KeyPair::generate().unwrap()).unwrap().der().clone();
        let mut roots = RootCertStore::empty();
        roots.add(other.clone()).unwrap();
        let trust =
            Trust::known(roots, if is_held { vec![other, own.clone()] } else { vec![other] }).unwrap();
        let verifier = Verifier { provider: Arc::new(skep_tls::crypto_provider()), trust };
        let now = UnixTime::since_unix_epoch(Duration::from_secs((year - 1970) * 31_557_600 + 86_400));
        let verified = verifier.verify_server_cert(&own, &[], &ServerName::try_from(name).unwrap(), &[], now);
        verified.map(drop)
    }

    #[test]
    fn a_registrys_own_certificate_is_trusted_if_the_host_holds_it() {
        assert_eq!(reported(true, "registry.lan", 2026), Ok(()));
        assert!(reported(false, "registry.lan", 2026).is_err());
        for (year, wrong) in [(2019, CertificateError::NotValidYet), (2031, CertificateError::Expired)] {
            assert_eq!(reported(true, "registry.lan", year), Err(wrong.into()));
        }
        let other = reported(true, "other.lan", 2026).unwrap_err();
        assert!(matches!(other, rustls::Error::InvalidCertificate(_)), "{other}");
    }
}
