# shellcheck shell=sh
# Prints how the machine has booted. It changes nothing.

r="${PROVD_ROOT:-}"

firmware() {
    variables="$r/sys/firmware/efi/efivars"
    flag="$variables/SecureBoot-8be4df61-93ca-11d2-aa0d-00e098032b8c"
    if [ ! -d "${variables%/*}" ]; then
        echo bios
    elif [ -e "$flag" ]; then
        # Four bytes of attributes come before the value.
        case "$(od -An -tu1 -j4 -N1 "$flag" | tr -d ' ')" in 0) echo uefi ;; 1) echo secure-boot ;; esac
    elif [ -n "$(ls "$variables" 2>/dev/null)" ]; then
        echo uefi
    fi
}

echo "firmware $(firmware)"
