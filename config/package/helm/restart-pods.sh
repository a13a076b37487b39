#!/usr/bin/env bash
# Restarts the pods of a release whose template has changed, one at a time, and each only while all others are ready and
# sherd agrees. With --no-check it does not ask sherd, which helps if the pods' own credentials no longer work.
#   restart-pods.sh [--no-check] NAMESPACE RELEASE
# It returns when all pods are up to date and ready. You can interrupt it and run it again.
set -euo pipefail

checks=true
[ "${1:-}" != --no-check ] || { checks=false; shift; }
[ $# = 2 ] || { echo "usage: restart-pods.sh [--no-check] NAMESPACE RELEASE" >&2; exit 2; }
namespace=$1 release=$2
pod_fields='{.metadata.labels.controller-revision-hash},{.status.conditions[?(@.type=="Ready")].status},{.metadata.deletionTimestamp}'
pod_fields+=',{.status.phase},{.status.containerStatuses[?(@.name=="sherd")].state.waiting.reason}'
patience=${SHERD_CHECK_SECONDS:-90}

in_pod() {
    kubectl exec -n "$namespace" "$1" -c sherd -- sh -c "$2" 2>&1
}

# A ready pod may still be out of reach for a peer that has its old address. But the check also fails for reasons that only
# a restart can cure, such as an old certificate. So after a while a drain decides, which is refused if the stop is unsafe.
doubted_since='' next_word=0
may_stop() {
    local answer
    # shellcheck disable=SC2016 # The pod's shell expands these.
    local check='sherd status --check -h "$SHERDD_NODE_HOST"' drain='id=/etc/sherd/node-ids/${POD_NAME##*-};
        [ ! -e "$id" ] || SHERDD_NODE_ID=$(cat "$id");
        sherd node drain "${SHERDD_NODE_ID:-$((${POD_NAME##*-} + 1))}" -h "$SHERDD_NODE_HOST"'
    if ! $checks || answer=$(in_pod "$1" "$check") ||
        { ((SECONDS - ${doubted_since:=$SECONDS} >= patience)) && answer=$(in_pod "$1" "$drain"); }; then
        doubted_since='' next_word=0
        return 0
    fi
    if ((SECONDS >= next_word)); then
        echo "waiting until $1 may stop: $answer"
        next_word=$((SECONDS + 30))
    fi
    return 1
}

# Unlike a deletion, an eviction respects the disruption budget, so it cannot coincide with the drain of a machine.
evict() {
    printf '{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "%s"}}' "$1" |
        kubectl create --raw "/api/v1/namespaces/$namespace/pods/$1/eviction" -f - >/dev/null
}

said=''
while true; do
    fields=$(kubectl get -n "$namespace" "statefulset/$release" \
        -o 'jsonpath={.metadata.generation},{.status.observedGeneration},{.status.updateRevision},{.spec.replicas}')
    IFS=, read -r generation observed revision replicas <<<"$fields"
    outdated=() unready=() stopped=()
    for ((ordinal = replicas - 1; ordinal >= 0; ordinal--)); do
        pod=$release-$ordinal
        fields=$(kubectl get -n "$namespace" "pod/$pod" --ignore-not-found -o "jsonpath=$pod_fields")
        IFS=, read -r pod_revision is_ready deleted_at phase waits_for <<<"$fields"
        [[ $is_ready = True && -z $deleted_at ]] || unready+=("$pod")
        if [[ -n $pod_revision && -z $deleted_at && $pod_revision != "$revision" ]]; then
            if [[ $phase = Pending || -n $waits_for ]]; then stopped+=("$pod"); else outdated+=("$pod"); fi
        fi
    done
    if [ "$observed" = "$generation" ]; then
        [[ ${#outdated[@]} != 0 || ${#unready[@]} != 0 ]] || break
        # Their servers do not run, as with a wrong image name, so the cluster loses nothing.
        for pod in "${stopped[@]}"; do
            kubectl delete -n "$namespace" "pod/$pod" --ignore-not-found --wait=false >/dev/null
            echo "replacing $pod, which is not running"
        done
        for pod in "${outdated[@]}"; do
            if [[ ${#unready[@]} = 0 || ${unready[*]} = "$pod" ]]; then
                if { [ ${#unready[@]} != 0 ] || may_stop "$pod"; } && evict "$pod"; then
                    echo "restarting $pod"
                fi
                break
            fi
        done
    fi
    if [[ ${#unready[@]} != 0 && ${unready[*]} != "$said" ]]; then
        echo "waiting for ${unready[*]}"
        if [[ ${#unready[@]} -gt 1 && ${#outdated[@]} != 0 ]]; then
            echo "No running pod is restarted while another is not ready. If they cannot become ready as they are, delete them."
        fi
    fi
    said=${unready[*]}
    sleep 1
done
echo "All pods of $release are up to date and ready."
