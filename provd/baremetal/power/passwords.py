"""The passwords of power drivers: encrypted in the database for those of hosts, in files for those in
server-types.yaml. A stored server type carries its own."""

from pathlib import Path

from attrs import evolve, frozen

from provd.config.provisioning import read_credential
from provd.domain.baremetal.power import PowerFailed, Settings, expand
from provd.domain.errors import ConfigError
from provd.domain.hosts import Host, HostOptions
from provd.domain.text.secrets import Secret
from provd.store.baremetal import power
from provd.store.database import Db, Store
from provd.system.keys import Seal


def without_passwords(options: HostOptions) -> HostOptions:
    if options.power is None:
        return options
    return evolve(options, power=tuple(evolve(driver, password=None) for driver in options.power))


@frozen(eq=False)
class PowerPasswords:
    seal: Seal
    credentials_dir: Path | None
    """With the credentials of systemd."""

    def save(self, db: Db, host: Host, options: HostOptions) -> None:
        """Save the passwords in `options`. Drivers without one keep theirs if their settings are the same."""
        drivers = [expand(driver, host.hostname, str(host.mac)) for driver in options.power or ()]
        power.keep_passwords(db, host.id, [driver.key for driver in drivers])
        for driver in drivers:
            if driver.password is not None:
                sealed = self.seal.seal(
                    driver.password.reveal().encode(), power.seal_context(host.id, driver.key)
                )
                power.put_password(db, host.id, driver.key, sealed)

    def find(self, store: Store, host: Host, driver: Settings) -> Secret:
        """Empty: it has none. Raises `PowerFailed`."""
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
