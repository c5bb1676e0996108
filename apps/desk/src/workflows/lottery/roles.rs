//! Which parts the office has in a lottery, and the keys for them.

use cairn_audit::lottery::state::Proven;
use cairn_client::session::Session;
use cairn_keys::Purpose;
use cairn_proto::v1;

use crate::desk::Desk;
use crate::error::DeskError;
use crate::store::keys::{self, Author, Key, Keys};

/// Who the office is in a lottery.
#[derive(Debug)]
pub struct Roles {
    keys: Keys,
    authors: Vec<Author>,
}

impl Roles {
    /// Asks the ledger who the office is.
    pub async fn read(desk: &Desk, session: &Session) -> Result<Roles, DeskError> {
        let keys = desk.keys();
        let authors = keys::authors(session, &keys).await?;
        Ok(Roles { keys, authors })
    }

    /// Whether the rules of a lottery name the office, it is the organiser, or it is a shop that can redeem the prizes.
    pub fn takes_part(&self, lottery: &Proven) -> bool {
        lottery.rules().is_ok_and(|rules| {
            let organiser = &lottery.state.organiser;
            let offices = [&rules.notary, &rules.registrar, &rules.institute, organiser];
            offices.iter().any(|id| self.is(id).is_some())
                || self.contributes(&rules.contributors).is_some()
                || (rules.redemption_window_ms > 0 && self.shop().is_some())
        })
    }

    /// The office's key as a point of sale.
    pub fn shop(&self) -> Option<&Author> {
        let mut authors = self.authors.iter();
        authors.find(|author| author.role == v1::Role::PointOfSale)
    }

    /// The office's key as one of the members who certified this state of a lottery.
    pub fn member(&self, session: &Session, lottery: &Proven) -> Option<&Author> {
        let members = session
            .members_of(lottery.checkpoint.header().epoch)?
            .members;
        members
            .iter()
            .find_map(|member| self.is(&member.office_key))
    }

    /// The office's key, if it is the author with this id.
    pub fn is(&self, id: &[u8]) -> Option<&Author> {
        self.authors.iter().find(|author| author.id == id)
    }

    /// Like [`Roles::is`], but fails: for a step that only this author can take.
    pub fn office(&self, id: &[u8]) -> Result<&Author, DeskError> {
        self.is(id).ok_or_else(|| {
            DeskError::message(
                "规则规定这一步由另一家单位完成。",
                "By the rules, another office takes this step.",
            )
        })
    }

    /// Whether the office is registered under this name.
    pub fn has_name(&self, name: &str) -> bool {
        self.authors.iter().any(|author| author.name == name)
    }

    /// Any key that can submit entries.
    pub fn any(&self) -> Option<&Author> {
        self.authors.first()
    }

    /// The tag key with this commitment.
    pub fn tag(&self, commitment: &[u8]) -> Option<&Key> {
        self.keys.with(Purpose::Tag, commitment)
    }

    /// The office's seed key, if it contributes to this lottery.
    pub fn contributes<'a>(
        &self,
        contributors: impl IntoIterator<Item = &'a v1::Contributor>,
    ) -> Option<(&Key, &'a v1::Contributor)> {
        let mut contributors = contributors.into_iter();
        contributors.find_map(|named| {
            let key = self.keys.with(Purpose::Seed, &named.seed_key)?;
            Some((key, named))
        })
    }

    /// The seed key of a private beacon.
    pub fn beacon(&self, beacon: &v1::BeaconChain) -> Option<&Key> {
        self.keys.with(Purpose::Seed, &beacon.public_key)
    }
}
