# shellcheck shell=sh
# Prints what the storage $1 has, as JSON with sorted keys. $2 can name one type of content.
# pvesh spends half of its time on loading the rest of the API. The Perl modules are no stable interface,
# so it takes over if they do not load. A storage that fails or hangs is not asked twice.
# `may_use` is in active_storage.sh.
content_of() {
    may_use "$1" || return
    node="$(hostname | cut -d . -f 1)"
    if [ -e "${PROVD_ROOT:-}/usr/share/perl5/PVE/API2/Storage/Content.pm" ]; then
        # shellcheck disable=SC2016
        perl -e '
            my ($class, $method) = eval {
                require JSON; require PVE::RPCEnvironment; require PVE::API2::Storage::Content;
                PVE::RPCEnvironment->setup_default_cli_env();
                PVE::API2::Storage::Content->find_handler("GET", "", {});
            };
            exit 99 if !$method;
            print JSON::to_json(scalar $class->handle($method, {@ARGV}), {canonical => 1, utf8 => 1});
        ' node "$node" storage "$1" ${2:+content "$2"}
        status=$?
        [ "$status" -eq 99 ] || return "$status"
    fi
    pvesh get "/nodes/$node/storage/$1/content" ${2:+--content "$2"} --output-format json
}
