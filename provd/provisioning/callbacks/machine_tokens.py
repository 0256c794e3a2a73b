"""The tokens in an answer file, which authenticate the later requests of that machine."""

from attrs import frozen

from provd.domain.operations import Operation
from provd.domain.text.secrets import Secret
from provd.system.keys import Seal


@frozen(eq=False)
class MachineTokens:
    seal: Seal

    def machine(self, operation: Operation) -> Secret:
        """Return the token that authenticates the reports of the machine that got the answer file."""
        return self.seal.token(f"operations/{operation.id}/machine")

    def script(self, operation: Operation) -> Secret:
        """Return the token that authenticates only the download of the first-boot script."""
        return self.seal.token(f"operations/{operation.id}/first-boot-script")


def answer_context(operation: Operation) -> str:
    """Return the context string with which the operation's stored answer file is encrypted and decrypted."""
    return f"operations/{operation.id}/answer"
