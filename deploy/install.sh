#!/bin/sh
# Installs or updates provd on a Debian host. Run it as root from a checkout. It changes no configuration.
#
#   deploy/install.sh               start provd and print a sign-in link; or update it, and restart it if it runs
#   deploy/install.sh --rollback    return to the version before the last update
#   deploy/install.sh --remove      remove provd, but not its configuration, database and images
#   deploy/install.sh --purge       remove provd and all its data. On a terminal, it asks first
#
#   --root DIR    install into DIR, for packaging and tests: creates no user, and calls neither apt nor systemctl
#   --no-deps     install neither Python libraries nor Debian packages, for tests without a network
#
# provd is copied, not built as a wheel, which would need a build backend that is not in the lock file.
# This script only builds the new version in /opt/provd. The rest is `provd setup`, in provd/setup.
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
# Always with -I: do not import modules from the current directory or PYTHONPATH.
python=${PYTHON:-/usr/bin/python3}
home=$root/opt/provd
umask 022

die() { echo "install.sh: $*" >&2; exit 1; }
say() { echo "install.sh: $*"; }
has_venv() { "$python" -I -c 'import venv, ensurepip' 2>/dev/null; }

[ -n "$root" ] || [ "$(id -u)" -eq 0 ] || die "run it as root, or with --root DIR"
if [ $action = purge ] && [ -t 0 ]; then
    printf "This deletes provd's configuration, database and images. Continue? [y/N] " >&2
    read -r answer || answer=
    case $answer in [yY] | [yY][eE][sS]) ;; *) die "nothing was removed" ;; esac
fi

# --- Python -----------------------------------------------------------------------------------------

if [ $action = install ] && [ $deps = yes ] && [ -z "$root${PYTHON-}" ] && ! has_venv; then
    say "installing with apt: python3-venv"
    apt-get update -qq || true  # It fails for Proxmox's enterprise repository without a subscription.
    PATH=$PATH:/usr/sbin:/sbin DEBIAN_FRONTEND=noninteractive \
        apt-get install -y -qq --no-install-recommends python3-venv ca-certificates >/dev/null || true
fi
"$python" -I -c 'import sys; sys.exit(sys.version_info < (3, 11))' 2>/dev/null ||
    die "$python is missing or older than 3.11. Set PYTHON to another one"
if [ $action != install ]; then
    exec "$python" -IB -c 'import sys; sys.path.insert(0, sys.argv[1]); from provd.setup.__main__ import main
main(*sys.argv[2:])' "$here" $action "$root" $deps
fi
has_venv || die "the Python module venv is missing. Run: apt install python3-venv"

# --- the libraries ----------------------------------------------------------------------------------

new=$home/$(($(readlink "$home/current" || echo 0) + 1))
rm -rf "$new"
mkdir -p "$new"
# Start with a copy of the active libraries, unless the Python version has changed, as after a distribution upgrade,
# or they are from pip and contain another provd.
version='import sys; print(*sys.version_info[:2], sep=".")'
if [ -d "$home/current/lib" ] &&
    [ "$("$home/current/venv/bin/python" -I -c "$version" 2>/dev/null)" = "$("$python" -I -c "$version")" ]; then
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
cp "$here/systemd/provd.service" "$here/deploy/debian/packages" "$new/lib/provd/setup"
mkdir "$new/lib/provd/admin/manual/files"
(cd "$here" && xargs cp -R --parents -t "$new/lib/provd/admin/manual/files" <deploy/debian/manual)
find "$new/lib" -name __pycache__ -type d -prune -exec rm -rf {} +
chmod -R u=rwX,go=rX "$new/lib"
# Compile now, because the service cannot write to /opt.
"$new/venv/bin/python" -I -m compileall -q -s "$new/lib" -p "${new#"$root"}/lib" "$new/lib/provd"
site=$("$new/venv/bin/python" -I -c 'import sysconfig; print(sysconfig.get_path("purelib"))')
echo ../../../../lib > "$site/provd.pth"

exec "$new/venv/bin/python" -I -m provd.setup install "$root" $deps
