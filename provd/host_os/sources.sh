# shellcheck shell=sh disable=SC2154
# Turns the repository $1 of Proxmox VE on: enterprise or no-subscription. It follows the helpers of scripts.py.
# Each entry that needs a subscription has a free counterpart. One that the owner has turned off stays off.

cd "$r/etc/apt/sources.list.d" || exit
free=provd-no-subscription.sources

# The sources that are on, one on each line.
active() {
    for file in ./*.sources; do
        [ ! -f "$file" ] || sed '/^#/d' "$file" |
            awk 'BEGIN { RS = "" } tolower($0) !~ /(^|\n)enabled: *(no|false|0)/ { gsub(/\n/, " "); print }'
    done
    cat ../sources.list ./*.list 2>/dev/null | sed 's/#.*//'
}

has_free() { active | grep -qE 'pve-?(no-subscription|test)'; }
lacks_free=$(has_free || echo yes)
lacks_enterprise=$(active | grep -q pve-enterprise || echo yes)
counterparts="$(cat "$free" 2>/dev/null)"
: >"$free.provd-new"
[ ! -e "$free" ] || cat "$free" >"$free.provd-new"

for file in *.sources; do
    grep -qs '^URIs:.*//enterprise\.proxmox\.com/' "$file" || continue
    ours="$counterparts" others="$(active | grep no-subscription)" awk -v wanted="$1" -v free="$free.provd-new" \
        -v lacks_free="$lacks_free" -v lacks_enterprise="$lacks_enterprise" '
        BEGIN { RS = ""; ORS = "\n\n" }
        match($0, /\/\/enterprise\.proxmox\.com\/[^ \n]*/) {
            place = substr($0, RSTART + 24, RLENGTH - 24)
            is_on = tolower($0) !~ /(^|\n)enabled: *(no|false|0)/
            is_main = /pve-enterprise/
            plain = $0
            gsub(/\nEnabled:[^\n]*/, "", plain)
            sub(/^Enabled:[^\n]*\n/, "", plain)
            if (wanted != "no-subscription") {
                if (!is_on && (is_main ? lacks_enterprise : index(ENVIRON["ours"], place))) { $0 = plain; differs = 1 }
            } else {
                if (is_on) { $0 = plain "\nEnabled: no"; differs = 1 }
                gsub(/https:\/\/enterprise\.proxmox\.com\//, "http://download.proxmox.com/", plain)
                gsub(/pve-enterprise/, "pve-no-subscription", plain)
                gsub(/Components: enterprise/, "Components: no-subscription", plain)
                if (is_main ? lacks_free : is_on && !index(ENVIRON["others"], place)) print plain >>free
            }
        }
        { print }
        END { exit !differs }' "$file" >"$file.provd-new" || rm -f "$file.provd-new"
done

# Proxmox VE 8 has a line for each entry, which is off as a comment. Upgraded systems keep outdated ones.
suite="$(sed -n 's/^VERSION_CODENAME=//p' "$r/etc/os-release" 2>/dev/null)"
if grep -qs '^Components:.*pve-enterprise' ./*.sources; then lacks_free='' lacks_enterprise=''; fi
for file in *.list ../sources.list; do
    grep -qs '//enterprise\.proxmox\.com/' "$file" || continue
    ours="$counterparts" others="$(active | grep no-subscription; cat "$free.provd-new")" awk -v wanted="$1" \
        -v free="$free.provd-new" -v lacks_free="$lacks_free" -v lacks_enterprise="$lacks_enterprise" -v suite="$suite" '
        /^[# \t]*deb[ \t]/ && match($0, /\/\/enterprise\.proxmox\.com\//) {
            split(substr($0, RSTART + RLENGTH), word)
            place = "/" word[1]
            is_on = $1 == "deb"
            is_main = word[3] == "pve-enterprise"
            fits = suite == "" || suite == word[2]
            if (wanted != "no-subscription") {
                if (!is_on && fits && (is_main ? lacks_enterprise : index(ENVIRON["ours"], place))) {
                    sub(/^[# \t]*/, ""); differs = 1
                }
            } else {
                if (is_on) { $0 = "# " $0; differs = 1 }
                if (fits && (is_main ? lacks_free : is_on) && !index(ENVIRON["others"], place) && !added[place]++) {
                    sub(/enterprise/, "no-subscription", word[3])
                    print "Types: deb\nURIs: http://download.proxmox.com" place >>free
                    print "Suites: " word[2] "\nComponents: " word[3] >>free
                    if (match($0, /signed-by=[^] \t]+/)) print "Signed-By: " substr($0, RSTART + 10, RLENGTH - 10) >>free
                    print "" >>free
                }
            }
        }
        { print }
        END { exit !differs }' "$file" >"$file.provd-new" || rm -f "$file.provd-new"
done

# The free entries come first, so that an interrupted run loses none.
if [ "$1" = no-subscription ] && [ -s "$free.provd-new" ]; then put "$free"; fi
for file in *.sources *.list ../sources.list; do
    [ ! -e "$file.provd-new" ] || [ "$file" = "$free" ] || put "$file"
done
rm -f "$free.provd-new"
if [ "$1" = no-subscription ]; then
    has_free
else
    active | grep -q pve-enterprise && { [ ! -e "$free" ] || { note_change && rm "$free"; }; }
fi || { echo "no repository of Proxmox VE in /etc/apt/sources.list.d" >&2; exit 1; }
