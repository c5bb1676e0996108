//! What a lottery's state, an applicant's proof or a record does not prove. [`super::facts`] says which
//! of these apply.

use std::fmt::{self, Display};

macro_rules! caveats {
    ($($name:ident, $key:literal, $text:literal;)*) => {
        /// Something that is not proven. It is displayed as a clause that follows "not proven:".
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Caveat {
            $(#[doc = concat!("Not proven: ", $text, ".")] $name,)*
        }

        impl Caveat {
            /// All of them, in the order in which they are shown.
            pub const ALL: &[Caveat] = &[$(Caveat::$name),*];

            /// A stable name for programs.
            pub fn key(self) -> &'static str {
                match self {
                    $(Caveat::$name => $key,)*
                }
            }

            /// The English clause.
            pub fn text(self) -> &'static str {
                match self {
                    $(Caveat::$name => $text,)*
                }
            }
        }
    };
}

caveats! {
    Roster, "roster", "that the roster contains the right people";
    PrivateBeacon, "private-beacon", "that nobody knew the seed in advance: the beacon is private";
    ClosedSeed, "closed-seed",
        "that the contributors did not choose the result together with the registrar or the notary: \
         there is no beacon";
    OneInstitution, "one-institution",
        "that the only contributing institution did not choose the result: it could do so alone";
    OtherRanks, "other-ranks",
        "that everybody else's rank is right";
    Annulled, "annulled",
        "that no objection against the whole draw was upheld";
    NoticePublished, "notice-published",
        "that the office published the names on the list in that time";
    Callers, "callers", "who called the digits: the notary recorded it";
    HandedOver, "handed-over", "that the chosen unit was handed over";
    Renunciation, "renunciation",
        "that a winner wrote the renunciation: two institutions recorded it";
    Replacements, "replacements",
        "that no chosen unit was replaced: proofs of lotteries opened before edition 5 show only the \
         last one";
    OtherDrawsUnknown, "other-draws-unknown",
        "that the organiser has no other draw that is not certified";
    OtherDraws, "other-draws",
        "that this is the only draw for its event: the organiser has others that ran at the same time \
         or are not certified";
    RecordIncomplete, "record-incomplete",
        "that no replaced unit, late choice, renunciation or promotion is missing: records of \
         lotteries opened before edition 5 do not show that";
    Redemptions, "redemptions",
        "who redeemed a prize: a record contains no redemptions";
    LedgerTime, "ledger-time",
        "that every period lasted as long as the rules say: before edition 5, a leader could backdate \
         its beginning";
    ConcurrentDraws, "concurrent-draws",
        "that the organiser ran no other lottery at the same time: before edition 6, the ledger proves only \
         the draws that are not certified";
    HolderKey, "holder-key",
        "that the winner redeemed the prize: whoever made the holder key, such as the registrar, could have \
         signed";
}

impl Display for Caveat {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.text())
    }
}
