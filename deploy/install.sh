#!/bin/sh
# provd is copied, not built as a wheel, which would need a build backend that is not in the lock file.
# This script only builds the new version in /opt/provd. The rest is `provd setup`, in provd/setup.

{ # The shell reads up to the closing brace first, so an incomplete download runs nothing.
set -eu

usage() {
    cat <<'END'
Installs or updates provd on a Debian host. Run it as root. It changes no configuration.

  deploy/install.sh [OPTION]                                       from this checkout
  curl -fsSL .../deploy/install.sh | sudo sh -s -- [OPTION] URL    from the git repository at URL

Without an option, it starts provd and prints a sign-in link; or updates it, and restarts it if it runs.
It fetches Python 3.15 into /opt/provd, unless this machine has one. PYTHON names one to use.

  --rollback    return to the version before the last update
  --remove      remove provd, but not its configuration, database and images
  --purge       remove provd and all its data. On a terminal, it asks first

  --root DIR    install into DIR, for packaging and tests: creates no user, and calls neither apt nor systemctl
  --no-deps     install neither Python libraries nor Debian packages, for tests without a network
END
    exit 64
}

root='' action=install deps=yes repository=''
while [ $# -gt 0 ]; do
    case $1 in
        --rollback | --remove | --purge) action=${1#--} ;;
        --no-deps) deps=no ;;
        --root) shift; root=${1:?--root needs a directory} ;;
        -*) usage ;;
        *[:/]*) [ -z "$repository" ] || usage; repository=$1 ;;
        *) usage ;;
    esac
    shift
done

case $root in '' | /*) ;; *) root=$PWD/$root ;; esac
home=$root/opt/provd
umask 022

fail() { echo "install.sh: $*" >&2; exit 1; }
say() { echo "install.sh: $*" >&2; }
is_checkout() { [ -f "$1/deploy/install.sh" ] && [ -f "$1/provd/__init__.py" ]; }

# apt_install PACKAGE : only for an installation on this machine. The caller checks the result.
apt_install() {
    [ "$action" = install ] && [ $deps = yes ] && [ -z "$root" ] || return 0
    say "installing with apt: $1"
    apt-get update -qq || true  # It fails for Proxmox's enterprise repository without a subscription.
    PATH=$PATH:/usr/sbin:/sbin DEBIAN_FRONTEND=noninteractive \
        apt-get install -y -qq --no-install-recommends --no-remove "$1" ca-certificates >/dev/null || true
}

confirm_purge() {
    printf "This deletes provd's configuration, database and images. Continue? [y/N] " >&2
    read -r answer || answer=
    case $answer in [yY] | [yY][eE][sS]) ;; *) fail "nothing was removed" ;; esac
}

# In a pipe, $0 is the name of the shell, and leads to no checkout.
here=''
[ "${0##*/}" != install.sh ] || here=$(CDPATH='' cd -- "$(dirname -- "$0")/.." && pwd)
if [ -z "$repository" ] && { [ -z "$here" ] || ! is_checkout "$here"; }; then
    advice='curl -fsSL .../deploy/install.sh | sudo sh -s -- URL'
    [ "$action" = install ] || advice="sudo provd setup --$action"
    fail "outside a checkout, this script needs the address of provd's git repository. Nothing was changed. Run: $advice"
fi
# Not uname: the 32-bit Raspberry Pi OS often has a 64-bit kernel.
if [ "$action" = install ] && [ "$(getconf LONG_BIT)" = 32 ]; then
    fail "this system is 32-bit, but provd needs a 64-bit one. Install Debian or Raspberry Pi OS for amd64 or arm64"
fi
[ -n "$root" ] || [ "$(id -u)" -eq 0 ] || fail "run it as root, or with --root DIR"
if [ "$action" = purge ]; then
    if [ -t 0 ]; then
        confirm_purge
    elif [ -z "$here" ] && (: </dev/tty) 2>/dev/null; then
        confirm_purge </dev/tty
    fi
fi

# --- from a repository: run the script of a temporary clone -----------------------------------------

if [ -n "$repository" ]; then
    command -v git >/dev/null || apt_install git
    command -v git >/dev/null || fail "git is missing. Run: apt install git"
    clone=$(mktemp -d)
    trap 'rm -rf "$clone"' EXIT
    trap 'exit 1' HUP INT TERM
    # No message repeats the address, which can contain a token.
    say "downloading provd"
    git clone --quiet --depth 1 -- "$repository" "$clone" ||
        fail "cannot clone the repository. Check its address. If it is private, clone it yourself," \
            "and run its deploy/install.sh as root"
    is_checkout "$clone" || fail "the default branch of this repository does not contain provd. Check the address"
    [ "$action" = install ] || set -- "--$action"
    [ $deps = yes ] || set -- "$@" --no-deps
    [ -z "$root" ] || set -- "$@" --root "$root"
    sh "$clone/deploy/install.sh" "$@" </dev/null
    exit
fi

# --- Python -----------------------------------------------------------------------------------------

# Always with -I: do not import modules from the current directory or PYTHONPATH.
setup() { "$python" -IB -c "import sys; sys.path.insert(0, sys.argv.pop(1)); $1" "$here" "$action" "$root" $deps; }

if [ "$action" != install ]; then
    # Any Python will do, so that a rollback or a removal needs no download.
    for python in /usr/bin/python3 "$home/current/venv/bin/python" "${PYTHON:-python3}"; do
        ! setup 'import provd.setup.__main__' 2>/dev/null || break
    done
    setup 'from provd.setup.__main__ import main; main(*sys.argv[1:])'
    exit
fi

checkout=$here
# shellcheck source=deploy/python.sh
. "$here/deploy/python.sh"

can_service_run() {
    python=$1
    [ -n "$root" ] || setup 'import pathlib, provd.setup.versions as versions
sys.exit(not versions.can_service_read(pathlib.Path(sys.base_prefix).resolve()))'
}

new=$home/$(($(readlink "$home/current" || echo 0) + 1))
rm -rf "$new"
mkdir -p "$new"
trap 'rm -rf "$new"; rmdir --ignore-fail-on-non-empty "$home"' EXIT
trap 'exit 1' HUP INT TERM
[ ! -d "$home/current/python" ] || cp -al "$home/current/python" "$new"
python=$(find_python "$new/python" can_service_run)
case $python in
    # Compile now, because the service cannot write to /opt. Some of Python's own tests do not compile.
    "$new"/*) "$python" -I -m compileall -qq -j 0 -x '/(test|idlelib|site-packages)/' "$new/python/lib" || true ;;
    *) rm -rf "$new/python" ;;
esac

# --- the libraries ----------------------------------------------------------------------------------

say "creating $new/venv"
"$python" -I -m venv --without-pip "$new/venv"
if [ -d "$home/current/venv/lib/python$python_version" ] &&
    cmp -s "$here/requirements.lock" "$home/current/venv/requirements.lock"; then
    cp -a --reflink=auto "$home/current/venv/lib" "$home/current/venv/requirements.lock" "$new/venv"
elif [ $deps = yes ]; then
    say "installing the locked libraries"
    "$new/venv/bin/python" -I -m ensurepip >/dev/null
    "$new/venv/bin/python" -I -m pip install --quiet --disable-pip-version-check --no-deps \
        --only-binary :all: --require-hashes -r "$here/requirements.lock"
    cp "$here/requirements.lock" "$new/venv"
fi

# --- provd ------------------------------------------------------------------------------------------

mkdir "$new/lib"
cp -R "$here/provd" "$here/static" "$new/lib"
cp "$here/systemd/provd.service" "$here/deploy/debian/packages" "$new/lib/provd/setup"
mkdir -p "$new/lib/provd/admin/manual/files"
(cd "$here" && xargs cp -R --parents -t "$new/lib/provd/admin/manual/files" <deploy/debian/manual)
find "$new/lib" -name __pycache__ -type d -prune -exec rm -rf {} +
chmod -R u=rwX,go=rX "$new/lib"
# Compile now, because the service cannot write to /opt.
"$new/venv/bin/python" -I -m compileall -q -s "$new/lib" -p "${new#"$root"}/lib" "$new/lib/provd"
site=$("$new/venv/bin/python" -I -c 'import sysconfig; print(sysconfig.get_path("purelib"))')
echo ../../../../lib > "$site/provd.pth"

trap - EXIT
exec "$new/venv/bin/python" -I -m provd.setup install "$root" $deps
}
