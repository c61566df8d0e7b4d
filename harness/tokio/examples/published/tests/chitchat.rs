//! chitchat 0.10.0 fails an assertion when it gets a delta that was computed from a stale digest. 0.10.1 fixes that.

#[path = "../../chitchat/src/transport.rs"]
mod transport;

use std::net::SocketAddr;
use std::time::Duration;

use chitchat::{ChitchatConfig, ChitchatId, FailureDetectorConfig, spawn_chitchat};
use orrery_tokio::net;
use orrery_tokio::prelude::*;
use published_async::{finds, is_fixed};
use serde::{Deserialize, Serialize};

/// A change to the keys of the member that is asked.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Operation {
    Set(u8),
    Delete(u8),
}

struct Member;

impl App for Member {
    type Config = ();
    type Operation = Operation;
    type Output = ();
    type View = ();

    const USES_TCP: bool = false;

    async fn main(host: Host<Self>) -> Result {
        let (id, generation) = (host.id(), host.incarnation().into());
        let address = |node| SocketAddr::new(net::ip(node), 7280);
        let config = ChitchatConfig {
            chitchat_id: ChitchatId::new(id.to_string(), generation, address(id)),
            cluster_id: String::from("test"),
            gossip_interval: Duration::from_millis(100),
            listen_addr: address(id),
            seed_nodes: vec![address(NodeId(1)).to_string()],
            failure_detector_config: FailureDetectorConfig::default(),
            // Outages must be able to outlast it.
            marked_for_deletion_grace_period: Duration::from_millis(200),
            catchup_callback: None,
            extra_liveness_predicate: None,
        };
        let gossip = spawn_chitchat(config, vec![], &transport::Udp).await?;
        host.answer(async move |operation| {
            let chitchat = gossip.chitchat();
            match operation {
                Operation::Set(key) => chitchat.lock().await.self_node_state().set(key, "value"),
                Operation::Delete(key) => {
                    chitchat.lock().await.self_node_state().delete(&key.to_string());
                }
            }
            // This spaces the changes.
            tokio::time::sleep(Duration::from_millis(200)).await;
            Ok(())
        })
        .await
    }

    fn label(_: u16, bytes: &[u8]) -> Option<String> {
        transport::label(bytes)
    }
}

fn under_faults() -> PropertyTest<Hosted<Member>> {
    let operations =
        prop_oneof![(0..2_u8).prop_map(Operation::Set), (0..2_u8).prop_map(Operation::Delete)];
    orrery_tokio::sweep::<Member>(()).nodes(3).clients(2, operations).outages(ms(0)..secs(1))
}

#[test]
fn a_stale_delta_fails_an_assertion() {
    if is_fixed() {
        under_faults().run(0..300);
    } else {
        assert!(finds(under_faults, 0..300, "monotonic_property"));
    }
}
