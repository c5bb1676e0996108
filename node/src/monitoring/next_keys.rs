//! What an operator has to do about the keys that are installed for a rotation.

use crate::cause::Cause;
use crate::config::Config;
use crate::config::setup::Setup;

/// Says that a file has to be corrected, or a rotation to be finished.
pub fn warning(config: &Config) -> Option<(Cause, String)> {
    // The checks of the start report what is wrong with the present keys.
    let setup = Setup::read(config).ok()?;
    if let Some(problem) = &setup.installed.problem {
        let text = format!("a key for the next rotation is unusable: {problem}");
        return Some((Cause::NextKeyFile, text));
    }
    setup.next_files_in_use().next()?;
    let text = "this node has switched to its next keys, and the old ones are still installed. To remove them, run as \
                root: cairn-node install --finish";
    Some((Cause::OldKeys, text.to_owned()))
}
