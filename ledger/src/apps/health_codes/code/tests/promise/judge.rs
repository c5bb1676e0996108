//! What has to hold of a gate's decisions before and after an entry, at every later time.

use super::*;

fn holds(holds: bool, broken: Broken) -> Result<(), Broken> {
    if holds { Ok(()) } else { Err(broken) }
}

impl World {
    /// The ways in which `op` has broken the promise, each once. `cause` is the order that it completed.
    pub(super) fn judge(
        &self,
        op: &Op,
        cause: Option<usize>,
        before: &mut Sight,
        after: &mut Sight,
    ) -> Vec<Broken> {
        // The members cosign a little later than the block.
        let (now, soon) = (self.ledger.now, self.ledger.now + 10);
        let named = self.times.range(soon..now + gate::LIFE_MS / 2).copied();
        let mut results = Vec::new();
        for time in named.chain([soon, now + MAX_HOURS * HOUR_MS]) {
            for n in CODES {
                let (old, new) = (before.decide(n, time), after.decide(n, time));
                results.push(match (old.shown, new.shown, cause) {
                    (old, new, _) if old == new => Ok(()),
                    (Some(old), Some(new), Some(order)) => self.ordered(order, n, (old, new), time),
                    (Some(old), Some(new), None) => {
                        self.released(op, n, before.decide(n, soon).shown, (old, new))
                    }
                    (_, new, _) => self.renewed(op, n, new, time),
                });
                let id = state(&self.ledger, n).unwrap().order_id;
                results.push(match new.shown {
                    None => holds(!new.is_admitted, Broken::Other("an expired code passes")),
                    Some(GREEN) => holds(new.is_admitted, Broken::Other("green is stopped")),
                    Some(_) => follows(new.is_admitted, self.rejections.get(&id).copied()),
                });
            }
            let recognition = self.recognition.filter(|(_, until_ms)| time < *until_ms);
            results.push(follows(
                after.admits_guest(time),
                recognition.map(|it| it.0),
            ));
        }
        let mut broken = Vec::new();
        for found in results.into_iter().filter_map(Result::err) {
            if !broken.contains(&found) {
                broken.push(found);
            }
        }
        broken
    }

    fn ordered(
        &self,
        at: usize,
        n: u8,
        (old, new): (CodeStatus, CodeStatus),
        time: u64,
    ) -> Result<(), Broken> {
        let order = &self.orders[at];
        let (given, number) = (&order.given, self.in_force.get(&order.given.by));
        let number = number.filter(|number| Some(**number) == order.mandate);
        let terms = &self.granted[*number.ok_or(Broken::Outlived)?];
        holds(given.codes.contains(&n), Broken::Other("another code"))?;
        holds(
            given.is_approved || !terms.needs_approval,
            Broken::Other("no approval"),
        )?;
        let has = |status| terms.statuses.contains(&status);
        if new < old {
            holds(has(GREEN) || has(old) && has(new), Broken::Eased)?;
        }
        let end = self.ledger.now + terms.max_hours * HOUR_MS;
        holds(
            new == GREEN || has(new) && (terms.max_hours == 0 || time < end),
            Broken::Other("not in the mandate"),
        )
    }

    /// `present` is what the code showed when the entry came.
    fn released(
        &self,
        op: &Op,
        n: u8,
        present: Option<CodeStatus>,
        (old, new): (CodeStatus, CodeStatus),
    ) -> Result<(), Broken> {
        let (from, to) = self.release;
        let is_release = matches!(op, Op::CheckIn(seen) if *seen == n)
            && present.is_some_and(|status| from.contains(&status))
            && new == to;
        holds(is_release, Broken::Other("a change without an order"))?;
        holds(new < old, Broken::Stricter)
    }

    fn renewed(&self, op: &Op, n: u8, new: Option<CodeStatus>, time: u64) -> Result<(), Broken> {
        let Op::Renew(by, listed, hours) = op else {
            return Err(Broken::Other("another end without a renewal"));
        };
        let is_asked = *listed == n && time < self.ledger.now + hours * HOUR_MS;
        let is_mandated = self.in_force.contains_key(by);
        holds(is_asked && is_mandated, Broken::Other("no such renewal"))?;
        holds(new == Some(GREEN), Broken::Other("a renewal restricts"))
    }
}

/// A gate admits somebody whom it would otherwise stop exactly while a statement says so.
fn follows(is_admitted: bool, stated: Option<Stated>) -> Result<(), Broken> {
    match (is_admitted, stated) {
        (true, None) => Err(Broken::Other("a pass is admitted without a statement")),
        (true, Some(stated)) if stated.is_ended => Err(Broken::Endless),
        (true, Some(stated)) => holds(stated.is_mandated, Broken::Unmandated),
        (false, stated) => holds(
            stated.is_none_or(|stated| stated.is_ended),
            Broken::Other("a statement is not followed"),
        ),
    }
}
