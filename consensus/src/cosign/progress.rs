//! The state of checkpoints for the sequencer.

/// The state of checkpoints, for the sequencer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Progress {
    pub(crate) tip: u64,
    pub(crate) newest_checkpoint: Option<u64>,
    /// The height of a membership change whose certificate is not in the chain yet. No later block
    /// is a checkpoint until it is.
    pub(crate) changing: Option<u64>,
    pub(crate) certified: Option<u64>,
    /// Bytes of the proposals above the last certificate that this process applied.
    pub(crate) tail_bytes: u64,
}

impl Progress {
    /// Whether the newest checkpoint is certified, so that the next one may be requested.
    pub(crate) fn settled(&self) -> bool {
        self.newest_checkpoint <= self.certified
    }

    /// Whether there are blocks after the newest checkpoint, or an epoch has begun that its members
    /// have not cosigned yet.
    pub(crate) fn uncovered(&self) -> bool {
        self.changing.is_some()
            || self
                .newest_checkpoint
                .is_none_or(|height| height < self.tip)
    }
}
