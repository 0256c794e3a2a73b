"""Power driver passwords: encrypted in the database for hosts, in files for those in server-types.yaml.

A stored server type carries its own.
"""

from pathlib import Path

from attrs import evolve, frozen

from provd.config.provisioning import read_credential
from provd.domain.baremetal.power import DriverSettings, PowerFailed, expand
from provd.domain.errors import ConfigError
from provd.domain.hosts import Host, HostOptions
from provd.domain.text.secrets import Secret
from provd.store.baremetal import power
from provd.store.database import Db, Store
from provd.system.keys import Seal


def without_passwords(options: HostOptions) -> HostOptions:
    """Return the host options with the passwords of their power drivers removed."""
    if options.power is None:
        return options
    return evolve(options, power=tuple(evolve(driver, password=None) for driver in options.power))


@frozen(eq=False)
class PowerPasswords:
    seal: Seal
    credentials_dir: Path | None
    """The directory with the credentials of systemd."""

    def save(self, db: Db, host: Host, options: HostOptions) -> None:
        """Save the passwords of the power drivers in `options` encrypted, and delete those of other drivers.

        Drivers without a password keep theirs if their settings are the same.
        """
        drivers = [expand(driver, host.hostname, str(host.mac)) for driver in options.power or ()]
        power.keep_passwords(db, host.id, [driver.key for driver in drivers])
        for driver in drivers:
            if driver.password is not None:
                sealed = self.seal.seal(
                    driver.password.reveal().encode(), power.seal_context(host.id, driver.key)
                )
                power.put_password(db, host.id, driver.key, sealed)

    def find(self, store: Store, host: Host, driver: DriverSettings) -> Secret:
        """Return a power driver's password, empty if it has none. Raises `PowerFailed` for a bad file.

        For a host's own driver it is in the database, otherwise in the server type or a credential file.
        """
        if host.options.power:
            sealed = store.read(lambda db: power.password(db, host.id, driver.key))
            return Secret(
                self.seal.open(sealed, power.seal_context(host.id, driver.key)).decode() if sealed else ""
            )
        if driver.password is not None:
            return driver.password
        try:
            name = f"power-{host.server_type}"
            return read_credential(driver.password_file, name, self.credentials_dir) or Secret("")
        except ConfigError as exc:
            raise PowerFailed(str(exc)) from exc
