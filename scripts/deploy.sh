#!/usr/bin/env bash
# Runs a playbook of ansible/, by default deploy. Paths are relative to where it is called.
set -euo pipefail
books=$(cd "$(dirname "$0")/../ansible" && pwd)

usage() {
    echo "usage: $0 [PLAYBOOK] [-i INVENTORY] [other arguments of ansible-playbook]"
    echo "playbooks: $(basename -s .yaml "$books"/*.yaml | grep -v ^inventory | xargs)"
    echo "\"$0 PLAYBOOK --help\" tells more. The default inventory is ansible/inventory.yaml."
}

book=deploy
case ${1:--} in
-h | --help) usage; exit ;;
-*) ;;
*) book=${1%.yaml}; shift ;;
esac
if [[ ! -f $books/$book.yaml || $book == inventory* ]]; then
    usage >&2
    exit 2
fi
if [[ ${1:-} == --help ]]; then
    exec sed -n '/^#/!q; s/^# \?//p' "$books/$book.yaml"
fi
if ! command -v ansible-playbook >/dev/null; then
    echo "$0: ansible is missing: apt install ansible-core" >&2
    exit 1
fi
# Without an inventory ansible would do nothing, and call that success.
export ANSIBLE_CONFIG=${ANSIBLE_CONFIG:-$books/ansible.cfg} ANSIBLE_INVENTORY_UNPARSED_FAILED=true
exec ansible-playbook "$books/$book.yaml" "$@"
