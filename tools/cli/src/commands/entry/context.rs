//! What a draft does not say itself: the names behind its ids, warnings about a lottery's rules, what it
//! changes about the members and the granters, what it erases, and which values it replaces.
//!
//! The genesis names only the first authors. A node proves the names of later ones, and is asked only if
//! the user named one, because drafts are also read and signed without a network.

use std::path::Path;
use std::time::Duration;

use cairn_admin::draft_changes;
use cairn_admin::entries;
use cairn_admin::members::{granter_review, old_keys, review};
use cairn_admin::register_conditions::{self, Condition};
use cairn_admin::register_review::{self, Write};
use cairn_audit::lottery::state::Proven;
use cairn_client::authors::AuthorNames;
use cairn_client::inbox::Credential;
use cairn_client::language::Bilingual;
use cairn_client::session::{self, Session, read_genesis};
use cairn_client::submit::entry_id;
use cairn_client::{drafts, system};
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_office::code::order::effect;
use cairn_office::erasure;
use cairn_office::gate::gate_needs;
use cairn_office::lottery::{open, told};
use cairn_proto::v1::{self, EntryKind};

use crate::exit::Failure;
use crate::global::Global;
use crate::output;
use crate::recovery_review::{MonitorCopy, Review};
use crate::review::{Granters, OldKeys, ReviewView};
use crate::steps::Steps;

/// How long a command that needs no node waits for one.
const PATIENCE: Duration = Duration::from_secs(5);

/// What is known about a draft besides its content.
#[derive(Debug)]
pub struct Context {
    /// The authors.
    pub names: AuthorNames,
    /// What stands in place of a name that is not known.
    pub unnamed: &'static str,
    /// What to consider before signing.
    pub warnings: Vec<String>,
    /// What it covers, if it is an erasure.
    pub erases: Vec<Bilingual>,
    /// What it writes to a register.
    pub writes: Vec<Write>,
    /// The versions that it requires of other names in the register.
    pub conditions: Vec<Condition>,
    /// What it changes, if it is about members.
    pub review: Option<ReviewView>,
    /// What the keys can still do that it replaces or drops.
    pub old_keys: OldKeys,
    /// Who gains and loses the right to grant, and whether enough granters remain.
    pub granters: Granters,
    /// What gates need afterwards.
    pub gates: Option<gate_needs::GateNeeds>,
    /// What people do before they sign it, and after it is recorded.
    pub steps: Steps,
    /// What it drops, if it is a disaster recovery in a file.
    pub restart: Option<Review>,
    /// Why the draft must not be signed, if it is outdated.
    pub outdated: Option<Failure>,
    /// Whether a node that was asked for the context has not answered.
    pub is_node_silent: bool,
}

impl Context {
    /// The context that a node proves.
    pub async fn proven(session: &Session, entry: &v1::SignedEntry) -> Result<Context, Failure> {
        let warnings = warnings(session, entry).await?;
        let review = match review::is_about_members(entry) {
            true => match review::review(session, entry).await {
                Ok(review) => Some(ReviewView::of(&review)),
                // A recorded change cannot be compared with the members before it any more.
                Err(_) if session.entry_status(&entry_id(entry)).await?.height > 0 => None,
                Err(failure) => Some(ReviewView::unknown(failure)),
            },
            false => None,
        };
        let erases = match erasure::of_draft(entry) {
            Some(body) => erasure::covered(session, &body).await?,
            None => Vec::new(),
        };
        let names = entries::names(session, entry).await?;
        Ok(Context {
            steps: Steps::of_draft(session, entry, &names).await?,
            erases,
            gates: gate_needs::on_ledger(session, entry).await,
            writes: register_review::with_replaced(session, entry).await?,
            conditions: register_conditions::with_status(session, entry).await?,
            review,
            restart: None,
            outdated: None,
            is_node_silent: false,
            old_keys: OldKeys::of(old_keys::of_draft(session, entry).await?),
            granters: Granters::of(granter_review::of_draft(session, entry).await?),
            names,
            unnamed: "not a registered author",
            warnings,
        })
    }

    /// Adds what has happened since the draft was written, and returns the warnings about that. With a `reader`, this
    /// includes the messages in the reader's inbox.
    pub async fn add_changes(
        &mut self,
        session: &Session,
        reader: Option<&Credential>,
        entry: &v1::SignedEntry,
    ) -> Vec<String> {
        let changes = draft_changes::since(session, reader, entry).await;
        self.warnings.extend(changes.warnings.iter().cloned());
        self.outdated = changes.refusal;
        changes.warnings
    }

    /// Fails if the draft is outdated.
    pub fn expect_current(&mut self) -> Result<(), Failure> {
        match self.outdated.take() {
            Some(failure) => Err(failure.during("not signed")),
            None => Ok(()),
        }
    }

    /// A session for a draft in a file, if the user has specified a node and that node responds. Nodes do not check
    /// a disaster recovery.
    pub async fn session(&self, global: &Global) -> Option<Session> {
        if !names_node(global) || self.is_node_silent || self.restart.is_some() {
            return None;
        }
        let connected = connect_briefly(global).await;
        let note = |failure: &Failure| {
            output::note(format_args!(
                "note: it is unknown whether the draft is outdated: {failure}"
            ));
        };
        connected.inspect_err(note).ok()
    }

    /// Adds the restricted values that the draft replaces, if nodes show them to `key`.
    pub async fn read_withheld(
        &mut self,
        session: &Session,
        entry: &v1::SignedEntry,
        key: &dyn Signer,
    ) -> Result<(), Failure> {
        match register_review::read_withheld(session, entry, &mut self.writes, key).await {
            Err(failure) if !failure.is_false_response() => {
                output::note(format_args!(
                    "note: the restricted values that the draft replaces are not shown: {failure}"
                ));
                Ok(())
            }
            read => read,
        }
    }

    /// The context of the draft in the file `path`, which needs no node.
    pub async fn of_file(
        global: &Global,
        entry: &v1::SignedEntry,
        path: &Path,
        copy: &MonitorCopy,
    ) -> Result<Context, Failure> {
        let restart = Review::of(global, entry, path, copy, names_node(global)).await?;
        let context = Context::available(global, entry).await?;
        Ok(Context {
            granters: (restart.as_ref()).map_or(context.granters, |it| it.granters.clone()),
            restart,
            ..context
        })
    }

    /// The context that the genesis alone gives.
    pub fn offline(global: &Global, entry: &v1::SignedEntry) -> Result<Context, Failure> {
        let chain = global.genesis.as_deref().map(read_genesis).transpose()?;
        // Drafts about members and restarts have reviews of their own, which ask a node.
        let concerns_granters =
            matches!(
                drafts::envelope(entry)?.kind(),
                EntryKind::AuthorRevoke | EntryKind::RulesChange
            ) && granter_review::may_concern(chain.as_ref().map(|it| &it.genesis), entry);
        let names = chain
            .map(|chain| AuthorNames::of(&chain, &[]))
            .transpose()?
            .unwrap_or_default();
        let erasure = erasure::of_draft(entry);
        let mut offline = Context {
            erases: erasure.iter().flat_map(erasure::stated).collect(),
            writes: register_review::of_draft(entry)?,
            conditions: register_conditions::of_draft(entry)?,
            gates: gate_needs::of_draft(entry),
            steps: Steps::of_new_key(entry, &names),
            names,
            unnamed: "name unknown here; before you sign, look it up with: cairn entry check",
            warnings: for_approver(entry),
            old_keys: OldKeys::default(),
            granters: match concerns_granters {
                true => {
                    Granters::unknown("no node was queried; before you sign, run cairn entry check")
                }
                false => Granters::default(),
            },
            restart: None,
            outdated: None,
            is_node_silent: false,
            review: review::is_about_members(entry).then(|| {
                ReviewView::unknown("no node was queried; before you sign, run cairn member diff")
            }),
        };
        if opens_lottery(entry)? {
            let warning = "no node was queried, so it is unknown who could choose this lottery's \
                           result, and whether the organiser has other draws: cairn entry check \
                           shows both";
            offline.warnings.push(warning.to_owned());
        }
        if erasure.is_some() {
            let warning = "no node was queried, so it is unknown which bodies this erases: cairn entry check \
                 shows that";
            offline.warnings.push(warning.to_owned());
        }
        Ok(offline)
    }

    /// The context that the genesis gives, and a node, if one is named and can add to it.
    async fn available(global: &Global, entry: &v1::SignedEntry) -> Result<Context, Failure> {
        let mut offline = Context::offline(global, entry)?;
        let mentioned = entries::mentioned(entry)?;
        let signers = entry.signatures.iter().map(|one| &one.public_key);
        let mut all = signers.chain(mentioned.iter().map(|(_, id)| id));
        let needs_node = opens_lottery(entry)?
            || offline.granters.has_warning()
            || !offline.erases.is_empty()
            || !offline.writes.is_empty()
            || offline.review.is_some()
            || matches!(
                drafts::envelope(entry)?.kind(),
                EntryKind::AuthorRekey | EntryKind::RosterFreeze
            )
            || all.any(|id| offline.names.get(id).is_empty());
        if needs_node && names_node(global) {
            match Context::asked(global, entry).await {
                Ok(proven) => return Ok(proven),
                Err(failure) => {
                    offline.is_node_silent = failure.is_retryable();
                    output::note(format_args!(
                        "note: the draft is shown without the details that need a node: {failure}"
                    ));
                }
            }
        }
        Ok(offline)
    }

    async fn asked(global: &Global, entry: &v1::SignedEntry) -> Result<Context, Failure> {
        Context::proven(&connect_briefly(global).await?, entry).await
    }
}

/// Connects for a command that also works without a node, and so waits long for one only if told to.
pub(super) async fn connect_briefly(global: &Global) -> Result<Session, Failure> {
    let mut settings = global.settings()?;
    if !global.is_typed("timeout") {
        settings.timeout = settings.timeout.min(PATIENCE);
    }
    session::connect(&settings).await
}

/// What to consider before signing, as far as a node proves it.
async fn warnings(session: &Session, entry: &v1::SignedEntry) -> Result<Vec<String>, Failure> {
    Ok(match drafts::envelope(entry)?.kind() {
        EntryKind::LotteryOpen => match open::review(session, entry).await {
            Ok(review) => review.warnings.into_iter().map(|one| one.en).collect(),
            // A draft with such rules must still be readable.
            Err(failure) => vec![failure.to_string()],
        },
        EntryKind::RosterFreeze => {
            let id = Hash::from_slice(&drafts::envelope(entry)?.subject).unwrap_or_default();
            let lottery = Proven::read(session, &id).await.ok();
            let window = lottery.and_then(|it| told::window(&it.state, system::now_ms()));
            Vec::from_iter(
                window.map(|window| format!("the contributors have to contribute {window}")),
            )
        }
        _ => for_approver(entry),
    })
}

fn for_approver(entry: &v1::SignedEntry) -> Vec<String> {
    let order = drafts::body_of::<v1::StatusOrder>(entry, EntryKind::StatusOrder);
    let warnings = |order: &v1::StatusOrder| {
        [
            effect::for_approver(order),
            effect::holds_up(order.count.into()),
        ]
    };
    order
        .iter()
        .flat_map(warnings)
        .flatten()
        .map(|it| it.en)
        .collect()
}

fn names_node(global: &Global) -> bool {
    (global.genesis.is_some() || global.chain_id.is_some()) && global.has_nodes
}

fn opens_lottery(entry: &v1::SignedEntry) -> Result<bool, Failure> {
    Ok(drafts::envelope(entry)?.kind() == EntryKind::LotteryOpen)
}
