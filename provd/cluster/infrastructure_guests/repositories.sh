# shellcheck shell=sh
# Prints "answers" if a package repository of this node answers. It uses apt's proxy, and takes no lock.

PATH="$PATH:/usr/lib/apt"
directory="$(mktemp -d)" || exit
trap 'rm -rf "$directory"' EXIT
number=0
for url in $(apt-get update --print-uris | sed -n "s|^'\(.*://.*/InRelease\)'.*|\1|p"); do
    number=$((number + 1))
    # A local mirror can have only the second file, which apt accepts too.
    for name in InRelease Release; do
        timeout 20 apt-helper download-file "${url%InRelease}$name" "$directory/$number$name" >/dev/null 2>&1 &&
            echo answers &
    done
done
wait
