//! Sources that neither respond nor fail.

use tokio::net::TcpListener;
use tokio::time::timeout;

use super::*;
use crate::config::{Bucket, Secret};

#[tokio::test]
async fn a_read_passes_nodes_that_are_silent_from_the_start_or_fall_silent() {
    let (mut cluster, content) = (Cluster::new(5, None).await, content(1_000_000));
    let object = cluster.store(&content, || ()).await.expect("stored");
    let nodes = object.place.nodes();
    let reader = cluster.storages.iter().position(|one| !nodes.contains(&one.node)).expect("two have none");
    cluster.storages[reader].read_timeout = READ_TIMEOUT;
    cluster.network.silent.lock().insert(nodes[0]);
    let read = async {
        let parts = cluster.storages[reader].read(object.clone(), 0..object.size).await.expect("begun");
        cluster.network.silent.lock().insert(nodes[1]);
        parts.try_collect::<Vec<Bytes>>().await.expect("read").concat()
    };
    assert!(timeout(READ_TIMEOUT, read).await.expect("it waits for no timeout") == content);

    cluster.network.silent.lock().insert(nodes[2]);
    cluster.storages[reader].read_timeout = TICK;
    let refusal = timeout(DEADLINE, cluster.read(reader, &object)).await.expect("it has a deadline");
    assert_eq!(refusal, Err("no node that has this file responds".to_owned()));
}

#[tokio::test]
async fn a_node_that_is_short_of_memory_ends_an_unread_stream_and_the_read_continues_later() {
    let (cluster, content) = (Cluster::of_three().await, content(3_000_000));
    let object = cluster.store(&content, || ()).await.expect("stored");
    let reader = cluster.storages.iter().find(|one| !object.place.nodes().contains(&one.node)).expect("one has none");
    let transfers = &cluster.storages[0].transfers;
    transfers.follow_memory(0, 1_000_000_000, u64::MAX);
    // This is the whole reserve.
    let _others = transfers.reserve(90_000_000);
    let parts = reader.read(object.clone(), 0..object.size).await.expect("begun");
    until("the stream ends", async || !transfers.is_reserve_strained()).await;
    assert!(parts.try_collect::<Vec<Bytes>>().await.expect("read").concat() == content);
}

#[tokio::test]
async fn a_read_from_a_silent_bucket_has_a_deadline() {
    crate::install_crypto();
    let silent = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.expect("a port");
    let endpoint = format!("http://{}", silent.local_addr().expect("an address"));
    let (name, access_key, secret) = ("files".to_owned(), "ADA".to_owned(), Secret("s3cret".to_owned()));
    let bucket = Backend::in_bucket(&Bucket { name, endpoint, access_key, secret, ..Bucket::default() }, "cluster");
    let mut cluster = Cluster::with_bucket(Some(bucket.expect("a client"))).await;
    cluster.storages[0].read_timeout = TICK;
    let id = ObjectId::from_uuid(Uuid::from_u128(1));
    let object = StoredObject { id, size: 10, sha256: [0; 32], place: ObjectPlace::Bucket };
    let refusal = timeout(DEADLINE, cluster.read(0, &object)).await.expect("it has a deadline");
    assert!(refusal.is_err_and(|error| error.starts_with("the storage service has failed")));
    assert_eq!(cluster.storages[0].findings.damaged(), 0, "silence is no loss");
}
