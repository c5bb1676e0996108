//! Chooses between JSON and a proof file by the header `Accept` (RFC 9110, 12.5.1).

use tonic::codegen::http::HeaderMap;
use tonic::codegen::http::header::ACCEPT;

/// The default `q` value of a media range, in thousandths.
const FULL_WEIGHT: u16 = 1_000;

/// Whether the client prefers plain text to JSON. Of two with the same weight, it prefers the one that
/// it names more exactly.
pub(super) fn prefers_text(headers: &HeaderMap) -> bool {
    let lines = headers.get_all(ACCEPT).into_iter();
    let lines = lines.filter_map(|line| line.to_str().ok());
    let ranges: Vec<_> = lines.flat_map(|line| line.split(',')).map(range).collect();
    let text = preference(&ranges, ["*/*", "text/*", "text/plain"]);
    let json = preference(&ranges, ["*/*", "application/*", "application/json"]);
    text.0 > 0 && text > json
}

/// A range of media types in lower case, and its weight.
fn range(text: &str) -> (String, u16) {
    let text = text.to_ascii_lowercase();
    let mut parts = text.split(';').map(str::trim);
    let name = parts.next().unwrap_or_default().to_owned();
    let weight = parts.find_map(|parameter| parameter.strip_prefix("q="));
    let weight = weight.and_then(|weight| weight.parse::<f32>().ok());
    let thousandths =
        |weight: f32| (weight.clamp(0.0, 1.0) * f32::from(FULL_WEIGHT)).round() as u16;
    (name, weight.map_or(FULL_WEIGHT, thousandths))
}

/// The weight of the most specific of these media types that the header lists, and its specificity.
fn preference(ranges: &[(String, u16)], names: [&str; 3]) -> (u16, usize) {
    let mut names = names.into_iter().enumerate().rev();
    let found = names.find_map(|(exactness, name)| {
        let (_, weight) = ranges.iter().find(|(range, _)| range == name)?;
        Some((*weight, exactness))
    });
    found.unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use tonic::codegen::http::HeaderValue;

    use super::*;

    #[test]
    fn weights_decide_and_json_is_the_default() {
        assert!(!prefers_text(&HeaderMap::new()));
        for (accept, is_text) in [
            ("*/*", false),
            ("Text/Plain", true),
            ("text/plain, */*", true),
            ("application/json, text/plain, */*", false),
            ("application/json;q=0.1, text/plain", true),
            ("text/plain; charset=utf-8; q=0.5, */*", false),
            ("text/plain;q=0", false),
            ("application/json;q=0, */*", true),
            ("text/html, */*;q=0.8", false),
        ] {
            let headers = HeaderMap::from_iter([(ACCEPT, HeaderValue::from_static(accept))]);
            assert_eq!(prefers_text(&headers), is_text, "{accept}");
        }
    }
}
