//! A limited resource that holders share fairly, such as connections or memory. If it is used up, the largest holder
//! loses a share, so that others always receive one.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, HashMap},
    hash::Hash,
    sync::Arc,
};

use parking_lot::Mutex;
use tokio::sync::Notify;

/// A limited amount that holders share.
pub struct Pool<K> {
    each_max: u64,
    all_max: u64,
    state: Mutex<State<K>>,
}

struct State<K> {
    all: u64,
    next: u64,
    holders: HashMap<K, Holder>,
}

#[derive(Default)]
struct Holder {
    amount: u64,
    /// The part of the amount in idle shares, which can be revoked at any time.
    idle: u64,
    /// Shares by number, the oldest first.
    shares: BTreeMap<u64, Part>,
}

struct Part {
    amount: u64,
    busy: bool,
    revoked: Arc<Notify>,
}

/// The pool is used up, and no other holder has to give up a share.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the pool is used up")]
pub struct PoolFull;

/// A share of a pool, which is returned when it is dropped.
pub struct PoolShare<K: Eq + Hash + Clone> {
    pool: Arc<Pool<K>>,
    holder: K,
    number: u64,
    revoked: Arc<Notify>,
}

impl<K: Eq + Hash + Clone> Pool<K> {
    /// Creates a pool of `all_max`, of which one holder can have `each_max`.
    #[must_use]
    pub fn new(each_max: u64, all_max: u64) -> Arc<Self> {
        let state = State { all: 0, next: 0, holders: HashMap::new() };
        Arc::new(Self { each_max, all_max, state: Mutex::new(state) })
    }

    /// Takes a share of this amount. It is idle, and can be revoked for others, until [`PoolShare::set_busy`] is
    /// called.
    ///
    /// # Errors
    /// [`PoolFull`] if no other holder has to give up a share.
    pub fn take(self: &Arc<Self>, holder: &K, amount: u64) -> Result<PoolShare<K>, PoolFull> {
        let mut state = self.state.lock();
        let number = state.next;
        state.next += 1;
        let revoked = Arc::new(Notify::new());
        let part = Part { amount: 0, busy: false, revoked: Arc::clone(&revoked) };
        state.holders.entry(holder.clone()).or_default().shares.insert(number, part);
        // From here on, dropping the share returns its amount.
        let share = PoolShare { pool: Arc::clone(self), holder: holder.clone(), number, revoked };
        let grown = self.grow(&mut state, holder, number, amount);
        drop(state);
        grown.map(|()| share)
    }

    /// Revokes the oldest idle share of the holder with the most idle shares. Returns false if none is idle.
    pub fn revoke_one(&self) -> bool {
        self.state.lock().revoke_from_idlest(None).is_ok()
    }

    /// The amount of one holder.
    #[must_use]
    pub fn held_by(&self, holder: &K) -> u64 {
        self.state.lock().holders.get(holder).map_or(0, |held| held.amount)
    }

    /// The amount that is in use.
    #[must_use]
    pub fn in_use(&self) -> u64 {
        self.state.lock().all
    }

    fn grow(&self, state: &mut State<K>, holder: &K, number: u64, amount: u64) -> Result<(), PoolFull> {
        let held = |state: &State<K>| state.holders.get(holder).map_or(0, |held| held.amount);
        while held(state) + amount > self.each_max {
            state.revoke_idle(holder, Some(number))?;
        }
        while state.all + amount > self.all_max {
            state.revoke_for(holder, number, held(state) + amount)?;
        }
        // The share may have been revoked in the loops above.
        let part = state.part(holder, number).ok_or(PoolFull)?;
        part.amount += amount;
        let busy = part.busy;
        if let Some(held) = state.holders.get_mut(holder) {
            held.amount += amount;
            held.idle += if busy { 0 } else { amount };
        }
        state.all += amount;
        Ok(())
    }
}

/// A sort key by which the holder with the oldest share is the greatest.
fn age_key(held: &Holder) -> Reverse<Option<u64>> {
    Reverse(held.shares.keys().next().copied())
}

impl<K: Eq + Hash + Clone> State<K> {
    fn part(&mut self, holder: &K, number: u64) -> Option<&mut Part> {
        self.holders.get_mut(holder)?.shares.get_mut(&number)
    }

    /// Removes a share and subtracts its amount.
    fn remove(&mut self, holder: &K, number: u64) -> Option<Part> {
        let held = self.holders.get_mut(holder)?;
        let part = held.shares.remove(&number)?;
        held.amount -= part.amount;
        held.idle -= if part.busy { 0 } else { part.amount };
        self.all -= part.amount;
        if held.shares.is_empty() {
            self.holders.remove(holder);
        }
        Some(part)
    }

    /// Revokes the oldest idle share of a holder, but not the one with the number `except`.
    fn revoke_idle(&mut self, holder: &K, except: Option<u64>) -> Result<(), PoolFull> {
        let shares = self.holders.get(holder).map(|held| &held.shares).ok_or(PoolFull)?;
        let idle = |(number, part): &(&u64, &Part)| !part.busy && part.amount > 0 && Some(**number) != except;
        let number = *shares.iter().find(idle).ok_or(PoolFull)?.0;
        self.revoke(holder, number);
        Ok(())
    }

    fn revoke_from_idlest(&mut self, except: Option<u64>) -> Result<(), PoolFull> {
        let idlest = self.holders.iter().max_by_key(|(_, held)| (held.idle, age_key(held)));
        let name = idlest.filter(|(_, held)| held.idle > 0).map(|(name, _)| name.clone()).ok_or(PoolFull)?;
        self.revoke_idle(&name, except)
    }

    /// Revokes one share for a holder who would then have `new_amount`: the oldest idle share of the holder with the
    /// most idle ones. If none is idle, it revokes the oldest share of the largest holder, if that has more than
    /// `new_amount`.
    fn revoke_for(&mut self, holder: &K, except: u64, new_amount: u64) -> Result<(), PoolFull> {
        if self.revoke_from_idlest(Some(except)).is_ok() {
            return Ok(());
        }
        let largest = self.holders.iter().max_by_key(|(_, held)| (held.amount, age_key(held)));
        let (name, held) = largest.ok_or(PoolFull)?;
        if held.amount <= new_amount || name == holder {
            return Err(PoolFull);
        }
        let (name, number) = (name.clone(), *held.shares.keys().next().ok_or(PoolFull)?);
        self.revoke(&name, number);
        Ok(())
    }

    fn revoke(&mut self, holder: &K, number: u64) {
        if let Some(part) = self.remove(holder, number) {
            part.revoked.notify_one();
        }
    }
}

impl<K: Eq + Hash + Clone> PoolShare<K> {
    /// Increases the share.
    ///
    /// # Errors
    /// [`PoolFull`] if no other holder has to give up a share, or if this share was revoked.
    pub fn grow(&self, amount: u64) -> Result<(), PoolFull> {
        self.pool.grow(&mut self.pool.state.lock(), &self.holder, self.number, amount)
    }

    /// Returns the amount, but keeps the share.
    pub fn empty(&self) {
        let mut state = self.pool.state.lock();
        let Some(part) = state.part(&self.holder, self.number) else { return };
        let (amount, busy) = (std::mem::take(&mut part.amount), part.busy);
        if let Some(held) = state.holders.get_mut(&self.holder) {
            held.amount -= amount;
            held.idle -= if busy { 0 } else { amount };
        }
        state.all -= amount;
    }

    /// Sets whether the share is in use. Busy shares are revoked only if none is idle.
    pub fn set_busy(&self, busy: bool) {
        let mut state = self.pool.state.lock();
        let Some(part) = state.part(&self.holder, self.number) else { return };
        if std::mem::replace(&mut part.busy, busy) == busy {
            return;
        }
        let amount = part.amount;
        if let Some(held) = state.holders.get_mut(&self.holder) {
            held.idle = if busy { held.idle - amount } else { held.idle + amount };
        }
    }

    /// Waits until the share is revoked. The caller must then release what it stands for.
    pub async fn revoked(&self) {
        self.revoked.notified().await;
    }
}

impl<K: Eq + Hash + Clone> Drop for PoolShare<K> {
    fn drop(&mut self) {
        self.pool.state.lock().remove(&self.holder, self.number);
    }
}

#[cfg(test)]
mod tests;
