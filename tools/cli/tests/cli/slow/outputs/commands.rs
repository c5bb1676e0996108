//! The commands that are run, in this order: some read files that those before them wrote.

/// A command, the name of its case, and its arguments.
pub struct Run {
    pub command: &'static str,
    /// Empty where the command is run once.
    pub case: &'static str,
    pub arguments: &'static str,
}

const fn run(command: &'static str, case: &'static str, arguments: &'static str) -> Run {
    Run {
        command,
        case,
        arguments,
    }
}

pub const RUNS: &[Run] = &[
    run("key show", "author", "office.key"),
    run("key show", "cosign", "cosign.key"),
    run("key show", "network", "network.key"),
    run("key show", "seed", "seed.key"),
    run("key show", "tag", "notary-tag.key"),
    run("genesis show", "", "genesis.bin"),
    run("genesis check", "", "genesis.bin"),
    run("genesis check", "pinned", "genesis.bin --chain-id {chain}"),
    // Entries.
    run("entry status", "certified", "{document}"),
    run("entry status", "rejected", "{rejected}"),
    run("entry status", "unknown", "{chain}"),
    run("entry get", "evidence", "{document}"),
    run("entry get", "restricted", "{restricted}"),
    run("entry get", "auditor", "{restricted} --node {auditors}"),
    run("entry get", "erased", "{erased} --node {auditors}"),
    run("entry get", "order", "{order}"),
    run("entry get", "appeal", "{granted}"),
    run("entry get", "lottery", "{certified}"),
    run("entry get", "members", "{join-leaf}"),
    run("entry get", "unknown", "100000"),
    run("entry list", "", ""),
    run("entry list", "all", "--limit 1000"),
    run(
        "entry list",
        "rejected",
        "--kind evidence --to 2023-11-16 --rejected",
    ),
    run(
        "entry list",
        "csv",
        "--subject {order} --with-body --format csv",
    ),
    run("author list", "", ""),
    run("entry new", "evidence", "evidence"),
    run("entry new", "lottery-void", "lottery-void"),
    run("entry new", "status-order", "status-order"),
    run("entry show", "members", "join.draft"),
    run("entry show", "void", "void.draft"),
    run("entry check", "members", "join.draft"),
    run("entry check", "void", "void.draft"),
    run("entry check", "rejected", "again.draft"),
    run("entry check", "bulk", "issue.draft"),
    // Lotteries.
    run("lottery list", "", ""),
    run("lottery show", "open", "{open}"),
    run("lottery show", "frozen", "{frozen}"),
    run("lottery show", "contributing", "{contributing}"),
    run("lottery show", "beacon-due", "{beacon-due}"),
    run("lottery show", "drawn", "{drawn}"),
    run("lottery show", "published", "{published}"),
    run("lottery show", "objected", "{objected}"),
    run("lottery show", "ruled", "{ruled}"),
    run("lottery show", "certified", "{certified}"),
    run("lottery show", "void", "{void}"),
    run("lottery show", "unknown", "{chain}"),
    run("lottery watch", "certified", "{certified}"),
    run("lottery watch", "void", "{void}"),
    run("lottery objections", "open", "{objected}"),
    run("lottery objections", "ruled", "{certified}"),
    run("lottery objections", "none", "{published}"),
    run("lottery results", "certified", "{certified}"),
    run("lottery results", "all-ranks", "{certified} --ranks 8"),
    run("lottery results", "voided", "{certified} --attempt 1"),
    run("lottery results", "drawn", "{drawn}"),
    run("lottery results", "tier", "{drawn} --tier 1"),
    run("lottery results", "not-drawn", "{open}"),
    // With an order: crate::housing.
    run("lottery choices", "none", "{certified}"),
    run(
        "lottery check",
        "open",
        "{open} --receipts open.csv --serial 0",
    ),
    run(
        "lottery check",
        "vacated",
        "{certified} --receipts receipts.csv --serial {vacated}",
    ),
    run(
        "lottery check",
        "contested",
        "{objected} --receipts objected.csv --serial {contested}",
    ),
    run(
        "lottery check",
        "struck",
        "{ruled} --receipts ruled.csv --serial {struck}",
    ),
    run(
        "lottery check",
        "redeemed",
        "{certified} --receipts receipts.csv --serial {redeemed}",
    ),
    run(
        "lottery check",
        "winner",
        "{certified} --receipts receipts.csv --serial {winner}",
    ),
    run(
        "lottery check",
        "promoted",
        "{certified} --receipts receipts.csv --serial {promoted}",
    ),
    run(
        "lottery check",
        "waiting",
        "{certified} --receipts receipts.csv --serial {waiting}",
    ),
    run(
        "lottery check",
        "loser",
        "{certified} --receipts receipts.csv --serial {loser}",
    ),
    run(
        "lottery receipt",
        "one",
        "{certified} --receipts receipts.csv --serial {winner} --out winner.json --with-proof",
    ),
    run(
        "lottery receipt",
        "sheet",
        "{certified} --receipts receipts.csv --serial {loser} --out loser.json --page https://notary.example",
    ),
    run(
        "lottery receipt",
        "all",
        "{certified} --receipts receipts.csv --all --out-dir receipts",
    ),
    run(
        "lottery receipt",
        "for-audit",
        "{certified} --receipts receipts.csv --for-audit open-receipts.csv",
    ),
    run(
        "lottery check",
        "offline",
        "winner.json --genesis genesis.bin --offline",
    ),
    run("lottery check", "online", "loser.json"),
    run(
        "lottery present",
        "",
        "winner.json --shop {shop} --signed-at-ms {now}",
    ),
    run("lottery recompute", "certified", "{certified}"),
    run("lottery recompute", "drawn", "{drawn}"),
    run("lottery recompute", "open", "{open}"),
    run(
        "lottery winners",
        "",
        "{certified} --csv applicants.csv --identity-column id --receipts receipts.csv --out \
         winners.csv",
    ),
    run(
        "lottery roster",
        "",
        "{certified} --csv applicants.csv --identity-column id --weight-column tickets --receipts \
         receipts.csv --columns tickets --out list.csv",
    ),
    run(
        "lottery workbook",
        "",
        "{certified} waiting --out waiting.xlsx",
    ),
    run(
        "lottery sms",
        "",
        "{certified} --csv telephones.csv --identity-column id --telephone-column phone --receipts \
         receipts.csv --page https://notary.example --to all --language en --out sms.csv",
    ),
    run("lottery export", "", "{certified} --out lottery.record"),
    run("lottery recompute", "offline", "--from lottery.record"),
    run(
        "lottery report",
        "certified",
        "--from lottery.record --out certified.html",
    ),
    run(
        "lottery report",
        "chinese",
        "--from lottery.record --form 3 --out chinese.html",
    ),
    run("lottery report", "drawn", "{drawn} --out drawn.html"),
    run(
        "lottery audit-roster",
        "same",
        "{certified} --csv applicants.csv --identity-column id --weight-column tickets --receipts \
         open-receipts.csv --notary-tag-key notary-tag.key --registrar-tag-key registrar-tag.key",
    ),
    run(
        "lottery audit-roster",
        "differs",
        "--from lottery.record --csv edited.csv --identity-column id --weight-column tickets \
         --receipts open-receipts.csv --notary-tag-key notary-tag.key --registrar-tag-key \
         registrar-tag.key",
    ),
    // Codes.
    run("code status", "green", "{green}"),
    run("code status", "yellow", "{yellow}"),
    run("code status", "corrected", "{corrected}"),
    run("code status", "released", "{released}"),
    run("code status", "lapsed", "{lapsed}"),
    run("code status", "expired", "{expired}"),
    run("code status", "unknown", "{unknown}"),
    run("code mandate", "in-force", "{authority} suzhou"),
    run("code mandate", "revoked", "{authority} nanjing"),
    run("code mandate", "none", "{authority} elsewhere"),
    run(
        "code order",
        "dry-run",
        "--key authority.key --region suzhou --reason exposure --basis Order --status yellow --from \
         cohort.csv --contact tel --operator desk --rule-version 3 --dry-run",
    ),
    run("intake list", "", "--journal day.journal"),
    run("intake list", "open", "--journal day.journal --open"),
    // Gates.
    run("trust export", "", "--out gate.trust"),
    run(
        "trust export",
        "rejection",
        "--out rejections.trust --days 7 --rejection nanjing/{order}",
    ),
    run("trust changes", "", ""),
    run("trust show", "", "gate.trust"),
    run("trust show", "rejection", "rejections.trust"),
    run("pass show", "green", "{green} --paper pass.html"),
    run("pass show", "unknown", "{unknown}"),
    run(
        "pass verify",
        "",
        "--from passes.txt --trust gate.trust --now-ms {now}",
    ),
    run(
        "pass verify",
        "policy",
        "--from passes.txt --trust rejections.trust --policy gate.toml --now-ms {now}",
    ),
    run(
        "pass verify",
        "accepted",
        "{pass} --trust gate.trust --now-ms {now}",
    ),
    run(
        "pass verify",
        "late",
        "{pass} --trust gate.trust --now-ms 1800000000000",
    ),
    // Proofs.
    run("evidence show", "recorded", "--file minutes.txt"),
    run("evidence show", "unknown", "{chain}"),
    // This ledger has an earlier edition, and so no values.
    run("kv get", "absent", "licence/17 --author Authority"),
    run("kv history", "absent", "licence/17 --author Authority"),
    // Otherwise it names the indexes that have answered, which depend on the nodes.
    run("kv list", "empty", "--author Authority --no-index"),
    run("kv watch", "empty", "--author Authority --no-index --once"),
    run(
        "kv link",
        "absent",
        "licence/17 --author Authority --page https://notary.example --allow-absent",
    ),
    run("proof get entry", "", "{document} --out entry.proof"),
    run(
        "proof get entry",
        "with-body",
        "{order} --out order.proof --with-body",
    ),
    run(
        "proof get map",
        "appeal",
        "appeal {granted} --out appeal.proof",
    ),
    run(
        "proof get map",
        "lottery",
        "lottery {drawn} --out lottery.proof",
    ),
    run(
        "proof get map",
        "evidence",
        "evidence {document-hash} --out evidence.proof",
    ),
    run(
        "proof get map",
        "order",
        "order {partly} --out effect.proof",
    ),
    run(
        "proof get map",
        "author",
        "author {authority} --out author.proof",
    ),
    run(
        "proof get map",
        "absent",
        "evidence {chain} --out absent.proof",
    ),
    run(
        "proof get applicant",
        "",
        "{certified} {winner} --out applicant.proof",
    ),
    run("proof get code", "", "{yellow} --out code.proof"),
    run("proof verify", "entry", "entry.proof"),
    run("proof verify", "steps", "entry.proof --steps"),
    run("proof verify", "order", "order.proof"),
    run("proof verify", "appeal", "appeal.proof"),
    run("proof verify", "lottery", "lottery.proof"),
    run("proof verify", "evidence", "evidence.proof"),
    run("proof verify", "effect", "effect.proof"),
    run("proof verify", "author", "author.proof"),
    run("proof verify", "absent", "absent.proof"),
    run("proof verify", "applicant", "applicant.proof"),
    run(
        "proof verify",
        "opened",
        "applicant.proof --receipts receipts.csv",
    ),
    run("proof verify", "code", "code.proof"),
    run(
        "proof verify",
        "other-ledger",
        "code.proof --chain-id {order}",
    ),
    // The chain, and who certifies it.
    run("checkpoint show", "", "--held earlier.checkpoint"),
    run("checkpoint watch", "", "--count 3"),
    run("checkpoint compare", "same", "--node {node},{auditors}"),
    run(
        "checkpoint compare",
        "fork",
        "--node {node},{fork} --evidence fork.evidence",
    ),
    run("tlog policy", "", ""),
    run("tlog proof", "", "{document}"),
    run("tlog mirror", "", "mirror"),
    run("member show", "", ""),
    run("member status", "old", "--node {node},{auditors}"),
    run("member status", "fork", "--node {node},{fork}"),
    run("member diff", "", "join.draft"),
    run("rules show", "", ""),
    run("audit replay", "", "--node {auditors} --bodies bodies"),
    run("audit replay", "until", "--node {auditors} --until 2"),
    run("audit replay", "erased", "--node {auditors}"),
    run("audit replay", "withheld", ""),
    run("audit authority", "", "{authority}"),
    run("audit authority", "days", "{authority} --from 2023-11-15"),
    run("audit code", "corrected", "{corrected} --node {auditors}"),
    run("audit code", "released", "{released} --node {auditors}"),
    run("audit spikes", "", "{authority} --times 2 --least 1"),
    run(
        "audit report",
        "document",
        "--hash {document-hash} --language en --out document.html",
    ),
    run(
        "audit report",
        "code",
        "--code {released} --node {auditors} --out code.html",
    ),
    run("audit evidence", "", "--out case.evidence"),
    run("audit evidence verify", "", "case.evidence"),
];

/// Text files that these commands write.
pub const WRITTEN: &[&str] = &[
    "certified.html",
    "code.html",
    "document.html",
    "chinese.html",
    "drawn.html",
    "list.csv",
    "loser.html",
    "open-receipts.csv",
    "pass.html",
    "sms.csv",
    "winner.json",
    "winners.csv",
];
