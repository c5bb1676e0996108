//! Where the desk gets the round of a lottery's beacon.
//!
//! A private beacon's rounds are never requested from a public relay: it does not have them, and the request would
//! tell a stranger about the draw.

use cairn_files::own_file;
use cairn_office::lottery::relay::{Relay, is_public};
use cairn_proto::v1;

use super::roles::Roles;
use crate::error::DeskError;
use crate::store::folder::{self, Settings};
use crate::store::keys::Key;
use crate::workflows::lottery_files::files::{Files, RELAY};

/// The relay for public beacons, unless the office names another one.
const DEFAULT_RELAY: &str = "https://api.drand.sh";

/// Where a round comes from, unless somebody brings it as a file.
#[derive(Debug)]
pub enum Origin<'a> {
    /// The office has the key of the private beacon.
    Key(&'a Key),
    /// The relay at this address.
    Relay(String),
    /// The beacon is private, and the office knows no relay of it.
    Unknown,
}

impl<'a> Origin<'a> {
    /// The office's key, or else the relay that was entered for this lottery, or else that of the settings.
    pub fn of(
        files: &Files,
        settings: &Settings,
        roles: &'a Roles,
        beacon: &v1::BeaconChain,
    ) -> Origin<'a> {
        if let Some(key) = roles.beacon(beacon) {
            return Origin::Key(key);
        }
        let entered = own_file::read_to_string(files.path(RELAY)).unwrap_or_default();
        relay([&entered, &settings.relay], beacon).map_or(Origin::Unknown, Origin::Relay)
    }
}

/// Keeps the relay that somebody entered for a lottery.
pub fn save_relay(files: &Files, beacon: &v1::BeaconChain, typed: &str) -> Result<(), DeskError> {
    Relay::new(typed, beacon)?;
    Ok(folder::write(&files.path(RELAY), typed.as_bytes())?)
}

/// The failure if the origin is unknown.
pub fn unknown_origin() -> DeskError {
    DeskError::message(
        "这次摇号的随机数来源是非公共的，它的密钥不在本机。请由持有密钥的单位摇号，或向它索取中继地址或这一期的文件。",
        "This lottery's beacon is private, and its key is not on this machine. Let the office that has the key \
         draw, or ask it for its relay or for the file with the round.",
    )
}

/// The first of these relays that can have the beacon's rounds, or the default one.
fn relay(named: [&str; 2], beacon: &v1::BeaconChain) -> Option<String> {
    let mut relays = named.into_iter().chain([DEFAULT_RELAY]);
    let relay = relays.find(|relay| !(relay.is_empty() || beacon.private && is_public(relay)));
    relay.map(str::to_owned)
}

/// The host in an address, with its port.
pub fn host(address: &str) -> &str {
    let rest = address.split_once("://").map_or(address, |(_, rest)| rest);
    let authority = rest.split('/').next().unwrap_or(rest);
    authority.rsplit('@').next().unwrap_or(authority)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_public_relay_is_asked_only_for_a_public_beacon() {
        let beacon = |private| v1::BeaconChain {
            private,
            ..v1::BeaconChain::default()
        };
        let (public, private) = (beacon(false), beacon(true));
        let own = "http://relay.example/beacon";
        let other = "https://API2.drand.sh:443/";
        for (named, of_public, of_private) in [
            (["", ""], DEFAULT_RELAY, None),
            (["", own], own, Some(own)),
            ([other, own], other, Some(own)),
            (["", other], other, None),
        ] {
            assert_eq!(relay(named, &public).as_deref(), Some(of_public));
            assert_eq!(relay(named, &private).as_deref(), of_private);
        }
    }
}
