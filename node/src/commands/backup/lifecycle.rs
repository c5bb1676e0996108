//! What a bucket's lifecycle rules do to the files of backups.
//!
//! Object stores add conditions and actions of their own to the format of S3. A rule with an unknown element therefore
//! never counts as a protection, and may count as a danger.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde::de::IgnoredAny;

/// The elements of a rule that neither select objects nor act on current objects.
const HARMLESS_ELEMENTS: [&str; 4] = [
    "AbortIncompleteMultipartUpload",
    "AbortMultipartUpload",
    "DelMarkerExpiration",
    "NoncurrentVersionTransition",
];
/// The storage classes whose objects can always be read at once.
const READABLE_CLASSES: [&str; 4] = ["STANDARD_IA", "ONEZONE_IA", "GLACIER_IR", "IA"];

/// The elements for which a struct has no field, by name.
type OtherElements = BTreeMap<String, IgnoredAny>;

/// The lifecycle rules of a bucket.
#[derive(Debug, Default, Deserialize)]
pub struct Lifecycle {
    #[serde(rename = "Rule", default)]
    rules: Vec<Rule>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Rule {
    #[serde(rename = "ID", default)]
    id: String,
    status: String,
    /// The older form of a filter.
    #[serde(default)]
    prefix: String,
    /// Alibaba OSS has the tags here, and not in the filter.
    #[serde(default)]
    tag: Vec<IgnoredAny>,
    #[serde(default)]
    filter: Filter,
    #[serde(default)]
    expiration: Expiration,
    #[serde(default)]
    transition: Vec<Transition>,
    #[serde(default)]
    noncurrent_version_expiration: NoncurrentExpiration,
    #[serde(flatten)]
    others: OtherElements,
}

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct Filter {
    prefix: String,
    tag: Vec<IgnoredAny>,
    object_size_greater_than: u64,
    object_size_less_than: Option<u64>,
    and: Option<Box<Filter>>,
    #[serde(flatten)]
    others: OtherElements,
}

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct Expiration {
    days: u32,
    #[serde(rename = "ExpiredObjectDeleteMarker")]
    _removes_delete_markers: Option<IgnoredAny>,
    #[serde(flatten)]
    others: OtherElements,
}

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct Transition {
    storage_class: String,
}

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct NoncurrentExpiration {
    noncurrent_days: Option<u32>,
    newer_noncurrent_versions: u32,
    #[serde(flatten)]
    others: OtherElements,
}

impl Lifecycle {
    /// The days after which every deleted object below `prefix` is gone, if a rule ensures that.
    pub fn expiry_days(&self, prefix: &str) -> Option<u32> {
        let days = |rule: &Rule| {
            let expiration = &rule.noncurrent_version_expiration;
            // A file usually has one version, which a rule that retains the newest ones never deletes.
            let deletes_all = rule.status == "Enabled"
                && rule.is_understood()
                && rule.selects_all_below(prefix)
                && expiration.newer_noncurrent_versions == 0
                && expiration.others.is_empty();
            expiration.noncurrent_days.filter(|_| deletes_all)
        };
        self.rules.iter().filter_map(days).min()
    }

    /// The id of a rule that may delete or archive current objects below `prefix`.
    pub fn dangerous_rule(&self, prefix: &str) -> Option<&str> {
        let is_safe = |rule: &&Rule| {
            rule.status == "Disabled"
                || rule.keeps_objects_readable()
                || (rule.is_understood() && rule.selects_none_below(prefix))
        };
        let rule = self.rules.iter().find(|rule| !is_safe(rule))?;
        Some(&rule.id)
    }
}

impl Rule {
    /// An object must meet all of these filters.
    fn filters(&self) -> impl Iterator<Item = &Filter> {
        std::iter::successors(Some(&self.filter), |filter| filter.and.as_deref())
    }

    fn prefixes(&self) -> impl Iterator<Item = &str> {
        let of_filters = self.filters().map(|filter| filter.prefix.as_str());
        of_filters.chain([self.prefix.as_str()])
    }

    /// The files of backups have no tags.
    fn needs_tag(&self) -> bool {
        !self.tag.is_empty() || self.filters().any(|filter| !filter.tag.is_empty())
    }

    fn has_only_known_elements(&self) -> bool {
        let mut names = self.others.keys();
        names.all(|name| HARMLESS_ELEMENTS.contains(&name.as_str()))
    }

    fn is_understood(&self) -> bool {
        self.has_only_known_elements() && self.filters().all(|filter| filter.others.is_empty())
    }

    fn selects_all_below(&self, prefix: &str) -> bool {
        let takes_any_size = |filter: &Filter| {
            filter.object_size_greater_than == 0 && filter.object_size_less_than.is_none()
        };
        self.prefixes().all(|own| prefix.starts_with(own))
            && !self.needs_tag()
            && self.filters().all(takes_any_size)
    }

    fn selects_none_below(&self, prefix: &str) -> bool {
        let overlaps = |own: &str| prefix.starts_with(own) || own.starts_with(prefix);
        self.needs_tag() || !self.prefixes().all(overlaps)
    }

    fn keeps_objects_readable(&self) -> bool {
        let stays_readable =
            |transition: &Transition| READABLE_CLASSES.contains(&transition.storage_class.as_str());
        self.has_only_known_elements()
            && self.expiration.days == 0
            && self.expiration.others.is_empty()
            && self.transition.iter().all(stays_readable)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    const FILES: &str = "备份/cairn-07/member-1/files/";
    const ENABLED: &str = "<Status>Enabled</Status>";
    const TAG: &str = "<Tag><Key>a</Key><Value>b</Value></Tag>";
    const EXPIRES: &str = "<Expiration><Days>30</Days></Expiration>";

    /// A bucket with a harmless rule, and a rule `own` that has these elements.
    fn lifecycle(elements: &str) -> Lifecycle {
        let xml = format!(
            "<LifecycleConfiguration xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">\n  \
             <Rule>{ENABLED}<Prefix>logs/</Prefix>{EXPIRES}</Rule>\n  \
             <Rule>\n    <ID>own</ID>\n    {elements}\n  </Rule>\n</LifecycleConfiguration>"
        );
        quick_xml::de::from_str(&xml).unwrap()
    }

    /// Conditions, and whether they are known to select all files, and known to select none.
    fn conditions() -> Vec<(String, bool, bool)> {
        let filter = |content: &str| format!("<Filter>{content}</Filter>");
        let from_zero = "<ObjectSizeGreaterThan>0</ObjectSizeGreaterThan>";
        let all = [
            String::new(),
            "<Filter/>".to_owned(),
            "<Prefix></Prefix>".to_owned(),
            filter("\n  <Prefix>备份/</Prefix>\n"),
            filter(&format!("<And><Prefix>备份</Prefix>{from_zero}</And>")),
        ];
        let none = [
            "<Prefix>logs/</Prefix>".to_owned(),
            filter("<Prefix>备份/cairn-07/member-2/</Prefix>"),
            TAG.to_owned(),
            filter(TAG),
            filter(&format!("<And>{TAG}<Prefix/>{TAG}</And>")),
        ];
        let uncertain = [
            filter(&format!("<Prefix>{FILES}a</Prefix>")),
            filter("<ObjectSizeGreaterThan>9</ObjectSizeGreaterThan>"),
            filter("<ObjectSizeLessThan>9</ObjectSizeLessThan>"),
            filter("<ArchiveZone/>"),
            filter("<Not><Prefix>备份/</Prefix></Not>"),
            filter("<And><Prefix>logs/</Prefix><ArchiveZone/></And>"),
            "<Zone>east</Zone>".to_owned(),
        ];
        let all = all.map(|condition| (condition, true, false));
        let none = none.map(|condition| (condition, false, true));
        let uncertain = uncertain.map(|condition| (condition, false, false));
        [&all[..], &none, &uncertain].concat()
    }

    #[test]
    fn only_a_rule_that_deletes_every_old_version_of_the_files_protects_erasures() {
        let days = |selection: &str, more: &str| {
            let rule = format!(
                "{selection}<NoncurrentVersionExpiration><NoncurrentDays>7</NoncurrentDays>{more}\
                 </NoncurrentVersionExpiration>"
            );
            lifecycle(&rule).expiry_days(FILES)
        };
        for (condition, selects_all, _) in conditions() {
            let found = days(&format!("{condition}{ENABLED}"), "");
            assert_eq!(found, selects_all.then_some(7), "{condition}");
        }
        assert_eq!(days("<Status>Disabled</Status>", ""), None);
        let retaining = "<NewerNoncurrentVersions>1</NewerNoncurrentVersions>";
        assert_eq!(days(ENABLED, retaining), None);
        assert_eq!(days(ENABLED, "<KeepLast>1</KeepLast>"), None);
    }

    #[test]
    fn an_expiry_is_dangerous_unless_it_is_known_to_select_no_file() {
        for (condition, _, selects_none) in conditions() {
            let rules = lifecycle(&format!("{condition}{ENABLED}{EXPIRES}"));
            let expected = (!selects_none).then_some("own");
            assert_eq!(rules.dangerous_rule(FILES), expected, "{condition}");
        }
        let disabled = lifecycle(&format!("<Status>Disabled</Status>{EXPIRES}"));
        assert_eq!(disabled.dangerous_rule(FILES), None);
    }

    #[test]
    fn only_actions_that_keep_the_files_readable_are_safe() {
        let to = |class: &str| {
            format!("<Transition><Days>30</Days><StorageClass>{class}</StorageClass></Transition>")
        };
        let of_the_manual = "<NoncurrentVersionExpiration><NoncurrentDays>7</NoncurrentDays></NoncurrentVersionExpiration>\
             <Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>\
             <AbortIncompleteMultipartUpload><DaysAfterInitiation>1</DaysAfterInitiation></AbortIncompleteMultipartUpload>";
        let manual = lifecycle(&format!("{ENABLED}{of_the_manual}"));
        assert_eq!(manual.expiry_days(FILES), Some(7));
        let on_date = "<Expiration><Date>2030-01-01T00:00:00Z</Date></Expiration>";
        for (actions, is_safe) in [
            (of_the_manual.to_owned(), true),
            (to("STANDARD_IA"), true),
            (to("STANDARD_IA") + &to("GLACIER"), false),
            (to("TAPE"), false),
            (on_date.to_owned(), false),
            ("<Shred><Days>1</Days></Shred>".to_owned(), false),
        ] {
            let rules = lifecycle(&format!("{ENABLED}{actions}"));
            assert_eq!(rules.dangerous_rule(FILES).is_none(), is_safe, "{actions}");
        }
    }
}
