//! Why a step was not taken, for people who read Chinese or English.

use std::path::Path;

use cairn_client::cause::{Cause, Intent};
use cairn_client::cause_key::{NOT_CERTIFIED, UNDECIDED};
use cairn_client::failure::{Failure, FailureKind};
use cairn_client::language::{Bilingual, Language};
use cairn_client::terms::{CAUSE, REJECT_REASON};
use cairn_proto::v1::RejectReason;

use crate::file_names;

/// Why a step was not taken.
#[derive(Debug)]
pub enum DeskError {
    /// The desk's own explanation.
    Message(Bilingual),
    /// A step of the office failed, or a node refused something.
    Failed(Failure),
    /// No node has answered for a page. Nothing was submitted.
    Unreachable(Failure),
    /// The person first has to answer a question, or check the answers, on the page with this address.
    Ask(String),
    /// Another job has to end first.
    Busy {
        /// The key of that job.
        key: String,
        /// What it does.
        title: Bilingual,
    },
    /// An error about one field of a form. The page shows it at that field.
    AtField {
        /// The name of the input.
        name: String,
        /// Its position among the inputs with this name.
        index: usize,
        /// What is wrong.
        error: Box<DeskError>,
    },
}

/// Assigns the error of a result to a field of the form.
pub trait AtField<T> {
    /// See [`DeskError::at`].
    fn at(self, field: &str) -> Result<T, DeskError>;
}

impl<T, E: Into<DeskError>> AtField<T> for Result<T, E> {
    fn at(self, field: &str) -> Result<T, DeskError> {
        self.map_err(|error| error.into().at(field))
    }
}

impl From<Failure> for DeskError {
    fn from(failure: Failure) -> DeskError {
        DeskError::Failed(failure)
    }
}

impl DeskError {
    /// An explanation in both languages.
    pub fn message(zh: impl Into<String>, en: impl Into<String>) -> DeskError {
        DeskError::Message(Bilingual::new(zh, en))
    }

    /// The same error, shown at the input with this name.
    pub fn at(self, field: &str) -> DeskError {
        self.at_nth(field, 0)
    }

    /// Like [`DeskError::at`], for one of several inputs with the same name. No field is to blame if a node is silent.
    pub fn at_nth(self, field: &str, index: usize) -> DeskError {
        if self.is_unknown() || !matches!(self, DeskError::Message(_) | DeskError::Failed(_)) {
            return self;
        }
        DeskError::AtField {
            name: field.to_owned(),
            index,
            error: Box::new(self),
        }
    }

    /// The name and position of the input that is at fault.
    pub fn field(&self) -> Option<(&str, usize)> {
        match self {
            DeskError::AtField { name, index, .. } => Some((name, *index)),
            _ => None,
        }
    }

    /// The same error without the paths of the files in the desk's `directory`.
    pub fn without_paths(self, directory: &Path) -> DeskError {
        let reword = |text: &str, language| file_names::without_paths(text, directory, language);
        match self {
            DeskError::Message(Bilingual { zh, en }) => DeskError::message(
                reword(&zh, Language::Chinese),
                reword(&en, Language::English),
            ),
            DeskError::Failed(failure) => {
                let failure = failure.map(|en| reword(&en, Language::English));
                DeskError::Failed(match failure.chinese() {
                    Some(zh) => failure.in_chinese(reword(&zh, Language::Chinese)),
                    None => failure,
                })
            }
            DeskError::AtField { name, index, error } => {
                error.without_paths(directory).at_nth(&name, index)
            }
            error => error,
        }
    }

    /// An address names a step that does not exist.
    pub fn unknown_step() -> DeskError {
        DeskError::message("没有这一步。", "There is no such step.")
    }

    /// A form lacks a file.
    pub fn no_file() -> DeskError {
        DeskError::message("请先选择文件。", "Choose a file first.")
    }

    /// The failure of a form. Without a reason of its own in Chinese, it points to the hints of the fields.
    pub fn misfilled(failure: Failure) -> DeskError {
        let is_general = matches!(
            failure.cause_key(),
            "FAILED" | "USAGE" | "FIELD_OUT_OF_RANGE" | "BODY_MALFORMED"
        );
        if !is_general || failure.chinese().is_some() {
            return failure.into();
        }
        DeskError::Failed(failure.in_chinese("有一项填得不对。请对照各项下面的说明。"))
    }

    /// The rules rejected an entry, or would do so.
    pub fn rejected(reason: RejectReason, detail: &str) -> DeskError {
        let name = reason.as_str_name();
        let name = name.trim_start_matches("REJECT_REASON_");
        DeskError::from(Failure::refused(name, format!("{name} {detail}")))
    }

    /// The same error for a request that only reads, whose outcome cannot be in doubt.
    pub fn of_reading(self) -> DeskError {
        match self {
            DeskError::Failed(failure) if failure.kind() == FailureKind::Unknown => {
                DeskError::Unreachable(failure)
            }
            error => error,
        }
    }

    /// What happened. Its first line says it in a sentence or two.
    pub fn headline(&self) -> Bilingual {
        match self {
            DeskError::Message(message) => message.clone(),
            DeskError::Unreachable(_) => Bilingual::new(
                "服务器没有回答，所以现在看不到账本。没有提交任何内容。\n请检查网络，或联系运维人员。也可以改用其他服务器。",
                "No node answers, so nothing is known about the ledger now. Nothing was submitted.\nCheck the network, ask your operator, or use another node.",
            ),
            DeskError::Ask(_) => Bilingual::new("请先回答问题。", "Answer the question first."),
            DeskError::Busy { title, .. } => Bilingual::new(
                format!("请等这一步完成：{}", title.zh),
                format!("Wait until this step has ended: {}", title.en),
            ),
            DeskError::AtField { error, .. } => error.headline(),
            DeskError::Failed(failure) => {
                let key = failure.cause_key();
                let known = REJECT_REASON.get(key).or_else(|| CAUSE.get(key));
                let known = known.map_or_else(|| CAUSE.name(failure.reason()), Bilingual::from);
                let cause = Bilingual::new(failure.chinese().unwrap_or(known.zh), known.en);
                if !failure.is_outcome_unknown() || matches!(key, UNDECIDED | NOT_CERTIFIED) {
                    return cause;
                }
                // The cause alone may read like a refusal.
                let outcome = CAUSE.name(UNDECIDED);
                Bilingual::new(
                    format!("{}\n{}", outcome.zh, cause.zh),
                    format!("{}\n{}", outcome.en, cause.en),
                )
            }
        }
    }

    /// Whether the Chinese headline gives the reason, so that nobody has to read the English details.
    pub fn has_chinese_reason(&self) -> bool {
        let failure = match self {
            DeskError::Failed(failure) => failure,
            DeskError::AtField { error, .. } => return error.has_chinese_reason(),
            _ => return true,
        };
        let key = failure.cause_key();
        let is_known = REJECT_REASON.get(key).is_some() || CAUSE.get(key).is_some();
        failure.chinese().is_some() || (key != failure.reason() && is_known)
    }

    /// Whether it is not known what happened, which is never a "no".
    pub fn is_unknown(&self) -> bool {
        let Some(failure) = self.failure() else {
            return false;
        };
        failure.kind() == FailureKind::Unknown
            || matches!(failure.cause(), Some(Cause::NoNode | Cause::OldAnswer(_)))
    }

    /// Whether the nodes in the settings are down or behind.
    pub fn needs_another_node(&self) -> bool {
        let Some(failure) = self.failure() else {
            return false;
        };
        failure.kind() == FailureKind::Unknown
            || matches!(failure.cause(), Some(Cause::OldAnswer(_)))
    }

    /// The step's own message, in English.
    pub fn details(&self) -> Option<String> {
        self.failure().map(Failure::to_string)
    }

    /// The intent that would override the refusal.
    pub fn intent(&self) -> Option<Intent> {
        self.failure()?
            .causes()
            .iter()
            .find_map(|cause| match cause {
                Cause::NeedsIntent(intent) => Some(*intent),
                _ => None,
            })
    }

    /// The failure of the step, unless the desk itself has refused it.
    pub fn failure(&self) -> Option<&Failure> {
        match self {
            DeskError::Failed(failure) | DeskError::Unreachable(failure) => Some(failure),
            DeskError::AtField { error, .. } => error.failure(),
            DeskError::Message(_) | DeskError::Ask(_) | DeskError::Busy { .. } => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rejection_is_explained_in_both_languages() {
        let refusal = DeskError::from(Failure::refused("NOTICE_PERIOD", "too early"));
        let Bilingual { zh, en } = refusal.headline();
        assert!(zh.contains("公示"), "{zh}");
        assert!(en.contains("public for as long"), "{en}");
        assert_eq!(refusal.details().as_deref(), Some("too early"));
        assert!(!refusal.is_unknown());
    }

    #[test]
    fn a_failure_gives_its_own_reason_in_chinese() {
        let failure = || Failure::failed("flat 7-701 is taken");
        assert!(!DeskError::from(failure()).has_chinese_reason());
        let error = DeskError::from(failure().in_chinese("7-701 已被选定。").during("line 2"));
        assert!(error.has_chinese_reason());
        assert_eq!(error.headline().zh, "7-701 已被选定。");
    }

    #[test]
    fn an_entry_that_may_be_recorded_is_never_shown_as_refused() {
        let spent = Failure::refused("ALLOWANCE_SPENT", "the quota is spent");
        let error = DeskError::from(spent.undecided([Default::default()]));
        assert!(error.is_unknown());
        let headline = error.headline().en;
        assert!(headline.starts_with("It was submitted"), "{headline}");
    }

    #[test]
    fn silence_is_unknown() {
        let silent = DeskError::from(Failure::unknown("no answer"));
        assert!(silent.is_unknown());
        assert!(silent.headline().en.contains("nothing is known"));
    }

    #[test]
    fn every_cause_of_the_client_has_a_chinese_text() {
        let kinds: [fn(String) -> Failure; 7] = [
            Failure::failed,
            Failure::usage,
            Failure::not_found,
            Failure::rejected,
            Failure::invalid_proof,
            Failure::quorum_not_met,
            Failure::fork,
        ];
        let reasons = kinds.map(|kind| kind(String::new()).reason());
        for key in cairn_client::cause_key::ALL.iter().chain(&reasons) {
            assert!(
                CAUSE.get(key).or(REJECT_REASON.get(key)).is_some(),
                "[cause] in terms.toml lacks {key}"
            );
        }
    }

    #[test]
    fn a_file_name_does_not_choose_the_headline() {
        let broken = |name| Failure::invalid_proof("broken").during(name);
        let headline = |name| DeskError::from(broken(name)).headline();
        assert_eq!(headline("a (NODE_BEHIND).proof"), headline("a.proof"));
    }

    #[test]
    fn only_the_parser_blames_a_field() {
        let quoting = Failure::usage("no tier is called \"title\"");
        assert!(
            DeskError::misfilled(quoting)
                .headline()
                .zh
                .starts_with("有一项")
        );

        let kind = cairn_json::words::parse_kind("lottery-open").expect("a kind");
        let mut fields = serde_json::Map::from_iter([("title".to_owned(), "Flats".into())]);
        assert!(cairn_json::read::invalid_field(kind, &fields).is_none());
        fields.insert("notice_ms".to_owned(), "title".into());
        let field = cairn_json::read::invalid_field(kind, &fields).expect("an invalid field");
        assert_eq!(field.name, "notice_ms");
        let failure = Failure::usage("title is no duration").about_field(Some(field));
        assert!(
            DeskError::misfilled(failure)
                .headline()
                .zh
                .contains(field.label.zh)
        );
    }
}
