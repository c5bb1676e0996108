//! The changes of an order: its codes, each with the sequence number that the order expects.

use cairn_ledger::apps::health_codes::code::Cause;
use cairn_proto::v1;

/// A code and its state.
pub(super) type Code = ([u8; 32], v1::CodeState);
/// A code and its expected sequence number.
pub(super) type Change = ([u8; 32], u64);

/// The changes of an order for codes in these states.
pub(super) fn current_changes(codes: &[Code]) -> Vec<Change> {
    let changes = codes.iter().map(|(code, state)| (*code, state.sequence));
    changes.collect()
}

/// The changes of the order that set the newest status of these codes, as it expected them.
pub(super) fn before_newest_order(codes: &[Code]) -> Vec<Change> {
    let orders = codes
        .iter()
        .filter_map(|(_, state)| match Cause::of(state) {
            Cause::Order(id) => Some((state.valid_from_ms, id)),
            _ => None,
        });
    let newest = orders.max().map(|(_, id)| Cause::Order(id));
    let changes = codes.iter().map(|(code, state)| {
        let shown = newest == Some(Cause::of(state));
        (*code, state.sequence - u64::from(shown))
    });
    changes.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn codes_that_show_the_newest_order_were_one_state_earlier_before_it() {
        let code = |n: u8, sequence, order: &[u8], valid_from_ms, released_at_leaf| {
            let state = v1::CodeState {
                sequence,
                order_id: order.to_vec().into(),
                valid_from_ms,
                released_at_leaf,
                ..Default::default()
            };
            ([n; 32], state)
        };
        let codes = [
            code(1, 4, &[7; 32], 200, 0),
            code(2, 1, &[], 300, 0),
            code(3, 2, &[9; 32], 100, 0),
            code(4, 3, &[8; 32], 400, 77),
        ];
        let expected = [3, 1, 2, 3].into_iter().zip(&codes);
        let expected: Vec<Change> = expected.map(|(n, (code, _))| (*code, n)).collect();
        assert_eq!(before_newest_order(&codes), expected);
    }
}
