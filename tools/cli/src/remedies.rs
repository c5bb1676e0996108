//! The flags and commands for the intents and remedies that the libraries report.

use cairn_client::cause::Intent;
use cairn_client::remedy::Remedy;
use cairn_files::shell::quoted_path;
use cairn_ledger::apps::lottery::caveat::Caveat;
use cairn_ledger::verify::facts::NotShown;
use cairn_office::gate::running_gate::{Concern, Warning};

/// The flag that states an intent.
pub fn flag(intent: Intent) -> &'static str {
    match intent {
        Intent::Confusable => "--allow-confusable",
        Intent::Guessable => "--allow-guessable",
        Intent::Unerasable => "--allow-unerasable",
        Intent::RevokedAuthor => "--allow-revoked",
        Intent::EraseInUse => "--erase-in-use",
        Intent::AbsentName => "--allow-absent",
        Intent::Overwrite => "--overwrite",
        Intent::Resend => "--resend",
        Intent::LeaveCertificates => "--leave-certificates",
        Intent::LeaveNewer => "--leave-newer",
        Intent::DisplaceAppeals => "--displace-appeals",
        Intent::SecondCodes => "--second-codes",
        Intent::ExceedMandate => "--exceed-mandate",
        Intent::ReplaceLedgers => "--replace-ledgers",
        Intent::ShortPeriods => "--short-periods",
        Intent::WithoutUnits => "--without-units",
        Intent::SimilarUnits => "--similar-units",
        Intent::FewerUnits => "--fewer-units",
        Intent::WithoutContact => "--without-contact",
        Intent::UnmaskedNumbers => "--unmasked-numbers",
        Intent::WithHolderKeys => "--with-holder-keys",
        Intent::TooFewContributors => "--too-few-contributors",
    }
}

/// How to take a step.
pub fn advice(remedy: &Remedy) -> String {
    match remedy {
        Remedy::ListAuthors => "list all authors with: cairn author list".to_owned(),
        Remedy::ListMembers => "see: cairn member list".to_owned(),
        Remedy::ReadEntry(leaf) => format!("to see that entry: cairn entry get {leaf}"),
        Remedy::ListEntries => "cairn entry list shows the author of every entry".to_owned(),
        Remedy::CheckDraft => "to see whose approval is missing, run: cairn entry check".to_owned(),
        Remedy::UpgradeEdition => "the members can upgrade with: cairn rules propose".to_owned(),
        Remedy::OmitAuthority => "the CA certificate comes from --ca or CAIRN_CA".to_owned(),
        Remedy::SpecifyVersion => "for one name, add --if-version".to_owned(),
        Remedy::SpecifyPreviousList => "pass your last list with --previous".to_owned(),
        Remedy::ChooseColumns => "specify the columns with --name-column and --value-column".to_owned(),
        Remedy::AddValueColumn => "if it is a part of the value, specify it with --value-column".to_owned(),
        Remedy::RestrictValues => "put this list with --restricted".to_owned(),
        Remedy::SkipLines(lines) => format!("to skip the titles, totals and headers among them, add --skip-lines {}", joined(lines)),
        Remedy::ConfirmLine(line) => format!("if line {line} has a name, add --confirm-lines {line}"),
        Remedy::ReadEachName => "read each with cairn kv get".to_owned(),
        Remedy::RegisterAuthor => "members can register one with: cairn author add".to_owned(),
        Remedy::CreateAuthorKey => "check with cairn author list, or create a new key with cairn author init".to_owned(),
        Remedy::ChooseRole => "choose one with --role".to_owned(),
        Remedy::RotateAuthor { card, author } => format!("first run: cairn author rotate {} --author {author}", quoted_path(card)),
        Remedy::CreateCard => "cairn member init or rekey, and cairn author init, create these files".to_owned(),
        Remedy::UseAuthorCard => "use it with cairn author add or cairn author rotate".to_owned(),
        Remedy::AddMember => "to add the member, run: cairn member add".to_owned(),
        Remedy::RekeyMember(card) => format!("create new keys with: cairn member rekey {} --out new", quoted_path(card)),
        Remedy::ActivateChange => "once the new nodes have caught up, run: cairn member activate".to_owned(),
        Remedy::SpecifyThreshold => "specify the threshold with --threshold".to_owned(),
        Remedy::AcceptKeys(keys) => format!("only if you hold those keys, add --accept {}", keys.join(" --accept ")),
        Remedy::SpecifyEarlierIssues => "specify the files of earlier issues with --issued".to_owned(),
        Remedy::ChooseResults => "specify each result that counts with --result, exactly as it is listed here, or add --any-result".to_owned(),
        Remedy::ConfirmNames => "check whether rows have shifted, and correct the file. If the identities are right, specify the \
             lines with --confirm-names".to_owned(),
        Remedy::PermitEasing => "to permit easing, add --ease".to_owned(),
        Remedy::AddAuthorityKey => "run the command again with --authority-key".to_owned(),
        Remedy::ListOpenRecords => "see above, and cairn intake list --open".to_owned(),
        Remedy::TeachGates => "cairn trust changes prints that code, and cairn trust export writes a trust file".to_owned(),
        Remedy::ExportTrustFile => "cairn trust export writes a trust file".to_owned(),
        Remedy::BeginJournal => "create one with: cairn intake begin".to_owned(),
        Remedy::SpecifyTicketColumn => "if it has the tickets, pass it with --weight-column".to_owned(),
        Remedy::SpecifyHolderKeyColumn => "pass the applicants' own keys with --holder-key-column".to_owned(),
        Remedy::RemoveRows { lottery, numbers } => { let numbers = numbers.as_deref().map_or("NUMBERS".to_owned(), joined); format!("to remove them: cairn lottery correct {lottery} --remove {numbers} --notary-key KEY --document \
             FILE --out DRAFT") },
        Remedy::ContributeOrVoid(lottery) => format!("each of them runs: cairn lottery contribute {lottery}. To void the attempt: cairn lottery void \
             {lottery}"),
        Remedy::ObjectToRow(row) => format!("record it with: cairn lottery object ID --{}s {} --notary-key KEY --document FILE", row.noun(), row.value()),
        Remedy::VoidAttempt(lottery) => format!("to void the attempt: cairn lottery void {lottery}"),
        Remedy::OpenWithoutForm => "if that is intended, use cairn lottery open instead of a form".to_owned(),
        Remedy::VoidWithoutForm => "if that is intended, use cairn lottery void instead of a form".to_owned(),
        Remedy::ExportLottery => "use a file from cairn lottery export".to_owned(),
    }
}

/// What a proof does not show, with the command that shows it.
pub fn not_proven(limit: &NotShown) -> String {
    let command = match limit {
        NotShown::Lottery(Caveat::OtherRanks) => "cairn lottery recompute shows that",
        NotShown::Lottery(Caveat::Annulled) => "cairn lottery show says so",
        NotShown::Lottery(Caveat::OtherDrawsUnknown) => "cairn lottery list shows them",
        _ => return limit.to_string(),
    };
    format!("{limit} ({command})")
}

/// A gate's warning, with the command that helps.
pub fn gate_warning(warning: &Warning) -> String {
    match warning.reason {
        Concern::TrustEnds => format!("{}; use cairn trust update, or --node", warning.message),
        _ => warning.message.clone(),
    }
}

/// Numbers as the value of a flag.
pub fn joined(numbers: &[u64]) -> String {
    Vec::from_iter(numbers.iter().map(u64::to_string)).join(",")
}
