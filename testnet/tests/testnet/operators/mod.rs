//! What operators do, with the commands of the documents and real nodes.

mod addresses;
mod backups;
mod conventions;
mod keys;
mod members;
mod next_keys;
mod outage;
mod owners;
mod platform;
mod site;
