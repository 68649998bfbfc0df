//! What an operator can do about a lost object: put its content back from a backup, or give it up.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

use anyhow::{Context, bail, ensure};
use bytes::Bytes;
use futures_util::TryStreamExt;
use futures_util::stream::BoxStream;
use plenary_api::ports::storage::is_permanent;
use plenary_directory::model::{Author, FileId, MeetingId, NodeId, ObjectPlace, StoredObject};
use plenary_directory::state::{AUDIT_TRAIL, ArchiveCommand, AuditCommand, Command, ObjectCommand};

use super::backend::Fault;
use super::throttle::Throttle;
use super::writing::rewrite;
use super::{ObjectStorage, copies, transfer};

impl ObjectStorage {
    /// Stores the content of a recorded object again. Content with another hash is refused, so a backup can't bring back
    /// what was erased since.
    pub(crate) async fn put_back(
        &self,
        meeting: MeetingId,
        file: FileId,
        content: BoxStream<'_, io::Result<Bytes>>,
    ) -> anyhow::Result<()> {
        let state = self.directory.read_linearizable().await?;
        let object = state.object(meeting, file).context("it was deleted meanwhile")?.clone();
        let (backend, mut others): (_, BTreeSet<NodeId>) = match &object.place {
            ObjectPlace::Nodes(listed) => {
                let places = copies::places(&state, object.id).take(copies::wanted(&state, self.max_copies));
                (&self.disk.backend, places.chain(listed.iter().copied()).collect())
            }
            ObjectPlace::Bucket => {
                let bucket = self.bucket.as_ref().context("this node has no `storage.bucket.name`")?;
                (&bucket.backend, state.nodes().map(|node| node.id).collect())
            }
        };
        drop(state);
        others.remove(&self.node);
        rewrite(backend, &object, content, &Throttle::new(u64::MAX)).await?;
        self.findings.resolve(object.id);
        let mut intact = vec![self.node];
        for node in others {
            match self.pass_on(&object, node).await {
                Ok(()) => intact.push(node),
                Err(fault) => tracing::debug!(%node, %fault, "a restored file is left to the replicator of this node"),
            }
        }
        // Record the copies last. While listed copies are still damaged, the intact one could be deleted as a surplus.
        if object.place != ObjectPlace::Bucket {
            for node in intact {
                let command = ObjectCommand::AddCopy { meeting, file, object: object.id, node };
                self.directory.propose(None, Command::Object(command)).await?;
            }
        }
        tracing::info!(%meeting, object = %object.id, "restored a file from a backup");
        Ok(())
    }

    async fn pass_on(&self, object: &StoredObject, node: NodeId) -> Result<(), Fault> {
        if object.place != ObjectPlace::Bucket {
            self.copy(object, self.node, node, None).await?;
        }
        let stream = self.peers.open(node).await.map_err(Fault::failed)?;
        self.in_time(transfer::resolve(stream, object.id)).await?
    }

    /// Drops the lost archives of a meeting or of the audit trail, and returns their number. Each is read first, to be sure of the loss.
    pub(crate) async fn give_up(
        &self,
        meeting: MeetingId,
        with_files: bool,
        operator: Author,
    ) -> anyhow::Result<usize> {
        let state = self.directory.read_linearizable().await?;
        let tenant = if meeting == AUDIT_TRAIL {
            operator.tenant.clone()
        } else {
            state.listed_meeting(meeting).with_context(|| format!("there is no {meeting}"))?.tenant.clone()
        };
        let (survey, mut lost) = (self.survey(Some(meeting), Vec::new()).await, Vec::new());
        let suspects: Vec<FileId> = survey.unreadable().filter(|one| one.is_archive).map(|one| one.file).collect();
        for file in suspects {
            let Some(object) = state.object(meeting, file) else { continue };
            match self.read_through(object).await {
                Ok(()) => {}
                Err(error) if is_permanent(&error.to_string()) => lost.push(file),
                Err(error) => bail!(
                    "an archive of {meeting} may still exist ({error}): repair the storage, or remove the nodes that \
                     are gone for good with `plenary cluster remove`"
                ),
            }
        }
        ensure!(
            !lost.is_empty(),
            "no archive of {meeting} is known to be lost; `plenary storage check` lists those that are"
        );
        // The archive of a whole meeting has the only records that give access to its files and recordings.
        let others = state.objects().filter(|(of, file, _)| *of == meeting && !lost.contains(file)).count();
        ensure!(
            with_files || others == 0 || state.archive(meeting).is_none(),
            "this would also delete the shared files and recordings of {meeting} ({others} stored objects): add \
             `--with-files` to accept that"
        );
        let author = Arc::new(Author { tenant, ..operator });
        for &file in &lost {
            let command = if meeting == AUDIT_TRAIL {
                Command::Audit(AuditCommand::GiveUp { file })
            } else {
                Command::Archive(ArchiveCommand::GiveUp { meeting, file })
            };
            self.directory.propose_for(Some(Arc::clone(&author)), Some(meeting), command).await?;
            tracing::info!(%meeting, %file, "the operator has given up a lost archive");
        }
        Ok(lost.len())
    }

    async fn read_through(&self, object: &StoredObject) -> anyhow::Result<()> {
        let mut content = self.read_object(object.clone(), 0..object.size).await?;
        while content.try_next().await?.is_some() {}
        Ok(())
    }
}
