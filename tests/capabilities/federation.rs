//! Federation between sites and other servers.

mod alerts;
mod changes;
mod confidentiality;
mod directories;
mod edge;
mod encryption;
mod files;
mod forged_events;
mod history;
mod joining;
mod journal;
mod large_rooms;
mod links;
mod moves;
mod organisation;
mod other_software;
mod outages;
mod properties;
mod purges;
mod refusals;
mod rooms;
mod rotation;
mod trust;
