//! The number of copies, and their spread over the nodes.

use super::*;

impl Cluster {
    /// Writes objects through the first node. Their ids are fixed, so that the spread is the same in each run.
    async fn store_many(&self) -> Vec<StoredObject> {
        let mut objects = Vec::new();
        for number in 1..=70 {
            let (id, content) = (ObjectId::from_uuid(Uuid::from_u128(number)), stream::iter([Ok(Bytes::from("text"))]));
            objects.push(
                self.record(self.storages[0].write_object(id, content.boxed(), None).await.expect("stored")).await,
            );
        }
        objects
    }

    /// Whether each object has this many copies, and each node has its share of them, give or take a third.
    fn is_even(&self, objects: &[StoredObject], copies: usize) -> bool {
        let share = objects.len() * copies / self.storages.len();
        let held = |node: &NodeId| objects.iter().filter(|object| self.path(*node, object).exists()).count();
        let state = self.directory.read_local();
        let places = |object: &StoredObject| copies::places(&state, object.id).take(copies).collect::<BTreeSet<_>>();
        objects.iter().all(|object| self.recorded(object).into_iter().eq(places(object)))
            && self.folders.keys().all(|node| held(node).abs_diff(share) <= share.div_ceil(3))
    }
}

#[tokio::test]
async fn five_nodes_share_the_objects_of_one_writer_and_survive_any_two_failures() {
    let cluster = Cluster::new(5, None).await;
    let objects = cluster.store_many().await;
    assert!(cluster.is_even(&objects, 3));
    for dead in (0..5).flat_map(|one| (0..one).map(move |other| [one, other])) {
        dead.iter().for_each(|at| cut(&cluster.network, cluster.storages[*at].node));
        let reader = (0..5).find(|at| !dead.contains(at)).expect("three are left");
        for object in &objects {
            assert_eq!(cluster.read(reader, object).await, Ok(b"text".to_vec()), "without {dead:?}");
        }
        for at in dead {
            cluster.restart(cluster.storages[at].node).await;
        }
    }
}

#[tokio::test]
async fn existing_objects_get_a_third_copy_move_to_their_nodes_and_follow_the_setting() {
    let mut cluster = Cluster::new(5, None).await;
    let others: Vec<NodeId> = cluster.storages[2..].iter().map(|one| one.node).collect();
    others.iter().for_each(|node| cut(&cluster.network, *node));
    let objects = cluster.store_many().await;
    assert!(objects.iter().all(|object| object.place.nodes().len() == 2));
    for node in others {
        cluster.restart(node).await;
    }
    for max_copies in [3, 2] {
        cluster.storages.iter_mut().for_each(|storage| storage.max_copies = max_copies);
        cluster.keep();
        until("the copies are spread evenly", async || cluster.is_even(&objects, max_copies)).await;
        cluster.replicators.shutdown().await;
    }
    for object in &objects {
        assert_eq!(cluster.read(0, object).await, Ok(b"text".to_vec()), "with the record from before the moves");
    }
}

#[tokio::test]
async fn a_drain_moves_no_copies() {
    let (cluster, mut backlog) = (Cluster::of_three().await, Backlog::default());
    cluster.store(&content(10), || ()).await.expect("stored");
    let drain = Command::DrainNode { node: NodeId::new(1), time_ms: 1_000, rate: 0 };
    cluster.directory.propose(None, drain).await.expect("draining");
    backlog.update(&cluster.directory.read_local(), &BTreeSet::new(), 3);
    for storage in &cluster.storages {
        assert_eq!(backlog.duties(storage.node, &Situation::default()), duties::Duties::default());
    }
}

#[test]
fn there_is_no_third_copy_while_older_nodes_would_delete_it() {
    let current = Local::new(Clock::system()).read_local();
    assert_eq!([1, 2, 4, 5, 9].map(|nodes| copies::wanted_on(nodes, &current, 3)), [1, 2, 2, 3, 3]);
    assert_eq!(copies::wanted_on(5, &State::default(), 3), 2);
}
