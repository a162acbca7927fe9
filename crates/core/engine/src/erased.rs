//! Results of queries and decisions without their type. The compiler generates the tasks, queues and futures of a generic
//! function again for each result type and each package. They were half of the program (decision 0097).

use std::any::Any;

use alphorn_model::Refusal;

/// A value whose type only the caller knows.
pub struct Erased(Box<dyn Any + Send>);

impl Erased {
    pub(crate) fn new<T: Send + 'static>(value: T) -> Self {
        Self(Box::new(value))
    }

    /// Returns the value, or an internal error if it has another type.
    pub(crate) fn downcast<T: 'static>(self) -> Result<T, Refusal> {
        self.0.downcast().map(|value| *value).map_err(|_| Refusal::internal())
    }
}
