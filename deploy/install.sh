#!/bin/sh
# Installs or updates provd on a Debian host. Run it as root from a checkout. It never overwrites an existing
# configuration.
#
#   deploy/install.sh               install this version, and restart the service if it is running
#   deploy/install.sh --rollback    return to the version before the last update
#   deploy/install.sh --remove      remove provd, but not its configuration, database and images
#   deploy/install.sh --purge       remove provd and all its data
#
#   --root DIR    install into DIR, for packaging and tests: creates no user, and calls neither apt nor systemctl
#   --no-deps     install neither Python libraries nor Debian packages, for tests without a network
#
# provd is copied, not built as a wheel, which would need a build backend that is not in the lock file.
# /opt/provd/N has version N: venv with the locked libraries, lib with provd, and its systemd unit. /opt/provd/current
# leads to the active one. A running provd keeps the files that it was started with.
set -eu

root= action=install deps=yes
while [ $# -gt 0 ]; do
    case $1 in
        --rollback | --remove | --purge) action=${1#--} ;;
        --no-deps) deps=no ;;
        --root) shift; root=${1:?--root needs a directory} ;;
        *) sed -n '2,/^set/s/^# \{0,1\}//p' "$0"; exit 64 ;;
    esac
    shift
done

here=$(CDPATH= cd -- "$(dirname -- "$0")/.." && pwd)
. "$here/deploy/setup.sh"
# Always with -I: do not import modules from the current directory or PYTHONPATH.
python=${PYTHON:-/usr/bin/python3}
home=$root/opt/provd
units=$root/usr/local/lib/systemd/system
own_unit=$root/etc/systemd/system/provd.service
manual=$root/usr/local/share/man/man1/provd.1
completion_bash=$root/usr/local/share/bash-completion/completions/provd
completion_zsh=$root/usr/local/share/zsh/site-functions/_provd
completion_fish=$root/usr/local/share/fish/vendor_completions.d/provd.fish
umask 022
PATH=$PATH:/usr/sbin:/sbin  # missing after a plain `su`

die() { echo "install.sh: $*" >&2; exit 1; }
say() { echo "install.sh: $*"; }
service() { # service VERB... : call systemctl, if this is the running system
    if [ -z "$root" ] && [ -d /run/systemd/system ]; then systemctl "$@"; fi
}

# activate NUMBER : use this version, and restart the service if it is running or has failed.
activate() {
    ln -sfn "$1" "$home/current.new"
    mv -T "$home/current.new" "$home/current"
    mkdir -p "$units"
    install -m 644 "$home/$1/provd.service" "$units/provd.service"
    service daemon-reload
    verb=try-restart
    if service is-failed --quiet provd.service; then verb=restart; fi
    service $verb provd.service && return
    reason=$(service show --property=StatusText --value provd.service)
    undo=
    [ $action = rollback ] || undo=". To return to the previous version: $0 --rollback"
    die "provd does not start: ${reason:-see journalctl -u provd}$undo"
}

[ -n "$root" ] || [ "$(id -u)" -eq 0 ] || die "run it as root, or with --root DIR"
current=$(readlink "$home/current" || echo 0)

case $action in
    rollback)
        [ -d "$home/$((current - 1))" ] || die "there is no previous version in $home"
        activate $((current - 1))
        say "the previous version is active again: $("$root/usr/local/bin/provd" --version)"
        exit ;;
    remove | purge)
        if [ -e "$units/provd.service" ]; then service disable --now provd.service; fi
        rm -rf "$home" "$root/usr/local/bin/provd" "$units/provd.service" \
            "$manual" "$completion_bash" "$completion_zsh" "$completion_fish"
        service daemon-reload
        if [ $action = remove ]; then
            say "provd is removed. Its data is still in /etc/provd and /var/lib/provd; --purge deletes it"
            exit
        fi
        rm -rf "$root/etc/provd" "$root/var/lib/provd" "$root/run/provd" "$own_unit" "$own_unit.d"
        if [ -z "$root" ] && id provd >/dev/null 2>&1; then userdel provd; fi
        say "provd and all its data are removed"
        exit ;;
esac

# --- requirements -----------------------------------------------------------------------------------

"$python" -I -c 'import sys; sys.exit(sys.version_info < (3, 11))' 2>/dev/null ||
    die "$python is missing or older than 3.11. Set PYTHON to another one"
"$python" -I -c 'import venv, ensurepip' 2>/dev/null || die "the Python module venv is missing. Run: apt install python3-venv"
missing=
if [ $deps = yes ] && [ -z "$root" ]; then install_packages "$here/deploy/debian/packages"; fi

# --- the libraries ----------------------------------------------------------------------------------

new=$home/$((current + 1))
rm -rf "$new"
mkdir -p "$new"
# Start with a copy of the active libraries, unless the Python version has changed, as after a distribution upgrade.
version='import sys; print(*sys.version_info[:2], sep=".")'
if [ "$("$home/current/venv/bin/python" -I -c "$version" 2>/dev/null)" = "$("$python" -I -c "$version")" ]; then
    cp -a --reflink=auto "$home/current/venv" "$new/venv"
else
    say "creating $new/venv"
    if [ $deps = no ]; then pip=--without-pip; else pip=; fi
    "$python" -I -m venv $pip "$new/venv"
fi
if [ $deps = yes ] && ! cmp -s "$here/requirements.lock" "$new/venv/requirements.lock"; then
    say "installing the locked libraries"
    "$new/venv/bin/python" -I -m pip install --quiet --disable-pip-version-check --no-deps \
        --only-binary :all: --require-hashes -r "$here/requirements.lock"
    cp "$here/requirements.lock" "$new/venv"
fi

# --- provd ------------------------------------------------------------------------------------------

mkdir "$new/lib"
cp -R "$here/provd" "$here/static" "$new/lib"
cp "$here/systemd/provd.service" "$new"
find "$new/lib" -name __pycache__ -type d -prune -exec rm -rf {} +
chmod -R u=rwX,go=rX "$new/lib"
# Compile now, because the service cannot write to /opt.
"$new/venv/bin/python" -I -m compileall -q -s "$new/lib" -p "${new#"$root"}/lib" "$new/lib/provd"
site=$("$new/venv/bin/python" -I -c 'import sysconfig; print(sysconfig.get_path("purelib"))')
echo ../../../../lib > "$site/provd.pth"

mkdir -p "$root/usr/local/bin"
# -P: do not import from the current directory.
printf '%s\n' '#!/bin/sh' 'exec "$(readlink -f /opt/provd/current)/venv/bin/python" -P -m provd "$@"' \
    > "$root/usr/local/bin/provd.new"
chmod 755 "$root/usr/local/bin/provd.new"
mv "$root/usr/local/bin/provd.new" "$root/usr/local/bin/provd"

# The manual page and the completion are generated from the definitions of the commands.
if [ $deps = yes ]; then
    generate() { # generate FILE COMMAND...
        file=$1; shift
        mkdir -p "$(dirname "$file")"
        "$new/venv/bin/python" -P -m provd "$@" > "$file"
    }
    generate "$manual" man-page
    generate "$completion_bash" completion bash
    generate "$completion_zsh" completion zsh
    generate "$completion_fish" completion fish
fi

# --- user, configuration, unit ----------------------------------------------------------------------

[ -n "$root" ] || create_user
create_configuration "$here/deploy/examples" "$root"
if [ -e "$own_unit" ]; then
    say "$own_unit is kept, and replaces the unit of this version. Move your settings to a drop-in" \
        "(systemctl edit provd), then delete that file"
fi
activate $((current + 1))
for old in "$home"/*; do # Keep this version and the previous one. Version 0.1 had no numbers.
    case ${old##*/} in current | "$current" | $((current + 1))) ;; *) rm -rf "$old" ;; esac
done
if [ $fresh = yes ]; then next_steps; else say "provd is up to date"; fi
[ -z "$missing" ] || say "warning: provd needs packages that could not be installed." \
    "Run apt install $missing, then restart provd" >&2
