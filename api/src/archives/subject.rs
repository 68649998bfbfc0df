//! The meeting that the current task is about, with the archived content that the task has loaded.

use std::sync::Arc;

use parking_lot::Mutex;
use plenary_directory::model::MeetingId;
use plenary_directory::state::{Content, SegmentKind, State};

tokio::task_local! {
    static SUBJECT: Mutex<Subject>;
}

/// A state, and the needed content of a meeting that is archived in it.
pub(super) struct Found {
    pub(super) state: Arc<State>,
    pub(super) content: Option<Arc<Content>>,
}

impl Found {
    pub(super) fn view(&self, meeting: MeetingId) -> Arc<State> {
        match &self.content {
            Some(content) if self.state.archive(meeting).is_some() => self.state.with_content(content),
            Some(content) => self.state.with_segments(content),
            None => Arc::clone(&self.state),
        }
    }
}

pub(super) struct Subject {
    meeting: MeetingId,
    kinds: Vec<SegmentKind>,
    /// The newest state for which the task has all content.
    found: Found,
    /// The view of `found`.
    view: Arc<State>,
}

impl Subject {
    pub(super) fn new(meeting: MeetingId, kinds: Vec<SegmentKind>, found: Found) -> Self {
        Self { meeting, kinds, view: found.view(meeting), found }
    }

    pub(super) fn without_archives(meeting: MeetingId, state: Arc<State>) -> Self {
        let content = state.archive(meeting).map(|_| Arc::new(state.content_without_rows(meeting)));
        Self::new(meeting, Vec::new(), Found { state, content })
    }

    pub(super) fn scope<T>(self, work: impl Future<Output = T>) -> impl Future<Output = T> {
        SUBJECT.scope(Mutex::new(self), work)
    }

    /// Adds the current task's archived content to a state.
    pub(super) fn view(state: Arc<State>) -> Arc<State> {
        SUBJECT.try_with(|subject| subject.lock().follow(&state)).unwrap_or(state)
    }

    /// The current task's meeting and kinds of content, unless it has loaded what is archived in this state.
    pub(super) fn to_reload(state: &State) -> Option<(MeetingId, Vec<SegmentKind>)> {
        let outdated = |subject: &Mutex<Self>| {
            let subject = subject.lock();
            (!subject.has_same_archives(state)).then(|| (subject.meeting, subject.kinds.clone()))
        };
        SUBJECT.try_with(outdated).ok().flatten()
    }

    /// Replaces the content of the current task, which must have a subject, and returns the view.
    pub(super) fn update(found: Found) -> Arc<State> {
        SUBJECT.with(|subject| subject.lock().set(found))
    }

    fn set(&mut self, found: Found) -> Arc<State> {
        (self.view, self.found) = (found.view(self.meeting), found);
        Arc::clone(&self.view)
    }

    fn has_same_archives(&self, state: &State) -> bool {
        let versions = |state: &State| -> Vec<_> {
            let archives = state.archives_with(self.meeting, &self.kinds);
            archives.iter().map(|one| (one.sealed, state.is_outdated(one))).collect()
        };
        versions(state) == versions(&self.found.state)
    }

    fn follow(&mut self, state: &Arc<State>) -> Arc<State> {
        if Arc::ptr_eq(state, &self.found.state) {
            Arc::clone(&self.view)
        } else if state.archives_with(self.meeting, &self.kinds).is_empty() {
            self.set(Found { state: Arc::clone(state), content: None })
        } else if self.has_same_archives(state) {
            self.set(Found { state: Arc::clone(state), content: self.found.content.clone() })
        } else {
            // Other archives have appeared, and nothing can be loaded here. The meeting stays as the task last saw it.
            state.with_content(&self.view.content_of(self.meeting))
        }
    }
}
