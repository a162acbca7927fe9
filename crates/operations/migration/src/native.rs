//! Alphorn's own format of exports: a folder with JSON documents and files. docs/reference/imports.md describes it.

mod accounts;
mod export;
mod import;
mod layout;

pub use export::export;
pub use import::Export;
