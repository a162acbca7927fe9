//! Results of queries and decisions without their type. The compiler generates the tasks, queues and futures of a generic
//! function again for each result type and each package. They were half of the program (decision 0097).

use std::any::Any;

use alphorn_model::{Fact, Refusal};
use alphorn_store::Reader;

use crate::ReadError;

/// A value whose type only the caller knows.
pub(crate) struct Erased(Box<dyn Any + Send>);

/// A query on a snapshot.
pub(crate) type Query = dyn FnOnce(&Reader<'_>) -> Result<Erased, ReadError> + Send;

/// A decision on a snapshot: the facts to append, and the result for the caller.
pub(crate) type Decision = dyn Fn(&Reader<'_>) -> Result<(Vec<Fact>, Erased), ReadError> + Send + Sync;

impl Erased {
    pub(crate) fn new<T: Send + 'static>(value: T) -> Self {
        Self(Box::new(value))
    }

    /// Returns the value, or an internal error if it has another type.
    pub(crate) fn downcast<T: 'static>(self) -> Result<T, Refusal> {
        self.0.downcast().map(|value| *value).map_err(|_| Refusal::internal())
    }
}
