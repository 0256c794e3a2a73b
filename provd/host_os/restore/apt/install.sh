# shellcheck shell=sh disable=SC2154
# Installs the packages NAME or NAME=VERSION, and prints those that fail. It follows the helpers of scripts.py.
# $1 is an option for apt. The input names the packages that apt must not remove.

option="$1" needed="$(cat)"
shift

install_packages() {
    set -- "$option" --allow-downgrades --allow-change-held-packages install "$@"
    removed="$(apt-get -s -y "$@" 2>/dev/null | awk '$1 == "Remv" { print $2 }')"
    # The owner may have replaced a package of the installer, such as the mail server.
    if [ -z "$removed" ]; then
        apt --no-remove "$@"
    elif conflict="$(printf '%s\n' "$needed" | grep -xF -m 1 -e "$removed")"; then
        echo "E: apt would remove $conflict" >&2
        return 1
    else
        apt "$@"
    fi
}

# apt also fails for another package that dpkg cannot finish.
is_there() {
    # shellcheck disable=SC2016
    case "$(dpkg-query -W -f '${db:Status-Status} ${Version}' "${1%%=*}" 2>/dev/null)" in
        "installed ${1#*=}") ;;
        installed*) [ "$1" = "${1#*=}" ] ;;
        *) false ;;
    esac
}

# One package that fails must not cost the others.
install_packages "$@" && exit
for package; do is_there "$package" || install_packages "$package" 2>/dev/null; done
for package; do is_there "$package" || printf '%s\n' "${package%%=*}"; done
