# Sourced by deploy/try and deploy/test. Finds Python and creates a virtual environment with the locked packages,
# if the lock file has changed. As root it installs missing Debian packages.

say() { printf '%s\n' "$*" >&2; }
fail() { say "$0: $*"; exit 1; }

# apt_install PACKAGE... : install the packages. Returns 1 without root or apt.
apt_install() {
    [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null || return 1
    say "installing $* with apt"
    if ! DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "$@" >/dev/null 2>&1; then
        apt-get update -qq >/dev/null
        DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "$@" >/dev/null
    fi
}

# is_installed NAME : NAME is a program, a shared library, or an absolute path.
is_installed() {
    case $1 in
        /*) [ -e "$1" ] ;;
        *.so.*) PATH="$PATH:/usr/sbin" ldconfig -p | grep -F "$1" >/dev/null ;;
        *) PATH="$PATH:/usr/sbin" command -v "$1" >/dev/null ;;
    esac
}

# install_missing TABLE : install what is missing, as root. Prints the lines of TABLE whose NAME is still missing.
# A line is `NAME PACKAGE COMMENT`.
install_missing() {
    local package packages
    packages=$(only_missing "$1" | cut -d ' ' -f 2)
    # One installation of everything takes a third of the time. It fails if this system lacks one of the packages.
    [ -z "$packages" ] || apt_install $packages || for package in $packages; do apt_install "$package" || true; done
    only_missing "$1"
}

only_missing() {
    local name rest
    while read -r name rest; do
        is_installed "$name" || echo "$name $rest"
    done <<<"$1"
}

# What virtual machines with real firmware need, for `install_missing`.
FIRMWARE_LAB="ip iproute2
qemu-system-x86_64 qemu-system-x86
qemu-system-aarch64 qemu-system-arm
/usr/share/AAVMF/AAVMF_CODE.fd qemu-efi-aarch64
/usr/share/doc/ipxe-qemu ipxe-qemu
/usr/lib/ipxe/snponly.efi ipxe
dnsmasq dnsmasq-base
xorriso xorriso
sshd openssh-server
busybox busybox-static
memtester memtester
smartctl smartmontools
mkfs.ext4 e2fsprogs
openssl openssl
nvme nvme-cli
efibootmgr efibootmgr
grub-mkimage grub-common"

works() { "$1" -I -c 'import sys, ensurepip; sys.exit(sys.version_info < (3, 11))' 2>/dev/null; }

# The first Python 3.11 or newer. As root, installs it if necessary. Debian's comes first: the service uses it, and one
# that pyenv has compiled is a fifth slower.
find_python() {
    local candidate
    [ -n "${PYTHON:-}" ] || works /usr/bin/python3 || apt_install python3 python3-venv || true
    for candidate in ${PYTHON:-} /usr/bin/python3 python3 python3.13 python3.12 python3.11; do
        works "$candidate" && { command -v "$candidate"; return; }
    done
    fail "Python 3.11 or newer with the module venv is required. Run: apt install python3 python3-venv"
}

# find_uv PYTHON : the path of uv, which is installed if necessary. It is much faster than pip.
find_uv() {
    command -v uv && return
    make_venv "$1" .venv-uv <(sed -n '/^uv==/,/[^\\]$/p' tests/requirements.lock)
    echo "$PWD/.venv-uv/bin/uv"
}

# make_venv PYTHON DIRECTORY LOCK [UV] : create a virtual environment with the packages in LOCK, by pip or UV.
make_venv() {
    local python=$1 directory=$2 uv=${4:-} lock stamp
    lock=$(cat "$3")
    stamp="$("$python" -V) $(sha256sum <<<"$lock")"
    [ "$(cat "$directory/.lock" 2>/dev/null)" = "$stamp" ] && return
    say "creating $directory with $("$python" -V)"
    rm -rf "$directory"
    "$python" -I -m venv ${uv:+--without-pip} "$directory"
    if [ -n "$uv" ]; then
        "$uv" pip install --quiet --python "$directory/bin/python" --require-hashes -r - <<<"$lock"
    else
        "$directory/bin/python" -I -m pip install -qq --disable-pip-version-check --require-hashes -r /dev/stdin <<<"$lock"
    fi
    echo "$stamp" >"$directory/.lock"
}
