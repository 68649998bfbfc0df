//! Reports of lost objects, and their return from a backup.

use super::*;

impl Cluster {
    async fn conditions(&self, from: usize, without: &[NodeId]) -> Vec<Condition> {
        self.storages[from].survey(None, without.to_vec()).await.0.into_keys().collect()
    }

    async fn put_back(&self, from: usize, object: &StoredObject, content: Vec<u8>) -> anyhow::Result<()> {
        self.storages[from].put_back(meeting(), file_of(object), stream::iter([Ok(content.into())]).boxed()).await
    }
}

#[tokio::test]
async fn a_survey_counts_the_copies_that_are_left_and_names_their_meeting() {
    let cluster = Cluster::new(5, None).await;
    let object = cluster.store(&content(10), || ()).await.expect("stored");
    let nodes = object.place.nodes();
    let asked = cluster.storages.iter().position(|one| !nodes.contains(&one.node)).expect("two have none");
    assert_eq!(cluster.conditions(asked, &nodes[..1]).await, [], "four nodes need two copies");
    for (node, expected) in nodes.iter().zip([Condition::TwoCopies, Condition::OneCopy, Condition::Unavailable]) {
        cluster.kill(*node).await;
        assert_eq!(cluster.conditions(asked, &[]).await, [expected]);
        let counts = Inventory::new(*node, 3).update(cluster.directory.read_local());
        assert_eq!((counts.lacking, counts.unavailable), (1, usize::from(!expected.is_readable())));
    }
    let survey = cluster.storages[asked].survey(None, nodes.to_vec()).await;
    let summary = format!("1 file or archive is lost, in \"Standup\" ({})", meeting());
    assert_eq!(survey.summaries().collect::<Vec<_>>(), [(Condition::Lost, summary)]);
}

#[tokio::test]
async fn deleted_and_damaged_objects_are_reported_on_all_nodes_until_they_are_put_back() {
    for (has_bucket, is_deleted) in [(false, true), (false, false), (true, true), (true, false)] {
        let bucket = has_bucket.then(Backend::for_tests);
        let cluster = Cluster::with_bucket(bucket.clone()).await;
        let object = cluster.store(&content(10), || ()).await.expect("stored");
        let holders = cluster.storages.iter().filter(|one| object.place.nodes().contains(&one.node));
        for backend in holders.map(|one| &one.disk.backend).chain(&bucket) {
            if is_deleted {
                backend.delete(object.id).await.expect("deleted");
            } else {
                backend.overwrite(object.id, vec![0; 10]).await;
            }
        }
        assert_eq!(cluster.conditions(1, &[]).await.len(), usize::from(is_deleted), "only damage takes a read to find");
        assert!(cluster.read(0, &object).await.is_err_and(|error| plenary_api::ports::storage::is_permanent(&error)));
        cluster.put_back(2, &object, vec![1; 10]).await.expect_err("the hash differs");
        for node in 0..3 {
            assert_eq!(cluster.conditions(node, &[]).await, [Condition::Lost]);
        }
        cluster.put_back(2, &object, content(10)).await.expect("put back");
        for node in 0..3 {
            assert_eq!(
                (cluster.conditions(node, &[]).await, cluster.read(node, &object).await),
                (vec![], Ok(content(10)))
            );
        }
    }
}

#[tokio::test]
async fn damage_is_still_known_after_a_restart() {
    let mut cluster = Cluster::new(1, None).await;
    let (object, node) = (cluster.store(&content(10), || ()).await.expect("stored"), NodeId::new(1));
    flip(&cluster.path(node, &object), 0);
    cluster.read(0, &object).await.expect_err("it is damaged");
    cluster.keep();
    let list = cluster.folders[&node].path().join("damaged");
    until("the damage is saved", async || std::fs::read(&list).is_ok_and(|text| !text.is_empty())).await;
    cluster.replicators.shutdown().await;
    cluster.storages[0].findings = Arc::default();
    cluster.keep();
    until("it is reported again", async || cluster.conditions(0, &[]).await == [Condition::Lost]).await;
}
