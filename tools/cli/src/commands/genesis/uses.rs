//! Says which authors a genesis lacks for lotteries and health codes, while it can still be made again.

use cairn_proto::v1::{self, Role};
use serde::Serialize;

use crate::certificate::role_label;
use crate::output::line;

const LOTTERY_ROLES: [Role; 4] = [
    Role::Organiser,
    Role::Registrar,
    Role::Notary,
    Role::Institute,
];

/// What each application lacks. Nothing, if it can be used from the first block on.
#[derive(Debug, Serialize)]
pub(super) struct Uses {
    lotteries_lack: Vec<String>,
    health_codes_lack: Vec<String>,
}

impl Uses {
    pub(super) fn of(genesis: &v1::Genesis) -> Uses {
        let lacking = |roles: &[Role]| {
            let is_absent = |role: &&Role| genesis.authors.iter().all(|it| it.role() != **role);
            let absent = roles.iter().filter(is_absent);
            Vec::from_iter(
                absent.map(|role| format!("an author with the role {}", role_label(*role))),
            )
        };
        let mut roles = vec![Role::Authority];
        roles.extend(genesis.mandates.iter().map(v1::Mandate::approver_role));
        roles.retain(|role| *role != Role::Unspecified);
        roles.sort();
        roles.dedup();
        let mut health_codes_lack = lacking(&roles);
        health_codes_lack.extend(genesis.mandates.is_empty().then(|| "a mandate".to_owned()));
        Uses {
            lotteries_lack: lacking(&LOTTERY_ROLES),
            health_codes_lack,
        }
    }

    pub(super) fn lines(&self) -> [(String, String); 2] {
        let state = |lacks: &[String], ready: &str| match lacks {
            [] => ready.to_owned(),
            _ => format!("not yet; they need {}", lacks.join(", and ")),
        };
        [
            line(
                "lotteries",
                state(&self.lotteries_lack, "have authors of all roles"),
            ),
            line(
                "health codes",
                state(&self.health_codes_lack, "have their authors, and a mandate"),
            ),
        ]
    }
}
