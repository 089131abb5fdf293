use super::*;

#[test]
fn one_address_cannot_take_all_connections() {
    let census = Arc::new(Census::new(1000));
    let fill = |address: &str, trusted| -> Vec<Seat> {
        std::iter::from_fn(|| census.admit(address.parse().unwrap(), trusted)).collect()
    };
    let greedy = fill("2001:db8::1", false);
    assert_eq!(greedy.len(), 750);
    assert!(fill("2001:db8::2", false).is_empty());
    assert_eq!(fill("2001:db8::2", true).len(), 250);
    assert_eq!(fill("192.0.2.1", false).len(), 250);
    drop(greedy);
    assert_eq!(census.connections(), 0);
    assert!(census.counts.lock().by_address.is_empty());
}
