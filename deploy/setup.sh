# Sourced by deploy/install.sh and by the scripts of the Debian package: provd's user, configuration and programs.

# Create the user provd and the state directory, so that commands work before the first start of the service.
create_user() {
    # After a purge, the group may still exist, because people are in it.
    getent group provd >/dev/null || groupadd --system provd
    id provd >/dev/null 2>&1 ||
        useradd --system --gid provd --home-dir /var/lib/provd --no-create-home --shell /usr/sbin/nologin provd
    install -d -m 700 -o provd -g provd /var/lib/provd
}

# create_configuration EXAMPLES [ROOT] : copy missing files to /etc/provd. Never changes an existing file.
# Sets `fresh` to yes if a file was missing, else to no. With ROOT, the files belong to the caller.
create_configuration() {
    fresh=no
    mkdir -p "${2-}/etc/provd"
    chmod 750 "${2-}/etc/provd"
    [ -n "${2-}" ] || chgrp provd /etc/provd
    for name in provisioning.yaml server-types.yaml; do
        [ -e "${2-}/etc/provd/$name" ] && continue
        install -m 640 "$1/$name" "${2-}/etc/provd/$name"
        [ -n "${2-}" ] || chgrp provd "/etc/provd/$name"
        fresh=yes
    done
}

next_steps() {
    cat <<'END'

provd is installed. Next steps:
  1. Edit /etc/provd/provisioning.yaml and /etc/provd/server-types.yaml
  2. provd check-config
  3. systemctl enable --now provd
  4. provd image import FILE.iso
  5. provd doctor
  6. journalctl -u provd           the first start prints a sign-in link
END
}

# missing_packages LIST : the Debian packages of this file that are not installed, on one line.
missing_packages() {
    for package in $(grep -o '^[^# ]\+' "$1"); do
        [ "$(dpkg-query --show --showformat '${db:Status-Status}' "$package" 2>/dev/null)" = installed ] || echo "$package"
    done | paste -s -d ' '
}

# install_packages LIST : install those that are missing. Sets `missing` to the ones that apt could not install.
install_packages() {
    missing=$(missing_packages "$1")
    [ -n "$missing" ] || return 0
    echo "Installing with apt: $missing"
    apt-get update -qq || true  # It fails for Proxmox's enterprise repository without a subscription.
    DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends $missing >/dev/null || true
    missing=$(missing_packages "$1")
}
