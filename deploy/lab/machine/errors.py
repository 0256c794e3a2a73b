"""The error of the simulated installer."""


class InstallerRefused(Exception):
    """The installer stops with this message and a root shell on the console."""


class AnswerNotFetched(InstallerRefused):
    """The request for the answer file failed, so the automatic installer did not start."""
