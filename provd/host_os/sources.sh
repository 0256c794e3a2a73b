# shellcheck shell=sh disable=SC2154
# Turns the repository $1 of Proxmox VE on: enterprise or no-subscription. It follows the helpers of scripts.py.
# Each entry that needs a subscription has a free counterpart. One that the owner has turned off stays off.
# Ceph's entry is switched in its own file, which `pveceph install` replaces. Earlier releases copied it into
# provd's file. An empty $1 only corrects that.
#
# $ceph_version stands in for the installed version of ceph-common. With $read_only, it works on a temporary copy.

[ -n "$1" ] || [ -d "$r/etc/apt/sources.list.d" ] || exit 0
cd "$r/etc/apt/sources.list.d" || exit
if [ -n "${read_only:-}" ]; then
    copy="$(mktemp -d)" || exit
    trap 'rm -rf -- "$copy"' EXIT
    mkdir "$copy/sources.list.d" || exit
    for file in ../sources.list *.sources *.list; do
        [ ! -f "$file" ] || cat "./$file" >"$copy/sources.list.d/$file" || exit
    done
    cd "$copy/sources.list.d" || exit
fi
free=provd-no-subscription.sources
mark='# Switched by provd'

# The sources that are on, one on each line, except those of the file $1.
active() {
    for file in ./*.sources; do
        [ ! -f "$file" ] || [ "$file" = "./${1:-}" ] || sed '/^#/d' "$file" |
            awk 'BEGIN { RS = "" } tolower($0) !~ /(^|\n)enabled: *(no|false|0)/ { gsub(/\n/, " "); print }'
    done
    cat ../sources.list ./*.list 2>/dev/null | sed 's/#.*//'
}

# installed PACKAGE: prints its version.
installed() {
    sed -n "/^Package: $1\$/,/^\$/{/^Status: .*\(config-files\|not-installed\)/q; s/^Version: //p;}" \
        "$r/var/lib/dpkg/status" 2>/dev/null
}

# The initial of a release of Ceph is its number in the alphabet: 19 is Squid. If it is unknown, each one fits.
initial="$(echo "${ceph_version:-$(installed ceph-common)}" |
    awk '{ sub(/^[0-9]+:/, "") } int($0) > 0 && int($0) <= 26 { printf "%c", 96 + int($0) }')"
own_ceph="/debian/ceph-$initial"

# The installer's entry for another release stays off, because the next upgrade would install that release.
# On a node with Ceph's daemons, the entry is the owner's choice.
chosen_ceph="$own_ceph"
[ -z "$(installed ceph-base)" ] || chosen_ceph=/debian/ceph-

# The entry for the installed release moves out of provd's file, unless another file has it too.
# So does the only entry of a node with Ceph's daemons.
if grep -qs '^URIs:.*/debian/ceph-' "$free"; then
    active "$free" | grep -q /debian/ceph- || own_ceph="$chosen_ceph"
    others="$(active "$free" | grep -v '//enterprise\.proxmox\.com/')" awk -v own="$own_ceph" -v mark="$mark" '
        function field(name) {
            return match($0, "(^|\n)" name ": *[^ \n]+") ? value(substr($0, RSTART, RLENGTH)) : ""
        }
        function value(text) { sub(/^[^:]*: */, "", text); return text }
        function is_elsewhere(   lines, n) {
            for (n = split(ENVIRON["others"], lines, "\n"); n > 0; n--)
                if (index(lines[n], field("URIs")) && index(lines[n], field("Suites"))) return 1
        }
        function append(file, text,   line, old) {
            if (!(file in begun)) {
                begun[file]
                RS = "\n"
                while ((getline line <file) > 0) print (old = line) >(file ".provd-new")
                RS = ""
                if (old != "" && file == "ceph.sources") print "" >(file ".provd-new")
            }
            print text >(file ".provd-new")
        }
        BEGIN { RS = "" }
        { stanzas[NR] = $0 }
        END {
            for (i = 1; i <= NR; i++) {
                $0 = stanzas[i]
                if (!index(field("URIs"), "/debian/ceph-")) { print $0 "\n"; continue }
                if (tolower($0) ~ /(^|\n)enabled: *(no|false|0)/ || !index(field("URIs"), own) || is_elsewhere()) continue
                if (field("Suites") != "bookworm") { append("ceph.sources", mark "\n" $0 "\n"); continue }
                key = field("Signed-By") == "" ? "" : "[signed-by=" field("Signed-By") "] "
                append("ceph.list", "deb " key field("URIs") " bookworm " field("Components") " " mark)
            }
        }' "$free" >"$free.provd-new" || exit
    for file in ceph.sources ceph.list "$free"; do [ ! -e "$file.provd-new" ] || put "$file"; done
fi

has_free() { active | grep -qE 'pve-?(no-subscription|test)'; }

switch_repository() {
    lacks_free=$(has_free || echo yes)
    lacks_enterprise=$(active | grep -q pve-enterprise || echo yes)
    counterparts="$(cat "$free" 2>/dev/null)"
    : >"$free.provd-new"
    [ ! -e "$free" ] || cat "$free" >"$free.provd-new"

    for file in *.sources; do
        grep -qs -e '^URIs:.*//enterprise\.proxmox\.com/' -e "$mark" "$file" || continue
        ours="$counterparts" others="$(active | grep no-subscription)" awk -v wanted="$1" -v free="$free.provd-new" \
            -v lacks_free="$lacks_free" -v lacks_enterprise="$lacks_enterprise" -v mark="$mark" -v ceph="$chosen_ceph" '
            BEGIN { RS = ""; ORS = "\n\n" }
            wanted != "no-subscription" && sub(mark "\n", "") {
                sub(/http:\/\/download\.proxmox\.com\//, "https://enterprise.proxmox.com/")
                sub(/Components: no-subscription/, "Components: enterprise")
                print; differs = 1; next
            }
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
                    if (is_main ? lacks_free : is_on && !index(ENVIRON["others"], place)) {
                        if (!index(place, "/debian/ceph-")) print plain >>free
                        else if (index(place, ceph)) $0 = mark "\n" plain
                    }
                }
            }
            { print }
            END { exit !differs }' "$file" >"$file.provd-new" || rm -f "$file.provd-new"
    done

    # Proxmox VE 8 has a line for each entry, which is off as a comment. Upgraded systems keep outdated ones.
    suite="$(sed -n 's/^VERSION_CODENAME=//p' "$r/etc/os-release" 2>/dev/null)"
    if grep -qs '^Components:.*pve-enterprise' ./*.sources; then lacks_free='' lacks_enterprise=''; fi
    for file in *.list ../sources.list; do
        grep -qs -e '//enterprise\.proxmox\.com/' -e "$mark" "$file" || continue
        ours="$counterparts" others="$(active | grep no-subscription; cat "$free.provd-new")" awk -v wanted="$1" \
            -v free="$free.provd-new" -v lacks_free="$lacks_free" -v lacks_enterprise="$lacks_enterprise" -v suite="$suite" \
            -v mark="$mark" -v ceph="$chosen_ceph" '
            wanted != "no-subscription" && sub(" " mark, "") {
                sub(/http:\/\/download\.proxmox\.com\//, "https://enterprise.proxmox.com/")
                sub(/ no-subscription/, " enterprise")
                print; differs = 1; next
            }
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
                    plain = $0
                    if (is_on) { $0 = "# " $0; differs = 1 }
                    is_due = fits && (is_main ? lacks_free : is_on) && !index(ENVIRON["others"], place) && !added[place]++
                    if (is_due && index(place, ceph)) {
                        sub(/https:\/\/enterprise\.proxmox\.com\//, "http://download.proxmox.com/", plain)
                        sub(/[ \t]enterprise/, " no-subscription", plain)
                        $0 = plain " " mark
                    } else if (is_due && !index(place, "/debian/ceph-")) {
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
}

[ -z "$1" ] || switch_repository "$1"
