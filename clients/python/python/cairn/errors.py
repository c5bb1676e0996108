"""The exceptions that the library raises."""


class CairnError(Exception):
    """The base class of the library's exceptions. The message explains what is wrong, and what to do."""

    #: The default for `cause`.
    _CAUSE = "FAILED"
    #: Whether a write may have taken effect, or still may. Only `Unknown` can have this outcome. If false, the write has
    #: failed for good.
    is_outcome_unknown: bool = False
    #: If the outcome is unknown, the ids of the entries that may be recorded.
    entry_ids: tuple[str, ...] = ()

    def __init__(self, message: str, reason: str = "", cause: str = "", retryable: bool = False) -> None:
        super().__init__(message)
        #: A stable, machine-readable name, such as "EVIDENCE_EXISTS", or "".
        self.reason = reason
        #: Like `reason`, but never empty. For an unknown outcome, `cause` gives the explanation, such as "NO_QUORUM" or
        #: "OLD_ANSWER".
        self.cause = cause or reason or self._CAUSE
        #: Whether a retry of the same call may succeed.
        self.retryable = retryable or isinstance(self, Unknown)


class Refused(CairnError):
    """The ledger's rules or a node refused the request. `reason` identifies why."""

    #: The names whose values were not written, if the call wrote to a register.
    names: tuple[str, ...] = ()


class NotFound(CairnError):
    """The requested object does not exist, or is not recorded yet."""

    _CAUSE = "NOT_FOUND"


class Unknown(CairnError):
    """The nodes did not give the result in time. Never treat this error as a "no".

    After a write, `is_outcome_unknown` says whether the write may have taken effect. Repeat such a write only with the same
    idempotency key.
    """

    _CAUSE = "NO_ANSWER"


class InvalidProof(CairnError):
    """A response or a file failed verification. Keep it as evidence, and query another node."""

    _CAUSE = "INVALID_PROOF"


class Usage(CairnError, ValueError):
    """An argument is invalid."""

    _CAUSE = "USAGE"
