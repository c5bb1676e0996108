//! Finds the member that a person specifies by its number or its name.

use cairn_client::failure::Failure;
use cairn_client::json::words::role_word;
use cairn_ledger::apps::spelling::name as spelling;
use cairn_proto::v1;

/// The number of the member that `text` specifies. Case, blanks and punctuation in a name make no difference.
pub fn number(set: &v1::MemberSet, text: &str) -> Result<u64, Failure> {
    let number: Option<u64> = text.trim().parse().ok();
    let name = spelling::name(text);
    let by_number = |member: &&v1::Member| Some(member.raft_id) == number;
    let by_name = |member: &&v1::Member| spelling::name(&member.institution) == name;
    if let Some(member) = set.members.iter().find(by_number) {
        return Ok(member.raft_id);
    }
    match Vec::from_iter(set.members.iter().filter(by_name))[..] {
        [member] => Ok(member.raft_id),
        [] => Err(Failure::not_found(format!(
            "no member has the number or the name \"{text}\". The members are:{}",
            listed(&set.members)
        ))),
        ref several => Err(Failure::failed(format!(
            "several members are called \"{text}\"; specify one of them by number:{}",
            listed(several.iter().copied())
        ))),
    }
}

/// A line for each member, with what tells members of the same name apart.
pub(super) fn listed<'a>(members: impl IntoIterator<Item = &'a v1::Member>) -> String {
    let line = |member: &v1::Member| {
        let role = role_word(member.role());
        let line = format!(
            "\n  {}  {} ({role}) {}",
            member.raft_id, member.institution, member.address
        );
        line.trim_end().to_owned()
    };
    members.into_iter().map(line).collect()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_member_is_found_by_number_or_by_an_unambiguous_name() {
        let member = |(raft_id, name): (u64, &str)| v1::Member {
            raft_id,
            institution: name.to_owned(),
            address: format!("host{raft_id}:7601"),
            ..v1::Member::default()
        };
        let members = [
            (1, "Notary office"),
            (2, "Court"),
            (5, "Court"),
            (7, "湖滨区"),
        ];
        let set = v1::MemberSet {
            members: members.map(member).to_vec(),
            ..v1::MemberSet::default()
        };
        for (text, expected) in [("5", 5), ("notary  Office", 1), ("湖滨区", 7)] {
            assert_eq!(number(&set, text).unwrap(), expected, "{text}");
        }
        let ambiguous = number(&set, "Court").unwrap_err().to_string();
        assert!(ambiguous.contains("\n  2  Court") && ambiguous.contains("host5:7601"));
        assert!(!ambiguous.contains("Notary"), "{ambiguous}");
        for unknown in ["3", "Notary", ""] {
            let error = number(&set, unknown).unwrap_err().to_string();
            assert!(error.contains("\n  1  Notary office"), "{error}");
        }
    }
}
