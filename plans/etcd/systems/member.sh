# Starts etcd as a founder of its cluster, or as a new member of one that runs.
set -eu
case ",$FOUNDERS" in
*",$NAME="*)
    export ETCD_INITIAL_CLUSTER="${FOUNDERS%,}"
    ;;
*)
    # A member that was removed cannot come back: it joins as a new one.
    rm -rf etcd
    settings=$(etcdctl --endpoints "$FIRST" member add "$NAME" --peer-urls "$PEER")
    eval "$(echo "$settings" | sed -n 's/^ETCD_INITIAL_CLUSTER\(_STATE\)\?=/export &/p')"
    ;;
esac
exec etcd "$@"
