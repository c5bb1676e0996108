"""Why a call failed."""


class CairnError(Exception):
    """A call failed. The message says what is wrong, and what to do."""

    #: The cause if nothing more is known.
    _CAUSE = "FAILED"

    def __init__(self, message: str, reason: str = "", cause: str = "", retryable: bool = False) -> None:
        super().__init__(message)
        #: A stable name for programs, such as "EVIDENCE_EXISTS", or "".
        self.reason = reason
        #: Like `reason`, but never empty. It also tells why nothing is known, such as "NO_QUORUM" or "OLD_ANSWER".
        self.cause = cause or reason or self._CAUSE
        #: Whether the same call may succeed later.
        self.retryable = retryable or isinstance(self, Unknown)


class Refused(CairnError):
    """The ledger's rules or a node refused something, for the reason in `reason`."""

    #: If values were not put: their names.
    names: tuple[str, ...] = ()


class NotFound(CairnError):
    """What was asked for does not exist, or is not recorded yet."""

    _CAUSE = "NOT_FOUND"


class Unknown(CairnError):
    """No node answered in time, so the result is unknown. It is never a "no": call again."""

    _CAUSE = "NO_ANSWER"


class InvalidProof(CairnError):
    """A node or a file did not prove what it states. Keep it as evidence, and ask another node."""

    _CAUSE = "INVALID_PROOF"


class Usage(CairnError, ValueError):
    """An argument is invalid."""

    _CAUSE = "USAGE"
