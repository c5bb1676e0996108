//! The desk's forms for mandates and members have no unsafe defaults.

use super::{Desk, html};
use crate::fake::genesis::{AUTHORITY, public};
use crate::scene::live::Live;

#[test]
fn a_mandate_states_its_longest_duration_and_its_approver() {
    let live = Live::start();
    let desk = Desk::of(&live, "zh", &["notary"]);
    let authority = hex::encode(public(AUTHORITY));
    let send = |limits: &[(&str, &str)]| {
        let fields = [
            ("body.authority", authority.as_str()),
            ("body.region", "hill"),
            ("body.reasons", "exposure"),
            ("body.statuses", "red"),
        ];
        desk.submit("/entry/mandate-grant", &[&fields[..], limits].concat(), &[])
    };
    let no_duration = ("body.max_duration_ms-none", "true");
    let no_approver = ("body.approver_role-none", "true");
    let form = desk.get("/entry/mandate-grant");
    assert!(form.contains(no_duration.0) && form.contains(no_approver.0));
    assert!(
        send(&[no_approver])
            .unwrap_err()
            .contains("最长可以持续多久")
    );
    assert!(send(&[no_duration]).unwrap_err().contains("由哪种角色批准"));
    let limited = [
        ("body.max_duration_ms", "14"),
        ("body.max_duration_ms-unit", "86400000"),
        ("body.approver_role", "health"),
    ];
    for limits in [&limited[..], &[no_duration, no_approver]] {
        assert!(send(limits).unwrap().starts_with("/check/"));
    }
}

#[test]
fn a_change_to_three_members_states_its_threshold() {
    let live = Live::start();
    let desk = Desk::of(&live, "zh", &["notary"]);
    let form = html::forms(&desk.get("/members")).pop().unwrap();
    let mut fields = form.values();
    fields.retain(|(name, _)| *name == "threshold");
    fields.push(("leaves", "3"));
    let refused = desk.submit("/members", &fields, &[]).unwrap_err();
    assert!(refused.contains("没有安全的签名规则"), "{refused}");
    let stated = desk.submit("/members", &[("leaves", "3"), ("threshold", "3")], &[]);
    assert!(stated.unwrap().starts_with("/check/"));
}
