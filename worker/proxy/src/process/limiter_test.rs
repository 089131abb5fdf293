use super::*;

#[test]
fn one_address_cannot_take_all_connections() {
    let limiter = Arc::new(ConnectionLimiter::new(1000));
    let fill = |address: &str, trusted| -> Vec<ConnectionPermit> {
        std::iter::from_fn(|| limiter.admit(address.parse().unwrap(), trusted)).collect()
    };
    let greedy = fill("2001:db8::1", false);
    assert_eq!(greedy.len(), 750);
    assert!(fill("2001:db8::2", false).is_empty());
    assert_eq!(fill("2001:db8::2", true).len(), 250);
    assert_eq!(fill("192.0.2.1", false).len(), 250);
    drop(greedy);
    assert_eq!(limiter.connections(), 0);
    assert!(limiter.counts.lock().by_address.is_empty());
}
