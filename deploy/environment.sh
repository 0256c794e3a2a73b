# Sourced by deploy/try and deploy/test. Finds Python and creates a virtual environment with the locked packages,
# if the lock file has changed. As root it installs missing Debian packages.

say() { printf '%s\n' "$*" >&2; }
fail() { say "$0: $*"; exit 1; }
checkout=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
# shellcheck source=deploy/python.sh
. "$checkout/deploy/python.sh"

# with_progress COMMAND... : run COMMAND, and print the elapsed time whenever it has been silent for five seconds.
with_progress() {
    local line started=$SECONDS
    "$@" | while :; do
        if IFS= read -r -t 5 line; then
            say "$line"
        elif [ $? -gt 128 ]; then
            say "  $((SECONDS - started)) s"
        else
            break
        fi
    done
    return "${PIPESTATUS[0]}"
}

# apt_install PACKAGE... : install the packages, and leave their services stopped and disabled.
# Returns 1 without root or apt, or if `may_install` is no.
apt_install() (
    [ "${may_install:-}" != no ] && [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null || exit 1
    export DEBIAN_FRONTEND=noninteractive PATH=$PATH:/usr/sbin:/sbin
    # Debian's packages start their services through these two programs.
    idle=$(mktemp -d) before=$(service_links)
    for program in invoke-rc.d deb-systemd-invoke; do ln -s /bin/true "$idle/$program"; done
    trap 'rm -r "$idle"; disable_services "$before"' EXIT
    trap 'exit 130' INT TERM
    attempt() {
        local plan new newer apt=(apt-get install -y -qq --no-install-recommends --no-remove)
        plan=$("${apt[@]}" --simulate "$@") || return
        new=$(awk '$1 == "Inst" && $3 !~ /^\[/ { printf " %s", $2 }' <<<"$plan")
        newer=$(awk '$1 == "Inst" && $3 ~ /^\[/ { printf " %s", $2 }' <<<"$plan")
        [ -z "$new" ] || say "installing with apt:$new" 2>&4
        [ -z "$newer" ] || say "upgrading, without a restart of their services:$newer" 2>&4
        "${apt[@]}" -o "DPkg::Path=$idle:/usr/sbin:/usr/bin:/sbin:/bin" "$@"
    }
    exec 4>&2 >/dev/null
    install_quietly() { attempt "$@" 2>/dev/null || { apt-get update -qq; attempt "$@"; }; } >/dev/null
    with_progress install_quietly "$@"
)

# The links that make a service start at boot.
service_links() {
    find /etc/systemd/system /etc/rc[2-5S].d -type l ! -lname /dev/null ! -name 'K[0-9]*' 2>/dev/null | sort || true
}

# disable_services LINKS : disable what has been enabled since `service_links` printed LINKS.
disable_services() {
    local link
    comm -13 <(echo "$1") <(service_links) | while read -r link; do
        case $link in
            /etc/rc*) mv "$link" "${link%/*}/K${link##*/S}" ;;
            *) rm "$link" ;;
        esac
    done
    [ ! -d /run/systemd/system ] || systemctl daemon-reload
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

# What virtual machines with real firmware need, for `install_missing`: with Proxmox's ISO, and with the lab's own.
ISO_LAB="ip iproute2
qemu-system-x86_64 qemu-system-x86
dnsmasq dnsmasq-base
qemu-img qemu-utils
openssl openssl
/usr/share/OVMF/OVMF_CODE_4M.fd ovmf"
FIRMWARE_LAB="$ISO_LAB
qemu-system-aarch64 qemu-system-arm
/usr/share/AAVMF/AAVMF_CODE.fd qemu-efi-aarch64
/usr/share/doc/ipxe-qemu ipxe-qemu
xorriso xorriso
sshd openssh-server
mkfs.ext4 e2fsprogs
efibootmgr efibootmgr
grub-mkimage grub-common"

# make_venv PYTHON DIRECTORY LOCK [UV] : create a virtual environment with the packages in LOCK, by pip or UV.
make_venv() {
    local python=$1 directory=$2 uv=${4:-} lock stamp install
    lock=$(cat "$3")
    stamp="$python $("$python" -V) $(sha256sum <<<"$lock")"
    [ "$(cat "$directory/.lock" 2>/dev/null)" = "$stamp" ] && return
    say "creating $directory with $("$python" -V)"
    [ -w "$(dirname "$directory")" ] && rm -rf "$directory" \
        || fail "this user cannot create $directory in $PWD. Clone provd into a directory of your own"
    with_progress "$python" -I -m venv ${uv:+--without-pip} "$directory" \
        || fail "could not create $directory. Correct the error above, or set PYTHON to another Python"
    if [ -n "$uv" ]; then
        install=("$uv" pip install --quiet --python "$directory/bin/python" -r -)
    else
        # Most modules are never imported, and Python compiles the others then.
        install=("$directory/bin/python" -I -m pip install -qq --disable-pip-version-check --no-compile -r /dev/stdin)
    fi
    say "installing Python packages into $directory"
    with_progress "${install[@]}" --require-hashes <<<"$lock" \
        || fail "could not install the Python packages. Check the connection to PyPI and the free disk space, and try again"
    echo "$stamp" >"$directory/.lock"
}
