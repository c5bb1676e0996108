//! Programs that use `cairn-office` instead of the command.

use std::fs;
use std::path::{Path, PathBuf};

use cairn_proto::v1::EntryKind::{LotteryOpen, RosterChunk};

use crate::scene::live::Live;

// Included as a module: cargo gives a test no path to another crate's example, and the example's own
// crate has no node to run it against.
#[path = "../../../../apps/office/examples/lottery.rs"]
mod example;

#[test]
fn a_program_opens_a_lottery_and_registers_a_list_without_the_command() {
    let live = Live::start();
    // A folder like that of testnet/up.
    let folder = PathBuf::from(live.path("net"));
    fs::create_dir_all(folder.join("keys")).unwrap();
    fs::copy(live.path("genesis.bin"), folder.join("genesis.bin")).unwrap();
    let others = ["organiser", "registrar", "registrar-tag", "notary-tag"].map(|name| (name, name));
    for (from, to) in others.into_iter().chain([("notary", "author-1")]) {
        let to = folder.join(format!("keys/{to}.key"));
        fs::copy(live.key(from), to).unwrap();
    }
    let list = live.write("list.csv", "id,name\n17,A\n18,B\n");
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let list = Path::new(&list);
    for entries in [1, 0] {
        let registered = runtime
            .block_on(example::run(&live.node.url, &folder, list))
            .unwrap();
        assert_eq!(
            (registered.lottery.state.rows, registered.entries),
            (2, entries)
        );
    }
    assert_eq!(live.kinds(), [LotteryOpen, RosterChunk]);
    assert!(list.with_extension("receipts.csv").exists());
}

/// Items are private unless something uses them, and only the manual uses some of these.
#[allow(unused_imports)]
mod documented {
    use cairn_client::cause::Cause;
    use cairn_client::failure::{Failure, FailureKind};
    use cairn_client::inbox::{fetch, send};
    use cairn_client::keyed::record;
    use cairn_client::kv::{PutOptions, get, history, list, put, put_all, read};
}
