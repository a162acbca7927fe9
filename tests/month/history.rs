//! What the actors have done. Each actor defines the types of its own entries.

use std::any::{Any, TypeId};
use std::collections::HashMap;

use crate::calendar::{NEVER, Time};

/// When something happened. The clock runs on during a request, so only the times before and after it are known.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Span {
    pub(crate) earliest: Time,
    pub(crate) latest: Time,
}

impl Span {
    pub(crate) const NEVER: Self = Self::exactly(NEVER);

    pub(crate) const fn exactly(time: Time) -> Self {
        Self { earliest: time, latest: time }
    }

    pub(crate) const fn plus(self, duration: u64) -> Self {
        Self { earliest: self.earliest + duration, latest: self.latest + duration }
    }

    /// Allows something to be late by a duration.
    pub(crate) const fn or_later_by(self, duration: u64) -> Self {
        Self { latest: self.latest + duration, ..self }
    }

    pub(crate) fn min(self, other: Self) -> Self {
        Self { earliest: self.earliest.min(other.earliest), latest: self.latest.min(other.latest) }
    }

    pub(crate) fn max(self, other: Self) -> Self {
        Self { earliest: self.earliest.max(other.earliest), latest: self.latest.max(other.latest) }
    }

    pub(crate) fn contains(self, time: Time) -> bool {
        (self.earliest..=self.latest).contains(&time)
    }
}

/// Lists of entries, one for each type.
#[derive(Default)]
pub(crate) struct History {
    lists: HashMap<TypeId, Box<dyn Any>>,
}

impl History {
    pub(crate) fn add<T: 'static>(&mut self, entry: T) {
        let list = self.lists.entry(TypeId::of::<T>()).or_insert_with(|| Box::new(Vec::<T>::new()));
        list.downcast_mut::<Vec<T>>().unwrap().push(entry);
    }

    /// Returns the entries of a type, oldest first.
    pub(crate) fn all<T: 'static>(&self) -> &[T] {
        self.lists.get(&TypeId::of::<T>()).map_or(&[], |list| list.downcast_ref::<Vec<T>>().unwrap())
    }
}
