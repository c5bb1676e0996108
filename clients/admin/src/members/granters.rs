//! The granters as a node proves them. `cairn_ledger::apps::health_codes::code::granters` says who they are.

use std::collections::BTreeSet;

use bytes::Bytes;
use cairn_client::failure::Failure;
use cairn_client::language::Bilingual;
use cairn_client::session::Session;
use cairn_ledger::apps::health_codes::code::granters::{Authors, Granters};
use cairn_ledger::runtime::signers;
use cairn_proto::v1;
use futures::future::try_join_all;

use super::in_force;
use crate::rules;

/// All that decides who grants: now, or after a draft.
#[derive(Debug, Clone)]
pub struct Situation<'a> {
    pub(super) genesis: &'a v1::Genesis,
    pub(super) edition: u32,
    pub(super) members: v1::MemberSet,
    /// The registered ones among the members' offices and the granters.
    pub(super) authors: Authors,
}

impl<'a> Situation<'a> {
    /// The situation as of the newest certificate.
    pub async fn present(session: &'a Session) -> Result<Situation<'a>, Failure> {
        let first = Situation {
            genesis: &session.chain.genesis,
            edition: rules::in_force(session).await?.version,
            members: v1::MemberSet::default(),
            authors: Authors::new(),
        };
        first.with_members(session, in_force(session).await?).await
    }

    /// This situation with other members.
    pub(crate) async fn with_members(
        &self,
        session: &Session,
        members: v1::MemberSet,
    ) -> Result<Situation<'a>, Failure> {
        let mut next = Situation {
            members,
            ..self.clone()
        };
        let offices = next.members.members.iter().map(|it| it.office_key.clone());
        let mut ids: BTreeSet<Bytes> = offices.chain(next.granters().ids).collect();
        ids.retain(|id| !id.is_empty() && !next.authors.contains_key(id));
        let asked = ids
            .iter()
            .map(|id| session.map_message(signers::NAMESPACE, id));
        let found: Vec<Option<v1::Author>> = try_join_all(asked).await?;
        let found = ids.into_iter().zip(found);
        next.authors
            .extend(found.filter_map(|(id, author)| Some((id, author?))));
        Ok(next)
    }

    /// This situation in the same or a later edition, whose granters are among the authors that it has.
    pub(super) fn in_edition(&self, edition: u32) -> Situation<'a> {
        Situation {
            edition,
            ..self.clone()
        }
    }

    /// The granters in this situation.
    pub fn granters(&self) -> Granters {
        Granters::of(self.genesis, self.edition, &self.members, &self.authors)
    }

    pub(super) fn is_revoked(&self, id: &Bytes) -> bool {
        let author = self.authors.get(id);
        author.is_some_and(|author| author.public_key.is_empty())
    }

    pub(super) fn member(&self, office: &Bytes) -> Option<&v1::Member> {
        let mut members = self.members.members.iter();
        members.find(|member| member.office_key == office)
    }

    /// The name of a granter. A new member's office is no author yet, and will have its member's name.
    pub(super) fn name(&self, id: &Bytes) -> &str {
        let author = self.authors.get(id).map(|author| &author.name);
        let name = author.or(self.member(id).map(|member| &member.institution));
        name.map_or("", String::as_str)
    }

    /// Whether another office or granter has the same name, as a member's former and present office do.
    fn has_namesake(&self, id: &Bytes) -> bool {
        let offices = self.members.members.iter().map(|it| &it.office_key);
        let mut others = self.authors.keys().chain(offices);
        others.any(|other| other != id && !other.is_empty() && self.name(other) == self.name(id))
    }

    /// The names of these granters, in alphabetical order.
    pub fn names<'i>(&self, ids: impl IntoIterator<Item = &'i Bytes>) -> Bilingual {
        let mut ids = Vec::from_iter(ids);
        ids.sort_by_key(|id| self.name(id));
        let listed = |revoked: &str, comma: &str| {
            let label = |id: &&Bytes| {
                let mut label = self.name(id).to_owned();
                if self.has_namesake(id) {
                    label += &format!(" {:.8}…", hex::encode(id));
                }
                label + if self.is_revoked(id) { revoked } else { "" }
            };
            Vec::from_iter(ids.iter().map(label)).join(comma)
        };
        Bilingual::new(listed("（已注销）", "、"), listed(" (revoked)", ", "))
    }
}
