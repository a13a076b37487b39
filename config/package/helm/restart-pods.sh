#!/usr/bin/env bash
# Restarts the pods of a release whose template has changed, one at a time, and each only while all others are ready.
#   restart-pods.sh NAMESPACE RELEASE
# It returns when all pods are up to date and ready. You can interrupt it and run it again.
set -euo pipefail

[ $# = 2 ] || { echo "usage: restart-pods.sh NAMESPACE RELEASE" >&2; exit 2; }
namespace=$1 release=$2
pod_fields='{.metadata.labels.controller-revision-hash},{.status.conditions[?(@.type=="Ready")].status},{.metadata.deletionTimestamp}'

# Unlike a deletion, an eviction respects the disruption budget, so it cannot coincide with the drain of a machine.
evict() {
    printf '{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "%s"}}' "$1" |
        kubectl create --raw "/api/v1/namespaces/$namespace/pods/$1/eviction" -f - >/dev/null
}

said=
while true; do
    fields=$(kubectl get -n "$namespace" "statefulset/$release" \
        -o 'jsonpath={.metadata.generation},{.status.observedGeneration},{.status.updateRevision},{.spec.replicas}')
    IFS=, read -r generation observed revision replicas <<<"$fields"
    outdated=() unready=()
    for ((ordinal = replicas - 1; ordinal >= 0; ordinal--)); do
        pod=$release-$ordinal
        fields=$(kubectl get -n "$namespace" "pod/$pod" --ignore-not-found -o "jsonpath=$pod_fields")
        IFS=, read -r pod_revision is_ready deleted_at <<<"$fields"
        [[ $is_ready = True && -z $deleted_at ]] || unready+=("$pod")
        [[ -z $pod_revision || -n $deleted_at || $pod_revision = "$revision" ]] || outdated+=("$pod")
    done
    if [ "$observed" = "$generation" ]; then
        [[ ${#outdated[@]} != 0 || ${#unready[@]} != 0 ]] || break
        for pod in "${outdated[@]}"; do
            if [[ ${#unready[@]} = 0 || ${unready[*]} = "$pod" ]]; then
                ! evict "$pod" || echo "restarting $pod"
                break
            fi
        done
    fi
    if [[ ${#unready[@]} != 0 && ${unready[*]} != "$said" ]]; then
        echo "waiting for ${unready[*]}"
    fi
    said=${unready[*]}
    sleep 1
done
echo "All pods of $release are up to date and ready."
