# shellcheck shell=sh
# Functions for provd's user and API tokens. PROVD_ROOT is a prefix for paths, for tests.

# token_ids USER
token_ids() {
    tokens="$(pveum user token list "$1" --output-format json 2>/dev/null)" || return
    printf '%s\n' "$tokens" | grep -o '"tokenid": *"[^"]*"' | cut -d '"' -f 4
}

# remove_token USER ID
# Proxmox VE would keep its permission, and warn about it.
remove_token() {
    pveum acl delete / --tokens "$1!$2" --roles PVEAuditor
    pveum user token remove "$1" "$2"
}

# remove_user USER
# The tokens go first, or their secrets would stay in priv/token.cfg.
remove_user() {
    for id in $(token_ids "$1"); do pveum user token remove "$1" "$id"; done
    pveum user delete "$1"
}

# add_token USER STEM [ID]
# Prints a new token that only reads. It replaces those with this stem, except an expiring ID that is in use.
# If token-policy in datacenter.cfg demands an expiry, the token is called STEM-FROM-UNTIL, in Unix times.
add_token() {
    year=31536000
    most="$(sed -n 's/^token-policy:.*max-lifetime=\([0-9]*\).*/\1/p' "${PROVD_ROOT:-}/etc/pve/datacenter.cfg" 2>/dev/null)"
    from="$(date +%s)"
    until=$((from + (${most:-$year} < year ? ${most:-$year} : year)))
    dated="$2-$from-$until"
    for id in $(token_ids "$1"); do
        case "$id" in
            "$2" | "$dated") ;;
            "${3:-}") continue ;;
            "$2"-[0-9]*-[0-9]*) ;;
            *) continue ;;
        esac
        remove_token "$1" "$id" >&2
    done
    # If the user exists, this fails. If it is missing, the next command does.
    pveum user add "$1" --comment "provd, reads the state of the cluster" >/dev/null 2>&1
    pveum acl modify / --users "$1" --roles PVEAuditor >&2 || return
    id="$2"
    if [ -n "$most" ] || ! token="$(pveum user token add "$1" "$id" --privsep 1 --output-format json 2>/dev/null)"; then
        id="$dated"
        token="$(pveum user token add "$1" "$id" --privsep 1 --expire "$until" --output-format json)" || return
    fi
    pveum acl modify / --tokens "$1!$id" --roles PVEAuditor >&2 && echo "$token"
}
