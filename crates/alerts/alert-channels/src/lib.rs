//! Layer 4: the providers that carry alerts out of the server: mail servers, SMS gateways and phone systems. They know
//! addresses and texts, but neither alerts nor people.

pub mod country;
pub mod mail;
pub mod phone_numbers;
pub mod provider;
pub mod sms;
#[cfg(test)]
mod tests;
mod texts;
pub mod voice;
