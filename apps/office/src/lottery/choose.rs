//! Drafts the record of what winners chose. The registrar or the institute signs it with its own
//! key, whichever is of another institution than the notary.
//!
//! Each choice is compared with the proven order first: a recorded rejection is final, and would
//! come only after the second signature. A long list becomes several drafts. Choices that are
//! recorded are left out, so the same list is used again for the next one.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use cairn_admin::entries::{self, Approvals};
use cairn_audit::lottery::state::Proven;
use cairn_client::cause::Cause;
use cairn_client::evidence::{self, document_hash};
use cairn_client::failure::Failure;
use cairn_client::language::Bilingual;
use cairn_client::progress::Progress;
use cairn_client::remedy::Remedy;
use cairn_client::session::Session;
use cairn_client::system;
use cairn_client::text::nearest;
use cairn_ledger::apps::lottery::choices::{Hearing, hearing};
use cairn_ledger::apps::lottery::rounds::choice_tier;
use cairn_ledger::apps::lottery::rows::RowName;
use cairn_ledger::apps::lottery::rules::MAX_CHOICES;
use cairn_ledger::apps::lottery::schedule::Moment;
use cairn_ledger::apps::lottery::unit::plain_name;
use cairn_ledger::apps::lottery::units::is_listed;
use cairn_ledger::encoding::canonical;
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, ChoiceResult, EntryKind, LotteryStage};

use crate::lottery::files::choices_file::Choice;
use crate::lottery::queries::choices::{self, Choosers};
use crate::lottery::queries::units;
use crate::lottery::row_name::serial_in;
use crate::lottery::told;

/// Choices to record.
#[derive(Debug)]
pub struct Choosing {
    /// The lottery's id.
    pub lottery_id: Hash,
    /// In the order in which they were made.
    pub choices: Vec<Choice>,
    /// The minutes, or the written renunciation; only its hash is recorded.
    pub document: PathBuf,
}

/// Choices that were drafted.
#[derive(Debug)]
pub struct Drafted {
    /// The lottery.
    pub lottery: Proven,
    /// Number of choices in the draft.
    pub choices: usize,
    /// Number of choices that need another draft, because one has room for [`MAX_CHOICES`].
    pub left: usize,
    /// Units that were recorded wrongly, and that this draft replaces.
    pub replaced: Vec<String>,
    /// BLAKE3 hash of the document.
    pub document_hash: Hash,
    /// Whose signature the draft lacks, in words.
    pub awaited: Vec<String>,
}

impl Drafted {
    /// Fails if choices are left for another draft.
    pub fn expect_complete(&self) -> Result<(), Failure> {
        if self.left == 0 {
            return Ok(());
        }
        let message = format!(
            "the draft was written, but it has room for only {MAX_CHOICES} choices; after it is submitted, \
             run this step again for the other {}",
            self.left
        );
        Err(Failure::failed(message).because(Cause::Incomplete))
    }
}

/// Writes a draft with the next choices, signed by the notary, to the file `out`. The progress
/// counts prizes.
pub async fn propose(
    session: &Session,
    notary: &dyn Signer,
    what: &Choosing,
    out: &Path,
    progress: &dyn Progress,
) -> Result<Drafted, Failure> {
    let lottery = Proven::read_in(session, &what.lottery_id, LotteryStage::Certified).await?;
    let document_hash = document_hash(&what.document)?;
    let next = next_choices(session, &lottery, &what.choices, progress).await?;
    let choices = next.made.len();
    let body = canonical::encode(&body_of(&lottery, next.made, document_hash));
    let draft = entries::propose(session, EntryKind::UnitChoices, body, notary).await?;
    evidence::before_hash(session, &draft, &document_hash, notary).await?;
    let written = entries::write_draft(session, &draft, out).await?;
    Ok(Drafted {
        lottery,
        choices,
        left: next.left,
        replaced: next.replaced,
        document_hash,
        awaited: match written.approvals {
            Approvals::Missing(awaited) => awaited,
            Approvals::Unchecked => Vec::new(),
        },
    })
}

/// What [`propose`] would sign, and the number of choices that need another draft.
pub async fn proposal(
    session: &Session,
    lottery: &Proven,
    choices: &[Choice],
    document_hash: Hash,
) -> Result<(v1::UnitChoices, usize), Failure> {
    lottery.expect_stage(LotteryStage::Certified)?;
    let next = next_choices(session, lottery, choices, &()).await?;
    Ok((body_of(lottery, next.made, document_hash), next.left))
}

fn body_of(lottery: &Proven, choices: Vec<v1::UnitChoice>, document_hash: Hash) -> v1::UnitChoices {
    v1::UnitChoices {
        lottery_id: lottery.id.to_bytes(),
        attempt: lottery.state.attempt,
        choices,
        document_hash: document_hash.to_bytes(),
    }
}

/// The choices for one entry.
struct Next {
    made: Vec<v1::UnitChoice>,
    /// Number of choices that come after it.
    left: usize,
    /// Recorded units that these choices replace.
    replaced: Vec<String>,
}

/// Takes the choices for one entry from a list. Fails if one of them would be rejected.
async fn next_choices(
    session: &Session,
    lottery: &Proven,
    choices: &[Choice],
    progress: &dyn Progress,
) -> Result<Next, Failure> {
    if choices.is_empty() {
        let message = "there is nothing to draft: the list contains no choices yet";
        return Err(Failure::not_found(message.to_owned())
            .in_chinese("表格里还没有任何选择，没有可以起草的内容。"));
    }
    let mut given = Vec::with_capacity(choices.len());
    for choice in choices {
        let serial = serial_in(lottery, choice.row);
        let unit = v1::UnitChoice {
            serial: serial.map_err(|failure| in_line(choice.line, failure))?,
            result: choice.result.into(),
            unit: choice.unit.clone(),
        };
        given.push((choice.line, unit));
    }
    let named: Vec<u64> = given.iter().map(|(_, choice)| choice.serial).collect();
    // Where nobody chooses in turn, other winners do not matter.
    let only = match choice_tier(lottery.rules()?) {
        Some(_) => None,
        None => Some(&named[..]),
    };
    let mut choosers = choices::read(session, lottery, only, progress).await?;
    // What a row chose before it renounced is in the list, too, but not in the state of its prize.
    let renounced = given
        .iter()
        .filter(|(_, choice)| choice.result() == ChoiceResult::Renounced && choosers.has(choice));
    let renounced: BTreeSet<u64> = renounced.map(|(_, choice)| choice.serial).collect();
    given.retain(|(_, choice)| !renounced.contains(&choice.serial) && !choosers.has(choice));
    if given.is_empty() {
        let message = "there is nothing to draft: all of these choices are recorded";
        return Err(Failure::not_found(message.to_owned())
            .in_chinese("这些选择都已经记入账本，没有可以起草的内容。"));
    }
    let left = given.len().saturating_sub(MAX_CHOICES);
    given.truncate(MAX_CHOICES);
    let chosen = given.iter().map(|(_, choice)| choice);
    let chosen = chosen.filter(|choice| choice.result() == ChoiceResult::Chosen);
    let replaced = chosen.filter_map(|choice| choosers.unit(choice.serial));
    let replaced: Vec<String> = replaced.map(str::to_owned).collect();
    let listed = units::listed(session, lottery).await?;
    spell_as_listed(&listed, given.iter_mut().map(|(_, choice)| choice));
    let now_ms = Moment::of(&lottery.checkpoint, system::now_ms()).next_block_ms();
    let mut state = lottery.state.clone();
    for (line, choice) in &given {
        // A list may be older than a correction, which it must not undo.
        let corrects = line.is_none();
        let unheard = lacks_hearing(&mut state, &mut choosers, choice, now_ms);
        let entered =
            expect_listed(&listed, choice).and_then(|()| choosers.enter(&state, choice, corrects));
        entered.map_err(|why| refused(*line, why))?;
        if let Some((why, remedy)) = unheard {
            return Err(refused(*line, why).with_remedy(remedy));
        }
    }
    let made = given.into_iter().map(|(_, choice)| choice);
    Ok(Next {
        made: made.collect(),
        left,
        replaced,
    })
}

/// Gives units the spelling that they have in the list, so that the record has one name for each.
fn spell_as_listed<'a>(listed: &[String], choices: impl Iterator<Item = &'a mut v1::UnitChoice>) {
    let names = listed.iter().map(|unit| (plain_name(unit), unit));
    let names: BTreeMap<String, &String> = names.collect();
    for choice in choices {
        if let Some(&unit) = names.get(&plain_name(&choice.unit)) {
            choice.unit.clone_from(unit);
        }
    }
}

/// Fails if the rules list the units, and the chosen one is not among them.
fn expect_listed(listed: &[String], choice: &v1::UnitChoice) -> Result<(), Bilingual> {
    let unit = &choice.unit;
    if listed.is_empty() || choice.result() != ChoiceResult::Chosen || is_listed(listed, unit) {
        return Ok(());
    }
    let (zh, en) = match nearest(listed.iter().map(String::as_str), unit) {
        Some(near) => (format!("相近的有 {near}。"), format!("; there is: {near}")),
        None => (String::new(), String::new()),
    };
    Err(Bilingual::new(
        format!("房源清单上没有“{unit}”。{zh}请核对房号。"),
        format!("the unit \"{unit}\" is not in the list of units in the lottery's rules{en}"),
    ))
}

/// Says why a choice cannot take the row's unit yet. A first choice is counted in `lottery` and in the
/// row, as the ledger will count it, because it makes hearings necessary for those who chose before.
fn lacks_hearing(
    lottery: &mut v1::LotteryState,
    choosers: &mut Choosers,
    choice: &v1::UnitChoice,
    now_ms: u64,
) -> Option<(Bilingual, Option<Remedy>)> {
    let row = choosers
        .rows
        .iter_mut()
        .find(|row| row.serial == choice.serial)?;
    if row.place.unit.is_empty() {
        if choice.result() == ChoiceResult::Chosen {
            lottery.choosers += 1;
            row.place.chose_as = lottery.choosers;
        }
        return None;
    }
    let hearing = hearing(lottery, &row.place, now_ms);
    let why = told::hearing(hearing).filter(|_| !hearing.allows_change())?;
    let name = RowName::of(lottery, row.serial);
    let (advice, remedy) = match hearing {
        Hearing::Missing => ("", Some(Remedy::ObjectToRow(name))),
        _ => ("; try again after that", None),
    };
    let (Bilingual { zh, en }, unit) = (told::row(name), &row.place.unit);
    let why = Bilingual::new(
        format!("{zh}已选 {unit}。{}", why.zh),
        format!("{en} has {unit}, and {}{advice}", why.en),
    );
    Some((why, remedy))
}

/// The failure for a choice that the ledger would reject, with its line if it is from a list.
fn refused(line: Option<u64>, why: Bilingual) -> Failure {
    let why = match line {
        Some(line) => Bilingual::new(
            format!("第 {line} 行：{}", why.zh),
            format!("line {line}: {}", why.en),
        ),
        None => why,
    };
    why.into_failure(Failure::failed)
}

/// Adds the line of the list to a failure.
fn in_line(line: Option<u64>, failure: Failure) -> Failure {
    match line {
        Some(line) => failure.during(&format!("line {line}")),
        None => failure,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_listed_unit_gets_the_spelling_of_the_list() {
        let mut choices = ["1 - 101a", "1 - 102", ""].map(|unit| v1::UnitChoice {
            unit: unit.to_owned(),
            ..Default::default()
        });
        spell_as_listed(&["1-101A".to_owned()], choices.iter_mut());
        assert_eq!(choices.map(|choice| choice.unit), ["1-101A", "1 - 102", ""]);
    }
}
