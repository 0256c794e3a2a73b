# shellcheck shell=sh
# Finds or fetches the Python of .python-version, for deploy/environment.sh and deploy/install.sh.
# They set `checkout`, and define `say`, `fail` and `apt_install`.

python_version=$(cat "${checkout:?}/.python-version")

# find_python DIRECTORY [TEST] : print the path of a Python of this machine, or else of one fetched into DIRECTORY.
# PYTHON names the first choice. The command TEST can refuse a path.
find_python() {
    for candidate in "${PYTHON:-}" "python$python_version" python3 "/usr/local/bin/python$python_version"; do
        found=$(real_python "$candidate") && "${2:-true}" "$found" && echo "$found" && return
        [ -z "$candidate" ] || [ "$candidate" != "${PYTHON:-}" ] ||
            say "PYTHON=$PYTHON is no Python $python_version that provd can use here"
    done
    fetch_python "$1" "$(uname -m)" || { [ ! -d "$1" ] || say "Warning: Python was not updated, because of the error above"; }
    "$1/bin/python$python_version" -I -c '' ||
        fail "could not get a Python $python_version that runs here, and nothing was changed. Correct the error" \
            "above. If a download has failed, check the connection, or set UV_PYTHON_INSTALL_MIRROR. Or install" \
            "Python $python_version in /usr/local, and set PYTHON to its path"
    echo "$1/bin/python$python_version"
}

# real_python PROGRAM : print the interpreter behind a link, a shim or a virtual environment, if it is fit for provd.
real_python() {
    "$1" -I -c 'import ensurepip, os, sqlite3, ssl, sys
assert "%d.%d" % sys.version_info[:2] == sys.argv[1]
print(os.path.realpath(sys._base_executable))' "$python_version" 2>/dev/null
}

# fetch_python DIRECTORY PROCESSOR : put the newest release that uv knows into DIRECTORY, unless it has one as new.
# After a failure, DIRECTORY is as it was.
fetch_python() (
    stamp="Python $python_version for $2, by uv $(uv_version)"
    ! "$1/bin/python$python_version" -I -c '' 2>/dev/null || ! echo "$stamp" | cat - "$1/.fetched" | sort -CV || exit 0
    say "fetching $stamp"
    work=$(mktemp -d "$1.XXXXXX") || exit
    trap 'rm -rf "$work"' EXIT
    trap 'exit 130' HUP INT TERM
    uv=$(find_uv "$work/uv") || exit
    "$uv" python install --system-certs --no-cache --no-bin --install-dir "$work/all" \
        "cpython-$python_version-linux-$2-gnu" >&2 || exit
    for fetched in "$work/all/cpython-$python_version".*; do
        echo "$stamp" >"$fetched/.fetched" && chmod -R a+rX "$fetched" && rm -rf "$1" && mv "$fetched" "$1" || exit
    done
)

# The locked version of uv, or that in the PATH if it is newer.
uv_version() {
    { sed -n 's/^uv==\([^ ]*\).*/\1/p' "$checkout/deploy/uv.lock"; version_of_uv uv; } | sort -V | tail -n 1
}

version_of_uv() { { "$1" --version 2>/dev/null || true; } | cut -d ' ' -f 2; }

# find_uv DIRECTORY : print the path of uv. If necessary, any Python of this machine installs it into DIRECTORY.
find_uv() (
    for uv in uv "$1/bin/uv"; do
        [ "$(version_of_uv "$uv")" != "$(uv_version)" ] || { command -v "$uv"; exit; }
    done
    create() {
        for python in /usr/bin/python3 python3 "${PYTHON:-}"; do
            "$python" -I -m venv --clear "$1" >/dev/null 2>&1 && return
        done
        false
    }
    create "$1" || { apt_install python3-venv >&2 && create "$1"; } ||
        fail "cannot create $1 for uv. Check that its directory is yours, and run: apt install python3-venv"
    "$1/bin/python" -I -m pip install -qq --disable-pip-version-check --only-binary :all: --require-hashes \
        -r "$checkout/deploy/uv.lock" >&2 || fail "could not install uv. Check the connection to PyPI"
    echo "$1/bin/uv"
)
