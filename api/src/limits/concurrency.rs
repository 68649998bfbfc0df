//! Concurrency limits, per caller and in total, for resources such as connections.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;

/// A keyed semaphore that never waits. A limit of 0 means no limit.
#[derive(Debug)]
pub(crate) struct ConcurrencyLimit {
    of_caller: u32,
    of_all: u32,
    taken: Mutex<Taken>,
}

#[derive(Debug, Default)]
struct Taken {
    all: u32,
    by: BTreeMap<String, u32>,
}

/// A permit, which is released when it is dropped.
#[derive(Debug)]
pub(crate) struct Permit {
    limit: Arc<ConcurrencyLimit>,
    who: String,
    amount: u32,
}

/// Why no permit is available.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Full {
    /// The caller has reached the limit per caller.
    Caller,
    /// The node has reached its total limit.
    Node,
}

impl ConcurrencyLimit {
    pub(crate) fn new(of_caller: u32, of_all: u32) -> Arc<Self> {
        Arc::new(Self { of_caller, of_all, taken: Mutex::default() })
    }

    pub(crate) fn take(self: &Arc<Self>, who: String) -> Result<Permit, Full> {
        self.take_many(who, 1)
    }

    /// Takes several units of the resource, such as bytes, with one permit.
    pub(crate) fn take_many(self: &Arc<Self>, who: String, amount: u32) -> Result<Permit, Full> {
        let mut taken = self.taken.lock();
        self.check_in(&taken, &who, amount)?;
        taken.all += amount;
        *taken.by.entry(who.clone()).or_default() += amount;
        drop(taken);
        Ok(Permit { limit: Arc::clone(self), who, amount })
    }

    /// Whether the caller could get a permit now.
    pub(crate) fn check(&self, who: &str) -> Result<(), Full> {
        self.check_in(&self.taken.lock(), who, 1)
    }

    fn check_in(&self, taken: &Taken, who: &str, amount: u32) -> Result<(), Full> {
        let is_reached = |limit: u32, count: u32| limit > 0 && count.saturating_add(amount) > limit;
        if is_reached(self.of_caller, taken.by.get(who).copied().unwrap_or(0)) {
            Err(Full::Caller)
        } else if is_reached(self.of_all, taken.all) {
            Err(Full::Node)
        } else {
            Ok(())
        }
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        let mut taken = self.limit.taken.lock();
        taken.all -= self.amount;
        if let Some(count) = taken.by.get_mut(&self.who) {
            *count -= self.amount;
            if *count == 0 {
                taken.by.remove(&self.who);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn places_are_limited_for_each_caller_and_for_all() {
        let limit = ConcurrencyLimit::new(2, 3);
        let take = |who: &str| limit.take(who.to_owned());
        let first = take("ada").expect("a permit");
        let _second = take("ada").expect("a permit");
        assert_eq!(take("ada").map(drop), Err(Full::Caller));
        let _third = take("bob").expect("a permit");
        assert_eq!((take("cyd").map(drop), limit.check("cyd")), (Err(Full::Node), Err(Full::Node)));
        drop(first);
        assert_eq!((limit.check("ada"), take("cyd").map(drop)), (Ok(()), Ok(())));
        let unlimited = ConcurrencyLimit::new(0, 0);
        let many: Result<Vec<Permit>, Full> = (0..100).map(|_| unlimited.take("ada".to_owned())).collect();
        assert_eq!(many.map(|many| many.len()), Ok(100));
        assert!(unlimited.taken.lock().by.is_empty());
    }
}
