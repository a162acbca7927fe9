//! Mail servers and SMS gateways, as the configuration or an administrator describes them.

pub(crate) mod failure;
pub(crate) mod gateway;
pub(crate) mod slot;
pub(crate) mod sms_form;
