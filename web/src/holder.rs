//! A health code on its holder's phone: the proofs about it, its pass, and what they mean now.
//!
//! Everything comes from the map, so a read replica can answer. The proofs can be stored, and are
//! verified again when they are loaded. A proof never replaces a newer one: a node that is behind
//! cannot bring back an earlier status.

use std::sync::Arc;

use bytes::Bytes;
use cairn_ledger::apps::health_codes::code::granters::{Granters, follow_members};
use cairn_ledger::apps::health_codes::code::rules::{Renewal, counted_status};
use cairn_ledger::apps::health_codes::code::{
    APPEAL_NAMESPACE, APPEAL_OF_NAMESPACE, NAMESPACE, ORDER_NAMESPACE, REGION_RULE_NAMESPACE,
};
use cairn_ledger::chain::{Chain, NEWEST_RULES};
use cairn_ledger::encoding::canonical;
use cairn_ledger::runtime::signers;
use cairn_ledger::verify::facts::{CodeFacts, EffectiveStatus, ReleaseFacts, SetBy};
use cairn_ledger::verify::health_codes::pass::gate::GatePolicy;
use cairn_ledger::verify::health_codes::pass::link::HolderLink;
use cairn_ledger::verify::health_codes::pass::{Pass, change};
use cairn_ledger::verify::{self, VerifiedValue};
use cairn_proto::schema::Described;
use cairn_proto::v1::{self, CodeStatus};
use prost::Message;
use wasm_bindgen::prelude::*;

use crate::certificate::Certificate;
use crate::error::Rejected;
use crate::ledger::Ledger;
use crate::orders::Order;
use crate::text::escape;

/// A namespace and a key of the map.
type Key = (&'static str, Bytes);

/// A code that this device holds.
#[wasm_bindgen]
#[derive(Debug)]
pub struct HeldCode {
    chain: Arc<Chain>,
    link: HolderLink,
    /// At most one for each key.
    proofs: Vec<CodeProof>,
}

/// A verified answer to one of the requests of a [`HeldCode`].
#[wasm_bindgen]
#[derive(Debug, Clone)]
pub struct CodeProof {
    /// With all membership changes, so that it can be verified without a node.
    receipt: v1::MapReceipt,
    value: VerifiedValue,
}

/// What a code shows at one time.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone)]
pub struct CodeView {
    /// "green", "yellow", "red", "expired" or "not-valid-yet".
    #[wasm_bindgen(readonly)]
    pub status: String,
    /// The region that issued the code.
    #[wasm_bindgen(readonly)]
    pub region: String,
    /// The same in hex digits, for keys of the map.
    #[wasm_bindgen(readonly, js_name = regionKey)]
    pub region_key: String,
    /// Whether it is yellow or red, or would be if it had not expired.
    #[wasm_bindgen(readonly, js_name = isRestricted)]
    pub is_restricted: bool,
    /// When the status changes by itself; none for an expired code.
    #[wasm_bindgen(readonly, js_name = untilMs)]
    pub until_ms: Option<f64>,
    /// The status from then on.
    #[wasm_bindgen(readonly, js_name = nextStatus)]
    pub next_status: String,
    /// The coming end of the order's period, also if the code expires first.
    #[wasm_bindgen(readonly)]
    pub lapse: Option<CodeLapse>,
    /// The order that restricts the code, or that made it green, if it is known.
    #[wasm_bindgen(readonly)]
    pub order: Option<Order>,
    /// The name of that order's authority; empty if it is not known.
    #[wasm_bindgen(readonly)]
    pub authority: String,
    /// Whether the region's rule is known, or that there is none.
    #[wasm_bindgen(readonly, js_name = knowsRule)]
    pub knows_rule: bool,
    /// The check-ins that release the code, if any do.
    #[wasm_bindgen(readonly)]
    pub release: Option<CodeRelease>,
    /// The role that decides appeals, such as "health"; empty if the ledger takes none.
    #[wasm_bindgen(readonly, js_name = appealsRole)]
    pub appeals_role: String,
    /// The names of the granters, who set the rules of regions.
    #[wasm_bindgen(readonly)]
    pub granters: Vec<String>,
    /// How many of them have to sign.
    #[wasm_bindgen(readonly, js_name = grantersRequired)]
    pub granters_required: u32,
    /// The newest appeal against the order: "none", "open", "granted" or "rejected"; empty if that
    /// is not known.
    #[wasm_bindgen(readonly)]
    pub appeal: String,
    /// The leaf of that appeal, by which offices refer to it.
    #[wasm_bindgen(readonly, js_name = appealNumber)]
    pub appeal_number: f64,
    /// The leaf of the decision about it, if there is one.
    #[wasm_bindgen(readonly, js_name = decisionLeaf)]
    pub decision_leaf: Option<f64>,
    /// What has made the code green after an order: "check-ins", "lapse", "order", or "appeal" for the correction
    /// after the granted appeal with the number above. Empty if it is not green, or no order has changed it.
    #[wasm_bindgen(readonly, js_name = releasedBy)]
    pub released_by: String,
    /// When that was.
    #[wasm_bindgen(readonly, js_name = releasedAtMs)]
    pub released_at_ms: f64,
}

/// The end of an order's period.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone)]
pub struct CodeLapse {
    /// When the period ends.
    #[wasm_bindgen(readonly, js_name = atMs)]
    pub at_ms: f64,
    /// The status from then on, if the code is valid.
    #[wasm_bindgen(readonly)]
    pub to: String,
    /// Whether the code has expired by then.
    #[wasm_bindgen(readonly, js_name = isExpired)]
    pub is_expired: bool,
    /// Whether the rules allow a renewal from then on.
    #[wasm_bindgen(readonly, js_name = isRenewable)]
    pub is_renewable: bool,
}

/// `cairn_ledger::verify::facts::ReleaseFacts`, for the page.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone)]
pub struct CodeRelease {
    /// Number of days with a check-in that the rule asks for.
    #[wasm_bindgen(readonly)]
    pub required: u32,
    /// Number of those that are still needed.
    #[wasm_bindgen(readonly)]
    pub remaining: u32,
    /// Whether a missed day starts the count again.
    #[wasm_bindgen(readonly)]
    pub consecutive: bool,
    /// Whether today's check-in has been counted.
    #[wasm_bindgen(readonly, js_name = countedToday)]
    pub counted_today: bool,
    /// The status after the release.
    #[wasm_bindgen(readonly)]
    pub to: String,
}

/// A change of members, for a gate that asks for it.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone)]
pub struct MembersChange {
    /// The epoch that it begins, which is its number for people.
    #[wasm_bindgen(readonly)]
    pub epoch: f64,
    /// When it was made.
    #[wasm_bindgen(readonly, js_name = atMs)]
    pub at_ms: f64,
    /// The texts of its QR codes, one per line.
    #[wasm_bindgen(readonly)]
    pub parts: String,
}

/// How old a pass may be at a gate with the default policy.
#[wasm_bindgen(js_name = usualPassAgeMs)]
pub fn usual_pass_age_ms() -> f64 {
    GatePolicy::default().max_age_ms as f64
}

#[wasm_bindgen]
impl CodeProof {
    /// As of when.
    #[wasm_bindgen(getter)]
    pub fn certificate(&self) -> Certificate {
        Certificate::of(&self.value.checkpoint)
    }
}

#[wasm_bindgen]
impl HeldCode {
    /// The code in a link, with the proofs that [`HeldCode::save`] returned for it. Those that no
    /// longer verify are left out. None if the text is no such link.
    pub fn open(ledger: &Ledger, link: &str, mut saved: &[u8]) -> Option<HeldCode> {
        let mut held = HeldCode {
            chain: ledger.chain.clone(),
            link: HolderLink::parse(link)?,
            proofs: Vec::new(),
        };
        while let Ok(receipt) = v1::MapReceipt::decode_length_delimited(&mut saved) {
            if let Ok(value) = verify::map_receipt(&held.chain, &receipt) {
                held.proofs.push(CodeProof { receipt, value });
            }
        }
        Some(held)
    }

    /// The proofs, to be stored.
    pub fn save(&self) -> Vec<u8> {
        let proofs = self.proofs.iter();
        let saved = proofs.map(|proof| proof.receipt.encode_length_delimited_to_vec());
        saved.flatten().collect()
    }

    /// The last part of the link, from which [`HeldCode::open`] reads the code again.
    #[wasm_bindgen(getter)]
    pub fn link(&self) -> String {
        self.link.content()
    }

    /// The digits that are also printed on the holder's sheet.
    #[wasm_bindgen(getter)]
    pub fn label(&self) -> String {
        self.link.label()
    }

    /// Whether the link was made for the page's ledger.
    #[wasm_bindgen(getter, js_name = isOfLedger)]
    pub fn is_of_ledger(&self) -> bool {
        self.link.is_of(&self.chain.id)
    }

    /// Whether a pass can carry the salt with which a gate checks the holder's ID card.
    #[wasm_bindgen(getter, js_name = hasSalt)]
    pub fn has_salt(&self) -> bool {
        self.link.salt.is_some()
    }

    /// The certificate of the code's state, or of its absence; none before the first answer.
    #[wasm_bindgen(getter)]
    pub fn certificate(&self) -> Option<Certificate> {
        self.proof(&self.code()).map(CodeProof::certificate)
    }

    /// The request of this step of a renewal, counted from 0; none after the last step. Each
    /// depends on the answers before it. A green code needs only the first, unless an order made it green.
    pub fn request(&self, step: usize, now_ms: f64) -> Option<Vec<u8>> {
        let (namespace, key) = self.keys(now_ms).into_iter().nth(step)?;
        let namespace = namespace.to_owned();
        Some(
            v1::GetMapProofRequest {
                namespace,
                key,
                min_tree_size: 0,
                local: true,
            }
            .encode_to_vec(),
        )
    }

    /// Verifies a node's answer to a [`HeldCode::request`].
    pub fn verify(ledger: &Ledger, request: &[u8], response: &[u8]) -> Result<CodeProof, JsError> {
        let request = v1::GetMapProofRequest::decode(request).map_err(Rejected::new)?;
        let response = v1::GetMapProofResponse::decode(response).map_err(Rejected::new)?;
        let mut receipt = response.receipt.unwrap_or_default();
        let checkpoint = receipt.checkpoint.as_ref();
        ledger
            .pinned
            .complete(&mut receipt.epoch_changes, checkpoint);
        let value = ledger.value_of(receipt.clone(), &request.namespace, &request.key)?;
        // A state that this version cannot read must not pass for a code that was never issued.
        if value.namespace == NAMESPACE {
            CodeFacts::of(&value, 0)?;
        }
        Ok(CodeProof { receipt, value })
    }

    /// Takes a proof, unless a newer one about the same key is known. Drops those that the code no
    /// longer needs.
    pub fn add(&mut self, proof: &CodeProof, now_ms: f64) {
        let as_of = |proof: &CodeProof| proof.value.checkpoint.latest_as_of_ms();
        let (namespace, key) = (&proof.value.namespace, &proof.value.key);
        let mut proofs = self.proofs.iter_mut();
        match proofs.find(|known| known.is_about(namespace, key)) {
            Some(known) if as_of(known) > as_of(proof) => {}
            Some(known) => *known = proof.clone(),
            None => self.proofs.push(proof.clone()),
        }
        let needed = self.keys(now_ms);
        let is_needed = |it: &CodeProof| needed.iter().any(|(name, key)| it.is_about(name, key));
        self.proofs.retain(is_needed);
    }

    /// The text of the pass. With the salt, whoever scans it can also try ID numbers against it.
    pub fn pass(&self, with_salt: bool) -> Result<String, JsError> {
        let proof = self.proof(&self.code());
        let proof = proof.ok_or_else(|| Rejected::new("the code is not proven yet"))?;
        let mut pass = Pass::of_receipt(&self.chain, &proof.receipt)?;
        pass.salt = self.link.salt.filter(|_| with_salt);
        Ok(pass.to_text())
    }

    /// The changes of members that lead to the pass, as far as gates can scan them. Its proof has them.
    pub fn changes(&self) -> Vec<MembersChange> {
        let proof = self.proof(&self.code());
        let changes = proof.map_or(&[][..], |proof| &proof.receipt.epoch_changes[..]);
        let shown = change::shown(&self.chain.id, changes).into_iter();
        let shown = shown.map(|change| MembersChange {
            epoch: change.epoch as f64,
            at_ms: change.at_ms as f64,
            parts: change.parts.join("\n"),
        });
        shown.collect()
    }

    /// What the code shows at this time; none if it was never issued, or nothing is known yet.
    pub fn view(&self, now_ms: f64) -> Option<CodeView> {
        let facts = self.facts(now_ms)?;
        let state = &facts.state;
        let order: Option<v1::OrderState> = self.message(&order_key(state));
        let rule: Option<v1::RegionRuleState> = self.message(&rule_key(state));
        let rule = rule.and_then(|state| state.rule).unwrap_or_default();
        let edition = self
            .proof(&self.code())?
            .value
            .checkpoint
            .header()
            .rules_version;
        let next = facts.until_ms.map(|at_ms| CodeFacts::at(state, at_ms));
        let role = rule.appeals_role().short_name();
        let role = Some(role).filter(|_| rule.appeals_role != 0);
        let (appeal, appeal_number, decision_leaf) = self.appeal(&facts).unwrap_or_default();
        let (released_by, released_at_ms) = match facts.set_by {
            _ if !is_green(&facts) => ("", 0),
            SetBy::Issue => ("", 0),
            SetBy::CheckIns { .. } => ("check-ins", state.valid_from_ms),
            SetBy::Lapse { at_ms, .. } => ("lapse", at_ms),
            SetBy::Order(_) if appeal == "granted" => ("appeal", state.valid_from_ms),
            SetBy::Order(_) => ("order", state.valid_from_ms),
        };
        let (granters, granters_required) = self.granters(edition).unwrap_or_default();
        Some(CodeView {
            granters,
            granters_required,
            status: facts.status.key().to_owned(),
            is_restricted: is_restricted(&facts),
            region: escape(&state.region),
            region_key: hex::encode(&state.region),
            until_ms: facts.until_ms.map(|ms| ms as f64),
            next_status: next.map_or("", |next| next.status.key()).to_owned(),
            lapse: lapse(&facts),
            authority: order
                .as_ref()
                .and_then(|it| self.name(it))
                .unwrap_or_default(),
            order: order.map(Order::of),
            knows_rule: self.proof(&rule_key(state)).is_some(),
            release: ReleaseFacts::in_edition(&facts, &rule, edition).map(|release| CodeRelease {
                required: release.required,
                remaining: release.remaining,
                consecutive: release.consecutive,
                counted_today: release.counted_today,
                to: EffectiveStatus::Valid(release.to).key().to_owned(),
            }),
            appeals_role: role.unwrap_or_default().to_lowercase().replace('_', "-"),
            appeal: appeal.to_owned(),
            appeal_number: appeal_number as f64,
            decision_leaf: decision_leaf.map(|leaf| leaf as f64),
            released_by: released_by.to_owned(),
            released_at_ms: released_at_ms as f64,
        })
    }
}

impl HeldCode {
    fn code(&self) -> Key {
        (NAMESPACE, self.link.code.to_bytes())
    }

    /// The keys that explain the code's status, as far as the known proofs name them.
    fn keys(&self, now_ms: f64) -> Vec<Key> {
        let mut keys = vec![self.code()];
        let Some(facts) = self.facts(now_ms) else {
            return keys;
        };
        let state = &facts.state;
        match (facts.status, &facts.set_by) {
            (_, SetBy::Order(_)) if is_green(&facts) => keys.push(order_key(state)),
            (EffectiveStatus::Valid(_) | EffectiveStatus::Expired, _) if is_restricted(&facts) => {
                keys.extend([order_key(state), rule_key(state)]);
                let order: Option<v1::OrderState> = self.message(&order_key(state));
                let authority = order.map(|order| order.authority);
                let later = authority.filter(|id| self.first_author(id).is_none());
                keys.extend(later.map(|id| (signers::NAMESPACE, id)));
            }
            _ => return keys,
        }
        if let Some(key) = self.appeal_key(&facts) {
            let appeal = self.proof(&key).and_then(|proof| proof.value.value.clone());
            keys.push(key);
            keys.extend(appeal.map(|id| (APPEAL_NAMESPACE, id)));
        }
        // A holder who cannot appeal is told the granters. The role of an office says whether it is one.
        let rule: Option<v1::RegionRuleState> = self.message(&rule_key(state));
        let rule = rule.and_then(|state| state.rule).unwrap_or_default();
        if !is_green(&facts) && rule.appeals_role == 0 && follow_members(&self.chain.genesis) {
            let members = self.members().into_iter().flat_map(|set| &set.members);
            let offices = members.map(|member| member.office_key.clone());
            let later = offices.filter(|id| !id.is_empty() && self.first_author(id).is_none());
            keys.extend(later.map(|id| (signers::NAMESPACE, id)));
        }
        keys
    }

    /// The key of the appeal against the code's order or, for a green code, against the order that this one corrects.
    fn appeal_key(&self, facts: &CodeFacts) -> Option<Key> {
        let order = match is_green(facts) {
            true => {
                self.message::<v1::OrderState>(&order_key(&facts.state))?
                    .order?
                    .corrects
            }
            false => facts.state.order_id.clone(),
        };
        let key = [&order[..], self.link.code.as_bytes()].concat();
        (!order.is_empty()).then(|| (APPEAL_OF_NAMESPACE, key.into()))
    }

    /// How the newest appeal stands, its leaf, and that of its decision. None if that is not known.
    fn appeal(&self, facts: &CodeFacts) -> Option<(&'static str, u64, Option<u64>)> {
        let Some(id) = self.proof(&self.appeal_key(facts)?)?.value.value.clone() else {
            return Some(("none", 0, None));
        };
        let appeal: v1::AppealState = self.message(&(APPEAL_NAMESPACE, id))?;
        let decided = appeal.decision.is_some();
        let decision_leaf = decided.then_some(appeal.decision_leaf_index);
        let stage = match appeal.decision {
            None => "open",
            Some(decision) if decision.granted => "granted",
            Some(_) => "rejected",
        };
        Some((stage, appeal.leaf_index, decision_leaf))
    }

    fn name(&self, order: &v1::OrderState) -> Option<String> {
        Some(escape(&self.author(&order.authority)?.name))
    }

    /// The members that have certified the code's proof, which has all changes up to them.
    fn members(&self) -> Option<&v1::MemberSet> {
        let proof = self.proof(&self.code())?;
        let Some(before) = proof.value.checkpoint.header().epoch.checked_sub(1) else {
            return Some(&self.chain.members);
        };
        let change = proof.receipt.epoch_changes.get(before as usize)?;
        change.next_members.as_ref()
    }

    /// The names of the granters as of the code's proof, and how many have to sign.
    fn granters(&self, edition: u32) -> Option<(Vec<String>, u32)> {
        let set = self.members()?;
        let office = |it: &v1::Member| Some((it.office_key.clone(), self.author(&it.office_key)?));
        let offices = set.members.iter().filter_map(office).collect();
        let Granters { ids, required } = Granters::of(&self.chain.genesis, edition, set, &offices);
        let name = |id: &Bytes| {
            let member = set.members.iter().find(|member| member.office_key == id);
            let name = member.map(|member| member.institution.clone());
            escape(
                &name
                    .or_else(|| Some(self.author(id)?.name))
                    .unwrap_or_default(),
            )
        };
        Some((ids.iter().map(name).collect(), required))
    }

    fn author(&self, id: &Bytes) -> Option<v1::Author> {
        let later = || self.message(&(signers::NAMESPACE, id.clone()));
        self.first_author(id).or_else(later)
    }

    fn first_author(&self, id: &Bytes) -> Option<v1::Author> {
        let mut authors = self.chain.genesis.authors.iter();
        authors.find(|author| author.public_key == *id).cloned()
    }

    fn facts(&self, now_ms: f64) -> Option<CodeFacts> {
        CodeFacts::of(&self.proof(&self.code())?.value, now_ms as u64).ok()?
    }

    fn proof(&self, (namespace, key): &Key) -> Option<&CodeProof> {
        let mut proofs = self.proofs.iter();
        proofs.find(|proof| proof.is_about(namespace, key))
    }

    fn message<M: Message + Default + Described>(&self, key: &Key) -> Option<M> {
        canonical::decode(self.proof(key)?.value.value.as_ref()?).ok()
    }
}

impl CodeProof {
    fn is_about(&self, namespace: &str, key: &[u8]) -> bool {
        self.value.namespace == namespace && self.value.key == key
    }
}

fn is_green(facts: &CodeFacts) -> bool {
    facts.status == EffectiveStatus::Valid(CodeStatus::Green)
}

/// Whether the code is yellow or red, or would be if it had not expired. A renewal then leaves it out.
fn is_restricted(facts: &CodeFacts) -> bool {
    counted_status(&facts.state, facts.at_ms, NEWEST_RULES.into()) > Some(CodeStatus::Green)
}

fn lapse(facts: &CodeFacts) -> Option<CodeLapse> {
    let state = &facts.state;
    let at_ms = state.lapses_at_ms;
    (at_ms > facts.at_ms).then(|| CodeLapse {
        at_ms: at_ms as f64,
        to: EffectiveStatus::Valid(state.on_lapse()).key().to_owned(),
        is_expired: CodeFacts::at(state, at_ms).status == EffectiveStatus::Expired,
        is_renewable: Renewal::of(state, u64::MAX, at_ms) == Renewal::Due,
    })
}

fn order_key(state: &v1::CodeState) -> Key {
    (ORDER_NAMESPACE, state.order_id.clone())
}

fn rule_key(state: &v1::CodeState) -> Key {
    (REGION_RULE_NAMESPACE, state.region.clone().into())
}
