//! Completes a ledger whose genesis has only the members, as institutions do it.

use std::fs;

use super::Scene;
use crate::harness::keys::{self, Purpose};

impl Scene {
    /// Registers the offices that the genesis has left out, if it has, grants their mandates, and gives the authority
    /// another key.
    pub async fn register_late_offices(&self) -> anyhow::Result<()> {
        let Ok(forms) = fs::read(self.layout.late_offices()) else {
            return Ok(());
        };
        for form in serde_json::from_slice::<Vec<String>>(&forms)? {
            self.decide("late-office", &form).await?;
        }
        let (id, key) = (
            self.public("authority").await?,
            self.layout.key("authority"),
        );
        fs::rename(&key, self.layout.key("authority-former"))?;
        let new = keys::make(&self.offline, None, Purpose::Author, &key)
            .await?
            .public_key;
        let form = format!("entry = \"author-rekey\"\nauthor = \"{id}\"\npublic_key = \"{new}\"\n");
        self.decide("late-office", &form).await?;
        Ok(fs::remove_file(self.layout.late_offices())?)
    }
}
