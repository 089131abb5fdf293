//! Questions to a container's DNS server: any bytes get one short answer to the same question, or none.
#![cfg_attr(feature = "libfuzzer", no_main)]

use std::net::Ipv4Addr;

use skep_fuzz::fuzz_target;
use skep_model::{
    Backend, EndpointNetwork, EndpointService, EndpointTable, NetworkId, NodeId, ServiceId, TaskId, Vip,
};
use skep_network::fuzzing::Resolver;

const NETWORK: NetworkId = NetworkId::new(1);
/// Largest answer that the server sends by UDP, in bytes.
const UDP_BYTES: usize = 4096;
/// The flag of answers in the third byte of a message (RFC 1035, section 4.1.1).
const ANSWER: u8 = 0x80;

thread_local! {
    static RESOLVER: Resolver = Resolver::new(vec![NETWORK], &table());
}

fuzz_target!(|query: &[u8]| {
    for tcp in [false, true] {
        let Some(answer) = RESOLVER.with(|resolver| resolver.answer(query, tcp)) else { continue };
        assert_eq!(answer[..2], query[..2], "another question's number");
        assert!(answer[2] & ANSWER != 0 && query[2] & ANSWER == 0, "answers are not answered");
        assert!(answer.len() <= if tcp { usize::from(u16::MAX) } else { UDP_BYTES });
    }
});

/// The names of a service `web` with so many tasks that not all fit into an answer by UDP.
fn table() -> EndpointTable {
    let backend = |number: u8| Backend {
        task: TaskId::new(number.into()),
        name: format!("shop_web.{number}").into(),
        node: NodeId::new(1),
        addresses: [(NETWORK, Ipv4Addr::new(10, 0, 1, number))].into(),
        ready: true,
        standby: false,
    };
    EndpointTable {
        networks: vec![EndpointNetwork {
            id: NETWORK,
            name: "shop_default".into(),
            subnet: "10.0.1.0/24".parse().expect("a subnet"),
            subnet6: "fd00:1::/64".parse().ok(),
            internal: false,
            encrypted: false,
        }],
        services: vec![EndpointService {
            id: ServiceId::new(1),
            name: "shop_web".into(),
            vips: vec![Vip {
                network: NETWORK,
                address: Some(Ipv4Addr::new(10, 0, 1, 254)),
                aliases: vec!["web".into()],
            }],
            published: Vec::new(),
            backends: (1..=250).map(backend).collect(),
            by_source: false,
            prefer_local: false,
            slot_prefixes: Vec::new(),
        }],
        ..EndpointTable::default()
    }
}
