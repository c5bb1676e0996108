//! What gates will need after an entry, for those who propose or sign it.

use cairn_client::drafts;
use cairn_client::index::{IndexSearch, RequiredAnswers};
use cairn_client::language::Bilingual;
use cairn_client::remedy::Remedy;
use cairn_client::session::Session;
use cairn_proto::v1::{self, EntryKind};

/// What gates need after an entry.
#[derive(Debug, Clone)]
pub struct GateNeeds {
    /// The explanation.
    pub text: Bilingual,
    /// The step that updates them, if Cairn has one.
    pub remedy: Option<Remedy>,
}

/// Whether the ledger may have gates. Without a mandate, nobody can have issued a health code.
pub async fn may_exist(session: &Session) -> bool {
    if !session.chain.genesis.mandates.is_empty() {
        return true;
    }
    let Ok(checkpoint) = session.at_any_age().checkpoint().await else {
        return true;
    };
    let request = v1::ListLeavesRequest {
        kinds: vec![EntryKind::MandateGrant.into()],
        ..Default::default()
    };
    let mut search = IndexSearch::new(session, &checkpoint, request, RequiredAnswers::One);
    search
        .leaves_from(0)
        .await
        .is_none_or(|grants| !grants.is_empty())
}

/// Like [`of_draft`], but `None` on a ledger that has no gates.
pub async fn on_ledger(session: &Session, entry: &v1::SignedEntry) -> Option<GateNeeds> {
    let needs = of_draft(entry)?;
    may_exist(session).await.then_some(needs)
}

/// What gates need once this entry is recorded. None if they go on as before.
pub fn of_draft(entry: &v1::SignedEntry) -> Option<GateNeeds> {
    let kind = drafts::envelope(entry).ok()?.kind();
    match kind {
        EntryKind::MembershipChange => Some(of_members()),
        EntryKind::MembershipPreparation => {
            let body: v1::MembershipPreparation = drafts::body_of(entry, kind).ok()?;
            (!body.withdraw).then(of_members)
        }
        EntryKind::MembershipRestart => Some(GateNeeds {
            text: Bilingual::new(
                "灾难恢复之后，查验点会拒绝所有新的通行码，直到得到新的信任文件。灾难恢复不能通过扫码得知。",
                "after the disaster recovery, gates reject all new passes until they have a new trust file;\n\
             no gate learns it by scanning",
            ),
            remedy: Some(Remedy::ExportTrustFile),
        }),
        EntryKind::RulesChange => {
            let body: v1::RulesChange = drafts::body_of(entry, kind).ok()?;
            let (edition, height) = (body.rules_version, body.from_height);
            let text = Bilingual::new(
                format!(
                    "每个查验点都要在第 {height} 个区块之前安装支持第 {edition} 版规则的程序；\
                     用页面查验的设备要联网重新打开一次页面。此后，旧程序会拒绝所有新的通行码，\
                     扫码或更换信任文件都无济于事。"
                ),
                format!(
                    "before block {height}, every gate needs software that supports edition {edition}: install the\n\
                     new cairn, or open the web UI again with a network. From then on, older software rejects all new\n\
                     passes, and neither scanning nor a new trust file helps"
                ),
            );
            Some(GateNeeds { text, remedy: None })
        }
        _ => None,
    }
}

/// What gates need after any change of members.
pub fn of_members() -> GateNeeds {
    let text = Bilingual::new(
        "变更生效后（即使只改地址），查验点要先得知这次变更，才会接受新的通行码。联网的查验点会自动得知；\
         不联网的查验点从持码人的手机上扫描一次即可。自行开发的查验程序不能扫描变更，\
         需要在变更后立即换用新的信任文件。",
        "once the change is made, even of an address alone, gates reject new passes until they learn it.\n\
         Gates with nodes do so by themselves; others scan it once, from a holder's phone or from\n\
         a printed code of the change. Gates that use a client library cannot scan\n\
         it: give them a new trust file right after the change",
    );
    GateNeeds {
        text,
        remedy: Some(Remedy::TeachGates),
    }
}
