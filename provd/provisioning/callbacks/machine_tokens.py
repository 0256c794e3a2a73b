"""The tokens in an answer file, which authenticate the later requests of that machine."""

from contextlib import suppress

from attrs import frozen

from provd.domain.errors import StoreError
from provd.domain.operations import Operation
from provd.domain.text.secrets import Secret
from provd.store import operations
from provd.store.deprecated.running_operations import answer_token
from provd.store.host_changes import AppState
from provd.system.keys import Seal


@frozen(eq=False)
class MachineTokens:
    app_state: AppState
    seal: Seal

    def machine(self, operation: Operation) -> Secret:
        """Return the token that authenticates the reports of the machine that got the answer file."""
        return self._token(operation, "machine")

    def script(self, operation: Operation) -> Secret:
        """Return the token that authenticates only the download of the first-boot script."""
        return self._token(operation, "first-boot-script")

    def _token(self, operation: Operation, purpose: str) -> Secret:
        """Derive the operation's token for `purpose` from the sealing key.

        If provd 0.1 has sent the answer file, the token in that file is returned instead.
        """
        served = self.app_state.store.read(lambda db: operations.answer(db, operation.id))
        with suppress(StoreError):  # The sealing key was lost.
            if served and (old := answer_token(self.seal.open(served.sealed, answer_context(operation)))):
                return old
        return self.seal.token(f"operations/{operation.id}/{purpose}")


def answer_context(operation: Operation) -> str:
    """Return the context string with which the operation's stored answer file is encrypted and decrypted."""
    return f"operations/{operation.id}/answer"
