//! Application services, such as bridges. Specification: Application Service API.

mod administration;
mod bridge;
mod client_api;
mod transactions;
