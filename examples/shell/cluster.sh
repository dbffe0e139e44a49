# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Talks to one node until that node fails, and then to the next. Any node finds the leader.
# The script that includes this file has the nodes and the topic as its first arguments.
set -euo pipefail
export LC_ALL=C # Lines are bytes, whatever their encoding.
IFS=, read -ra nodes <<<"$1"
topic=/v1/topics/$(jq -rn --arg name "$2" '$name | @uri')

fail() {
    printf '%s\n' "$1" >&2
    exit 1
}

[[ -z ${QUORATE_TOKEN:-} || $1, =~ ^(https://[^,]+,)+$ ]] || fail 'a token needs addresses that begin with https://'

# Runs curl. The token reaches it through a pipe, because every user of this machine can see arguments.
request() {
    curl ${QUORATE_CA_FILE:+--cacert "$QUORATE_CA_FILE"} -H @<(printf 'Authorization:%s' "${QUORATE_TOKEN:+ Bearer $QUORATE_TOKEN}") "$@"
}

# Waits and turns to the next node. Ends the script if the refusal $1 says that another attempt cannot help.
recover() {
    local seconds
    seconds=$(jq -r '.error | if .retryable then (.retryMs // 100 | tonumber) / 1000 else "never" end' <<<"$1") || true
    [[ $seconds != never ]] || fail "$1"
    printf 'retrying: %s\n' "${1:-no answer from ${nodes[0]}}" >&2
    nodes=("${nodes[@]:1}" "${nodes[0]}")
    sleep "${seconds:-0.1}"
}

# Gets the path $1, or posts the JSON $2 to it, until there is an $answer: for a minute at most.
call() {
    local give_up=$((SECONDS + 60))
    until answer=$(request -s --fail-with-body --max-time 10 ${2:+--json @-} "${nodes[0]}$1" <<<"${2:-}"); do
        ((SECONDS < give_up)) || fail "giving up after a minute $answer"
        recover "$answer"
    done
}
