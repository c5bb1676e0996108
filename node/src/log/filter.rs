//! Log filters, as in the setting `log` and in `cairn-node log-levels`.

use tracing_subscriber::EnvFilter;
use tracing_subscriber::filter::LevelFilter;

/// Parses a filter. Rejects typing errors that the library would accept.
pub fn parse(text: &str) -> Result<EnvFilter, String> {
    // The library takes a word that is no level for the name of a module, and logs nothing else any more.
    let is_level =
        |directive: &str| !directive.is_empty() && directive.parse::<LevelFilter>().is_ok();
    let mut directives = text.split(',').map(str::trim);
    if let Some(directive) =
        directives.find(|directive| !directive.contains('=') && !is_level(directive))
    {
        return Err(format!(
            "\"{directive}\" is no level: use error, warn, info, debug, trace or off, or MODULE=LEVEL"
        ));
    }
    // Nor does it mind a name that no module has, such as all before the first "=" if the comma is full-width.
    let is_invalid = |c: char| !c.is_ascii_graphic() || ";.".contains(c);
    let mut modules = text
        .split(',')
        .filter_map(|directive| directive.trim().split(['=', '[']).next());
    if let Some(module) = modules.find(|module| module.contains(is_invalid)) {
        return Err(format!(
            "\"{module}\" is no name of a module: separate levels by \",\", such as info,openraft=error"
        ));
    }
    // The library does not accept blanks behind commas.
    let directives: Vec<&str> = text.split(',').map(str::trim).collect();
    let levels = EnvFilter::try_new(directives.join(","));
    levels.map_err(|error| {
        format!("\"{text}\" is no list of levels, such as info,openraft=error: {error}")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_typing_error_silences_nothing() {
        for good in [
            "info",
            "info,openraft=error",
            "warn, cairn_node::peers=debug",
            "info,[call{id=7}]=debug",
            "off",
        ] {
            assert!(parse(good).is_ok(), "{good}");
        }
        for bad in [
            "inf",
            "info,openraft",
            "",
            "info,openraft=loud",
            "info，openraft=error",
            "info;openraft=error",
            "info openraft=error",
        ] {
            assert!(parse(bad).is_err(), "{bad}");
        }
    }
}
