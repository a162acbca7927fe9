//! Layer 3: what features need of the program that runs them: the data directory, the running node, its metrics and
//! its control socket.

pub mod addresses;
pub mod args;
pub mod backend;
mod budgets;
pub mod checks;
pub mod cluster;
pub mod control;
mod cursors;
pub mod data_dir;
pub mod doctor;
pub mod failing_workers;
pub mod identity;
pub mod installed;
pub mod logging;
pub mod metrics;
pub mod node;
pub mod os;
pub mod output;
pub mod premises;
pub mod progress;
pub mod sealing;
pub mod services;
pub mod setting_maps;
pub mod show;
pub mod systemd;
