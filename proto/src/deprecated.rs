//! Trait implementations that the release `dda5ebe` had and the generator no longer writes.
//!
//! They exist only for programs of that release. Rust cannot mark an implementation as deprecated.

use std::hash::{Hash, Hasher};

use crate::schema::{CHECKPOINT, Described, Field, Kind, NO_LABEL, Schema};
use crate::v1;

// prost derives neither for a message with a list of messages.
impl Eq for v1::CheckEntryResponse {}

impl Hash for v1::CheckEntryResponse {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.reason, &self.detail, &self.awaited, &self.missing).hash(state);
    }
}

/// Field tables of the admin service's messages, which have at most one field.
macro_rules! described {
    ($($message:ident { $($field:ident: $kind:expr)? })*) => {$(
        impl Described for v1::$message {
            fn schema() -> &'static Schema {
                // Stops compiling when the message gets a field that the table lacks.
                let _ = |v1::$message { $($field: _)? }: v1::$message| ();
                static SCHEMA: Schema = Schema {
                    name: stringify!($message),
                    doc: "",
                    label: NO_LABEL,
                    fields: &[$(Field {
                        tag: 1,
                        name: stringify!($field),
                        doc: "",
                        label: NO_LABEL,
                        kind: $kind,
                        repeated: false,
                        ascending: false,
                        since: 1,
                        choice: false,
                        holds: None,
                    })?],
                };
                &SCHEMA
            }
        }
    )*};
}

described! {
    GetNodeStatusRequest {}
    InitializeClusterRequest {}
    InitializeClusterResponse {}
    SetLogLevelsRequest { levels: Kind::String }
    SetLogLevelsResponse { before: Kind::String }
    SetSnapshotAsideRequest {}
    SetSnapshotAsideResponse { checkpoint: Kind::Message(&CHECKPOINT) }
}

#[cfg(test)]
mod tests {
    use std::collections::HashSet;

    use super::*;

    #[test]
    fn check_responses_can_be_members_of_a_set() {
        let response = |count| v1::CheckEntryResponse {
            missing: vec![v1::MissingApproval {
                count,
                ..Default::default()
            }],
            ..Default::default()
        };
        assert_eq!(HashSet::from([1, 2, 1].map(response)).len(), 2);
    }

    #[test]
    fn admin_messages_have_field_tables() {
        assert!(v1::GetNodeStatusRequest::schema().fields.is_empty());
        let schema = v1::SetSnapshotAsideResponse::schema();
        assert_eq!(schema.name, "SetSnapshotAsideResponse");
        let field = &schema.fields[0];
        assert_eq!((field.tag, field.name), (1, "checkpoint"));
        assert!(matches!(field.kind, Kind::Message(nested) if nested.name == "Checkpoint"));
    }
}
