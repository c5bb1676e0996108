//! The programs under the conditions that a platform sets. The steps are in `platform.sh`.

use std::fs;

use cairn_testnet::{TestFolder, test_command};

use super::program;
use crate::printed;

mod needs_root {
    use super::*;

    mod extended {
        use super::*;

        /// Guarded by `no_command_leaves_files_that_their_user_cannot_use_or_calls_them_damaged`.
        #[test]
        #[ignore = "needs root: tools/test --all"]
        fn every_command_works_as_an_ordinary_user_with_secrets_volumes_late_addresses_and_a_full_pipe()
         {
            let folder = TestFolder::new().unwrap();
            // Other users may be unable to reach the build's folder.
            for name in ["cairn", "cairn-node"] {
                fs::copy(program(name).get_program(), folder.path().join(name)).unwrap();
            }
            let script = concat!(
                env!("CARGO_MANIFEST_DIR"),
                "/tests/testnet/operators/platform.sh"
            );
            // Mounts, addresses and processes end with the script.
            let output = test_command("unshare")
                .args([
                    "--mount-proc",
                    "--net",
                    "--pid",
                    "--kill-child",
                    "bash",
                    script,
                ])
                .current_dir(folder.path())
                .output()
                .unwrap();
            assert!(output.status.success(), "{}", printed(&output));
        }
    }
}
